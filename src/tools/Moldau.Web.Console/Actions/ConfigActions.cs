using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using ConfigCatalog = Moldau.Metadata.Configuration.ConfigCatalog;

namespace Moldau.Web.Actions;

/// <summary>Changes a config of a topic, a broker or all brokers.</summary>
internal static class ConfigActions
{
    private const string Setting = "setting",
        Hint = "Sizes and durations may have a unit, as 10M and 3d. Without a value the config gets its default again.";

    private static readonly Field[] Fields =
    [
        new(Setting, "Config") { IsRequired = true, Phrases = ["Cannot update these configs dynamically"] },
        new("value", "Value")
        {
            Placeholder = "the default",
            Errors = [ErrorCode.InvalidConfig, ErrorCode.InvalidRequest, ErrorCode.PolicyViolation],
        },
    ];

    public static Form SetOfTopic { get; } =
        new("set-topic", "Edit config", "Set", SetOfTopicAsync, [.. TopicActions.Subjects, .. Fields]) { Section = "topics", Hint = Hint };

    public static Form SetOfBroker { get; } =
        new(
            "set-broker",
            "Edit config",
            "Set",
            SetOfBrokerAsync,
            [
                Field.Subject("broker", "Broker"),
                .. Fields,
                new("scope", "For", FieldKind.Choice) { Options = [("", "this broker"), ("all", "all brokers")] },
            ]
        )
        {
            Section = "brokers",
            Hint = Hint,
        };

    /// <summary>Returns the content of a form that offers the configs that can be changed.</summary>
    public static FormValues ValuesOf(IEnumerable<ConfigEntry> configs, params (string Name, string Value)[] subjects) =>
        new(subjects) { Suggestions = (Setting, configs.Where(static each => !each.IsReadOnly).Select(static each => each.Name)) };

    private static async Task<Outcome> SetOfTopicAsync(FormRequest form)
    {
        string topic = (await form.FindTopicAsync()).Name;
        var resource = new ConfigResource(ConfigResourceType.Topic, topic);
        // The cluster has one error for an unknown key and for a wrong value.
        string key = form.Required(Setting).Trim();
        ConfigCatalog catalog = ConfigCatalog.Topic;
        bool isOurs = catalog.TryGet(key, out _) || catalog.IsOpen(key);
        if (!isOurs && (await DescribeAsync(form.Cluster, resource)).All(each => each.Name != key))
            throw PageRequest.Mistake(
                Setting,
                $"Topics have no config '{key}'.{(catalog.Nearest(key) is { } near ? $" Is {near} meant?" : "")}"
            );
        return await SetAsync(form, resource, $"topic {topic}", Cell.Topic(topic).Link!);
    }

    private static Task<Outcome> SetOfBrokerAsync(FormRequest form)
    {
        int broker = form.Number("broker") ?? throw new PageException(400, "'broker' is missing.");
        (string name, string owner) = form["scope"] == "all" ? ("", "all brokers") : ($"{broker}", $"broker {broker}");
        return SetAsync(form, new ConfigResource(ConfigResourceType.Broker, name), owner, $"broker?id={broker}");
    }

    private static async Task<Outcome> SetAsync(FormRequest form, ConfigResource resource, string owner, string address)
    {
        IClusterAccess cluster = form.Cluster;
        string key = form.Required(Setting).Trim();
        string? value = form["value"] is { Length: > 0 } typed ? KeyValueParser.WithoutUnit(key, typed) : null;
        ConfigChange[] change = [new(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value)];
        await form.CheckAsync(async check =>
        {
            // A change that the cluster refuses needs no warning.
            await cluster.Admin.Configs.AlterAsync(resource, change, validateOnly: true, cluster.Cancellation);
            await new ConfigCheck(check, new TopicReaders(check)).RunAsync(resource, change);
        });
        if (await cluster.Admin.Configs.AlterWithWarningAsync(resource, change, validateOnly: false, cluster.Cancellation) is { } warning)
            form.Afterwards.Warn(warning.TrimEnd('.'));
        ConfigEntry? entry = null;
        Outcome outcome = await form.ReadBackAsync(address, $"{key} of {owner} is changed.", async () =>
        {
            entry = (await DescribeAsync(cluster, resource)).FirstOrDefault(each => each.Name == key);
            bool isOwn = entry?.Source == ConfigCheck.SourceOf(resource);
            if (value is not null)
                return isOwn && (entry!.Value is null || IsSame(entry.Value, value));
            if (!isOwn || resource.Type != ConfigResourceType.Topic)
                return !isOwn;
            // The controller stores the default of a policy on the topic.
            return (await ConfigCheck.PolicyDefaultsAsync(cluster, resource.Name)).TryGetValue(key, out string? ofPolicy)
                && IsSame(entry!.Value ?? "", ofPolicy);
        });
        if (!outcome.IsConfirmed || entry is not { IsSensitive: false, Value: { } shown })
            return outcome;
        string origin = entry.Source == ConfigCheck.SourceOf(resource) ? ", the default of its policy" : ", which it inherits";
        return outcome with { Text = $"{key} of {owner} is {shown}{(value is null ? origin : "")}." };
    }

    private static Task<IReadOnlyList<ConfigEntry>> DescribeAsync(IClusterAccess cluster, ConfigResource resource) =>
        cluster.Admin.Configs.DescribeAsync(resource, cancellation: cluster.Cancellation);

    // Brokers return a value in their own notation.
    private static bool IsSame(string shown, string typed)
    {
        if (Numbers.TryParse(shown, out double number) && Numbers.TryParse(typed, out double wanted))
            return number == wanted;
        return ItemsOf(shown).SetEquals(ItemsOf(typed));

        static HashSet<string> ItemsOf(string list) =>
            new(list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries), StringComparer.OrdinalIgnoreCase);
    }
}
