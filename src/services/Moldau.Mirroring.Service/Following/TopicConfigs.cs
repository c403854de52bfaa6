using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using ConfigSource = Moldau.Client.Admin.ConfigSource;
using MirrorRules = Moldau.Metadata.Control.MirrorRules;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Decides which configs a mirror topic gets. Pure.</summary>
internal static class TopicConfigs
{
    private const string Unlimited = "9223372036854775807",
        TimestampDifference = "message.timestamp.difference.max.ms";

    // These decide what is deleted or refused, so the source's defaults are copied too. Where it has none, the value does neither.
    private static readonly (string Key, string? Otherwise)[] Always =
    [
        ("cleanup.policy", "delete"),
        ("retention.ms", "-1"),
        ("retention.bytes", "-1"),
        ("delete.retention.ms", Unlimited),
        ("min.compaction.lag.ms", null),
        ("max.compaction.lag.ms", Unlimited),
        ("max.message.bytes", null),
        ("message.timestamp.type", null),
        ("message.timestamp.before.max.ms", Unlimited),
        ("message.timestamp.after.max.ms", Unlimited),
        ("compression.type", null),
    ];

    private static readonly string[] LocalPrefixes =
    [
        "min.insync.replicas",
        "unclean.leader.election.enable",
        "leader.replication.",
        "follower.replication.",
        "remote.",
        "local.retention.",
        "flush.",
        "preallocate",
        "moldau.",
    ];

    private static readonly string[] OwnOfRecords = [TopicKeys.SchemaDepth.Name, TopicKeys.Owner.Name, TopicKeys.Description.Name];

    /// <summary>Returns whether a key describes a cluster and not the records, so that it is neither copied nor removed.</summary>
    public static bool IsLocal(string key) =>
        !OwnOfRecords.Contains(key) && LocalPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns the configs of a topic, and adds those that are left out to a list.</summary>
    public static SortedDictionary<string, string> Of(
        string topic,
        IReadOnlyList<ConfigEntry> source,
        MirrorDefinition definition,
        List<NotCopied> skipped
    )
    {
        IReadOnlyDictionary<string, string> overrides = definition.Configs;
        SortedDictionary<string, string> wanted = new(StringComparer.Ordinal);
        // Before Kafka 3.6 one key limits the timestamps in both directions.
        string? difference = source.FirstOrDefault(static each => each.Name == TimestampDifference)?.Value;
        foreach ((string key, string? otherwise) in Always.Where(static each => each.Otherwise is not null))
            wanted[key] = key.StartsWith("message.timestamp.", StringComparison.Ordinal) ? difference ?? otherwise! : otherwise!;
        foreach ((string key, string? value, ConfigSource origin, _, _, _, _) in source)
        {
            bool isNeeded = origin == ConfigSource.DynamicTopic || Array.Exists(Always, each => each.Key == key);
            if (!isNeeded || value is null || key == TimestampDifference || overrides.ContainsKey(key) || MirrorRules.IsKey(key))
                continue;
            if (ObjectionTo(key, value, definition) is not { } reason)
                wanted[key] = value;
            else
                skipped.Add(new NotCopied(CopiedKind.Config, topic, $"{key}={value}: {reason}"));
        }

        foreach ((string key, string value) in overrides)
            wanted[key] = value;
        return wanted;
    }

    /// <summary>Returns the changes that give a topic the wanted configs.</summary>
    /// <param name="current">The configs that the topic has.</param>
    /// <param name="wanted">The configs that it shall have.</param>
    /// <param name="defaults">The values to which the topic's policy returns deleted keys.</param>
    public static List<Client.Admin.ConfigChange> Changes(
        IReadOnlyDictionary<string, string> current,
        SortedDictionary<string, string> wanted,
        IReadOnlyDictionary<string, string> defaults
    )
    {
        string? GoalOf(string key) => wanted.GetValueOrDefault(key) ?? defaults.GetValueOrDefault(key);
        return
        [
            .. from key in wanted.Keys.Union(current.Keys.Where(static key => !IsLocal(key)))
            let goal = GoalOf(key)
            where goal != current.GetValueOrDefault(key)
            select new Client.Admin.ConfigChange(
                key,
                goal is null ? Client.Admin.ConfigOperation.Delete : Client.Admin.ConfigOperation.Set,
                goal
            ),
        ];
    }

    private static string? ObjectionTo(string key, string value, MirrorDefinition definition)
    {
        if (IsLocal(key))
            return "it belongs to the cluster";
        if (!ConfigCatalog.Topic.TryGet(key, out ConfigKey? known))
            return "Apache Kafka 4.4 does not have the key";
        return definition.Schemas is null && SchemaKeys.TurnsOn(key, value)
            ? "without the source's schemas, all records would be refused after a promotion; use --schemas, or set the key with --config"
            : known.Objection(value);
    }
}
