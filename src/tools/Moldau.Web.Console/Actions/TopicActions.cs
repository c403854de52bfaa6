using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;

namespace Moldau.Web.Actions;

/// <summary>Creates, changes and deletes topics.</summary>
internal static class TopicActions
{
    private const int BrokerDefault = -1;

    public static async Task<string> CreateAsync(PageRequest form)
    {
        var topic = new NewTopic(
            form.Required("name"),
            form.Number("partitions") ?? BrokerDefault,
            (short)Math.Min(form.Number("replicas") ?? BrokerDefault, short.MaxValue)
        )
        {
            Configs = KeyValueParser.ParseConfigs(
                "Settings",
                form["settings"].Split([',', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            ),
        };
        if (topic.Configs.Count > 0)
        {
            // Only the cluster knows the default replication factor.
            await form.CheckAsync(async check =>
                TopicCheck.OfCreation(
                    check,
                    topic.Configs,
                    await form.Cluster.Admin.Topics.CreateAsync([topic], validateOnly: true, form.Cluster.Cancellation),
                    topic.ReplicationFactor
                )
            );
        }

        (await form.Cluster.Admin.Topics.CreateAsync([topic], cancellation: form.Cluster.Cancellation))[0].ThrowIfFailed();
        return AddressOf(topic.Name);
    }

    /// <summary>Sets a setting of a topic. Without a value it gets the default of the cluster again.</summary>
    public static async Task<string> SetAsync(PageRequest form)
    {
        string topic = form.Required("topic");
        await ClusterActions.SetAsync(form, new ConfigResource(ConfigResourceType.Topic, topic));
        return AddressOf(topic);
    }

    public static async Task<string> AddPartitionsAsync(PageRequest form)
    {
        string topic = form.Required("topic");
        int total = form.Number("partitions") ?? throw new PageException(400, "How many partitions shall the topic have?");
        await form.CheckAsync(check => TopicCheck.BeforeChangeAsync(check, topic, [], total));
        (await form.Cluster.Admin.Topics.AddPartitionsAsync(topic, total, cancellation: form.Cluster.Cancellation)).ThrowIfFailed();
        return AddressOf(topic);
    }

    public static async Task<string> DeleteAsync(PageRequest form)
    {
        string topic = form.Confirmed("topic", "the name of the topic", "delete it with all its records");
        await form.CheckAsync(check => TopicCheck.BeforeDeletionAsync(check, [topic]));
        (await form.Cluster.Admin.Topics.DeleteAsync([topic], form.Cluster.Cancellation))[0].ThrowIfFailed();
        return "topics";
    }

    private static string AddressOf(string topic) => $"topic?name={Uri.EscapeDataString(topic)}";
}
