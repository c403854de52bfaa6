using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents the settings of <c>__remote_log_metadata</c>, which have the prefix <c>rlmm.config.</c> by default.</summary>
/// <param name="Partitions">The partitions of a new topic.</param>
/// <param name="ReplicationFactor">The replicas of a new topic.</param>
/// <param name="MinInSyncReplicas">The <c>min.insync.replicas</c> of a new topic.</param>
/// <param name="RetentionMs">The <c>retention.ms</c> of a new topic.</param>
/// <param name="Wait">How long a read or a write may take, with its retries.</param>
/// <param name="FirstRetry">The pause after the first failure.</param>
internal sealed record RemoteLogTopicOptions(
    int Partitions,
    short ReplicationFactor,
    int MinInSyncReplicas,
    long RetentionMs,
    TimeSpan Wait,
    TimeSpan FirstRetry
)
{
    /// <summary>Reads the settings from the configuration of a node.</summary>
    /// <exception cref="ConfigException">A value is invalid, or another metadata manager than Kafka's default is named.</exception>
    public static RemoteLogTopicOptions From(ConfigValues node)
    {
        ConfigKey<string?> manager = RemoteStorageKeys.RemoteLogMetadataManagerClassName;
        if (node.Get(manager) != manager.Default)
        {
            throw new ConfigException(
                manager.Name,
                node.Get(manager),
                "Moldau runs no Java classes, and keeps the metadata of segments in __remote_log_metadata as Kafka's default does. "
                    + "It cannot take over segments that another class has recorded. Without such segments, remove the key"
            );
        }

        ConfigValues own = Parse(node, node.Get(RemoteStorageKeys.RemoteLogMetadataManagerImplPrefix) ?? "");
        // A cluster with fewer than three brokers has lowered the keys of the other internal topics.
        short replicas = AtMostByDefault(own, RemoteLogTopicKeys.ReplicationFactor, node.Get(OffsetKeys.OffsetsTopicReplicationFactor));
        return new RemoteLogTopicOptions(
            own.Get(RemoteLogTopicKeys.NumPartitions),
            replicas,
            AtMostByDefault(own, RemoteLogTopicKeys.MinIsr, Math.Min(replicas, node.Get(TransactionKeys.TransactionStateLogMinIsr))),
            own.Get(RemoteLogTopicKeys.RetentionMs),
            TimeSpan.FromMilliseconds(Math.Min(own.Get(RemoteLogTopicKeys.ConsumeWaitMs), int.MaxValue)),
            TimeSpan.FromMilliseconds(Math.Clamp(own.Get(RemoteLogTopicKeys.RetryIntervalMs), 1, int.MaxValue))
        );
    }

    /// <summary>Returns whether a name in the file of a node is one of these settings.</summary>
    public static bool IsKey(string name, IReadOnlyDictionary<string, string> file)
    {
        ConfigKey<string?> key = RemoteStorageKeys.RemoteLogMetadataManagerImplPrefix;
        string prefix = file.GetValueOrDefault(key.Name)?.Trim() ?? key.Default!;
        return name.StartsWith(prefix, StringComparison.Ordinal) && ConfigCatalog.RemoteLogTopic.TryGet(name[prefix.Length..], out _);
    }

    private static short AtMostByDefault(ConfigValues own, ConfigKey<short> key, int limit) =>
        own.Has(key) ? own.Get(key) : (short)Math.Min(key.Default, limit);

    private static ConfigValues Parse(ConfigValues node, string prefix)
    {
        Dictionary<string, string> given = new(StringComparer.Ordinal);
        foreach (ConfigKey key in ConfigCatalog.RemoteLogTopic.Keys)
        {
            if (!node.Others.TryGetValue(prefix + key.Name, out string? text))
                continue;
            if (key.Objection(text) is { } reason)
                throw new ConfigException(prefix + key.Name, text, reason);
            if (key == RemoteLogTopicKeys.RetentionMs && RemoteLogTopicKeys.RetentionMs.Parse(text) == 0)
                throw new ConfigException(prefix + key.Name, text, "it must be at least 1, or -1 for no limit");
            given[key.Name] = text;
        }

        return ConfigValues.Parse(ConfigCatalog.RemoteLogTopic, given);
    }
}
