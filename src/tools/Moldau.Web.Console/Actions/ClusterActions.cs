using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;

namespace Moldau.Web.Actions;

/// <summary>Changes settings, and ends transactions.</summary>
internal static class ClusterActions
{
    /// <summary>Sets a setting of a broker, or of all.</summary>
    public static async Task<string> SetOfBrokerAsync(PageRequest form)
    {
        int broker = form.Number("broker") ?? throw new PageException(400, "'broker' is missing.");
        await SetAsync(form, new ConfigResource(ConfigResourceType.Broker, form["scope"] == "all" ? "" : $"{broker}"));
        return $"broker?id={broker}";
    }

    /// <summary>Sets the setting that a form names. Without a value it gets its default again.</summary>
    public static async Task SetAsync(PageRequest form, ConfigResource resource)
    {
        string name = form.Required("setting"),
            value = form["value"];
        ConfigChange change =
            value.Length == 0
                ? new ConfigChange(name, ConfigOperation.Delete, null)
                : new ConfigChange(name, ConfigOperation.Set, KeyValueParser.ParseConfigs(name, [$"{name}={value}"]).Values.Single());
        await form.CheckAsync(async check =>
        {
            // A change that the cluster refuses needs no warning.
            await form.Cluster.Admin.Configs.AlterAsync(resource, [change], validateOnly: true, form.Cluster.Cancellation);
            await new ConfigCheck(check, new TopicReaders(check)).RunAsync(resource, [change]);
        });
        await form.Cluster.Admin.Configs.AlterAsync(resource, [change], cancellation: form.Cluster.Cancellation);
    }

    /// <summary>Aborts the open transaction of a transactional id, and fences its producer.</summary>
    public static async Task<string> TerminateAsync(PageRequest form)
    {
        string id = form.Confirmed("id", "the transactional id", "abort its transaction");
        // The request itself would create an id that does not exist, and fence a producer between two transactions.
        TransactionDescription found = await form.Cluster.Admin.Transactions.DescribeAsync(id, form.Cluster.Cancellation);
        if (found.State != "Ongoing")
            throw new PageException(409, $"'{id}' has no open transaction: its state is {found.State}.");
        await form.CheckAsync(check => LiveClients.WarnOfFencingAsync(check, id));
        await form.Cluster.Admin.Transactions.TerminateAsync(id, form.Cluster.Cancellation);
        return "transactions";
    }
}
