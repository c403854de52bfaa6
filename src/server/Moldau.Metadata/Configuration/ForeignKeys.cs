using Moldau.Protocol;

namespace Moldau.Metadata.Configuration;

/// <summary>Recognizes names in a node's file that are not in the catalog but valid: keys of plugins and of older Kafka versions.</summary>
public static class ForeignKeys
{
    private static readonly string[] PluginPrefixes = ["config.providers.", "metrics.context.", "rlmm.config.", "rsm.config."];

    // Every key that Kafka has documented since 0.9 and that 4.4 does not have.
    private static readonly string[] Removed =
    [
        "advertised.host.name",
        "advertised.port",
        "auto.include.jmx.reporter",
        "broker.id.generation.enable",
        "control.plane.listener.name",
        "controlled.shutdown.max.retries",
        "controlled.shutdown.retry.backoff.ms",
        "delegation.token.master.key",
        "eligible.leader.replicas.enable",
        "group.coordinator.new.enable",
        "group.share.enable",
        "group.share.max.groups",
        "host.name",
        "inter.broker.protocol.version",
        "leader.imbalance.per.broker.percentage",
        "log.message.downconversion.enable",
        "log.message.format.version",
        "log.message.timestamp.difference.max.ms",
        "offsets.commit.required.acks",
        "port",
        "quota.consumer.default",
        "quota.producer.default",
        "reserved.broker.max.id",
    ];

    // Of the keys of Kafka's clients, those that differ from a key of the node by two letters.
    private static readonly string[] OfClients = ["fetch.min.bytes"];

    private static readonly string[] RemovedPrefixes = ["zookeeper.", "password.encoder."];

    /// <summary>Returns whether a name belongs to a plugin of Kafka.</summary>
    public static bool IsOfPlugin(string name) => ConfigCatalog.Authorizer.TryGet(name, out _) || StartsWithAny(name, PluginPrefixes);

    /// <summary>
    /// Returns the key that was probably meant by an unknown name; null if the name more likely belongs to another program or version.
    /// Kafka ignores such names.
    /// </summary>
    public static string? LikelyMeant(string unknown, ConfigCatalog node)
    {
        if (IsRemoved(unknown) || IsKnownElsewhere(unknown))
            return null;
        if (ListenerKeyNames.CorrectPrefix(unknown) is { } ofListener)
            return ofListener;
        string canonical = Canonical(unknown);
        return node.Keys.FirstOrDefault(key => Canonical(key.Name) == canonical)?.Name
            ?? NearestName.Among(
                node.Keys.Concat(ConfigCatalog.Authorizer.Keys).Select(static key => key.Name),
                unknown,
                unknown.Length < 8 ? 1 : 2
            );
    }

    /// <summary>Returns the warning that lists ignored names; null if there are none.</summary>
    public static string? IgnoredNote(IEnumerable<string> names)
    {
        string[] all = [.. names.Order(StringComparer.Ordinal).Select(WithNodesKey)];
        return all.Length == 0 ? null : $"{string.Join(", ", all)}: no {(all.Length == 1 ? "key" : "keys")} of a Kafka 4 node, and ignored";
    }

    // Topic keys in the file of a node are a common mistake.
    private static string WithNodesKey(string name) =>
        ConfigCatalog.Topic.TryGet(name, out ConfigKey? key) && key.BrokerKeys.Count > 0
            ? $"{name} (a topic's key; the node's is {key.BrokerKeys[0]})"
            : name;

    private static bool IsKnownElsewhere(string name) =>
        OfClients.Contains(name, StringComparer.Ordinal)
        || ConfigCatalog.Topic.TryGet(name, out _)
        || ConfigCatalog.Group.TryGet(name, out _)
        || ConfigCatalog.ClientMetrics.TryGet(name, out _);

    private static bool IsRemoved(string name) => Removed.Contains(name, StringComparer.Ordinal) || StartsWithAny(name, RemovedPrefixes);

    private static string Canonical(string name) => name.ToLowerInvariant().Replace('_', '.').Replace('-', '.');

    private static bool StartsWithAny(string name, string[] prefixes) =>
        prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
