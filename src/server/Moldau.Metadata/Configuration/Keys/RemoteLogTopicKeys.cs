using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Declares the keys of <c>__remote_log_metadata</c>. In Kafka they belong to a plugin, so they are not in
/// <see cref="ConfigCatalog.Broker"/>, and have the prefix that <c>remote.log.metadata.manager.impl.prefix</c> names.
/// </summary>
public static class RemoteLogTopicKeys
{
    internal static readonly KeySection Section = new("Metadata of tiered segments");

    public static readonly ConfigKey<int> NumPartitions = Section.Int(
        "remote.log.metadata.topic.num.partitions",
        50,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "Partitions with which `__remote_log_metadata` is created. Their number cannot be changed later.")
    );

    public static readonly ConfigKey<short> ReplicationFactor = Section.Short(
        "remote.log.metadata.topic.replication.factor",
        3,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "Replicas with which the topic is created. If it is not set, at most `offsets.topic.replication.factor`.")
    );

    public static readonly ConfigKey<short> MinIsr = Section.Short(
        "remote.log.metadata.topic.min.isr",
        2,
        ConfigRule.AtLeast(1),
        Low(
            ReadOnly,
            "`min.insync.replicas` with which the topic is created. If it is not set, at most its replicas and `transaction.state.log.min.isr`."
        )
    );

    public static readonly ConfigKey<long> RetentionMs = Section.Long(
        "remote.log.metadata.topic.retention.ms",
        -1,
        ConfigRule.AtLeast(-1),
        Low(
            ReadOnly,
            "`retention.ms` with which the topic is created; -1: no limit. Segments that are older than a limit can no longer be read."
        )
    );

    public static readonly ConfigKey<long> ConsumeWaitMs = Section.Long(
        "remote.log.metadata.consume.wait.ms",
        120000,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "How long a read or write of the topic may take with its retries, in milliseconds.")
    );

    public static readonly ConfigKey<long> RetryIntervalMs = Section.Long(
        "remote.log.metadata.initialization.retry.interval.ms",
        100,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "Pause after the first failure to create, read or write the topic, in milliseconds. It doubles up to two seconds.")
    );
}
