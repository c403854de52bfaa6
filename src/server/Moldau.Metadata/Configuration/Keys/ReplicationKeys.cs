using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for fetching and replication.</summary>
public static class ReplicationKeys
{
    internal static readonly KeySection Section = new("Fetching and replication");

    public static readonly ConfigKey<int> FetchMaxBytes = Section.Int(
        "fetch.max.bytes",
        57671680,
        ConfigRule.AtLeast(1024),
        Medium(ReadOnly, "Maximum size of the response to a consumer's fetch, in bytes; the first batch is sent even if it is larger.")
    );

    public static readonly ConfigKey<int> MaxIncrementalFetchSessionCacheSlots = Section.Int(
        "max.incremental.fetch.session.cache.slots",
        1000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Maximum number of incremental fetch sessions.")
    );

    public static readonly ConfigKey<int> FetchPurgatoryPurgeIntervalRequests = Section.Int(
        "fetch.purgatory.purge.interval.requests",
        1000,
        null,
        Medium(ReadOnly, "Number of completed fetches after which they are removed from the purgatory. Moldau removes each at once.")
            .NoEffect()
    );

    public static readonly ConfigKey<int> ProducerPurgatoryPurgeIntervalRequests = Section.Int(
        "producer.purgatory.purge.interval.requests",
        1000,
        null,
        Medium(
                ReadOnly,
                "Number of completed produce requests after which they are removed from the purgatory. Moldau removes each at once."
            )
            .NoEffect()
    );

    public static readonly ConfigKey<int> DeleteRecordsPurgatoryPurgeIntervalRequests = Section.Int(
        "delete.records.purgatory.purge.interval.requests",
        1,
        null,
        Medium(ReadOnly, "Number of completed deletions after which they are removed from the purgatory. Moldau removes each at once.")
            .NoEffect()
    );

    public static readonly ConfigKey<int> ShareFetchPurgatoryPurgeIntervalRequests = Section.Int(
        "share.fetch.purgatory.purge.interval.requests",
        1000,
        null,
        Medium(ReadOnly, "Number of completed share fetches after which they are removed from the purgatory. Moldau removes each at once.")
            .NoEffect()
    );

    public static readonly ConfigKey<int> NumReplicaFetchers = Section.Int(
        "num.replica.fetchers",
        1,
        ConfigRule.AtLeast(1),
        High(ClusterWide, "Replica fetchers per source broker.")
    );

    public static readonly ConfigKey<int?> NumReplicaAlterLogDirsThreads = Section.OptionalInt(
        "num.replica.alter.log.dirs.threads",
        null,
        High(ReadOnly, "Replicas that are moved between log directories in parallel. If unset, as many as there are log directories.")
    );

    public static readonly ConfigKey<int> ReplicaFetchBackoffMs = Section.Int(
        "replica.fetch.backoff.ms",
        1000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Wait after a failed fetch of a follower, in milliseconds.")
    );

    public static readonly ConfigKey<int> ReplicaFetchMaxBytes = Section.Int(
        "replica.fetch.max.bytes",
        1048576,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Maximum bytes that a follower fetches per partition; the first batch is sent even if it is larger.")
    );

    public static readonly ConfigKey<int> ReplicaFetchMinBytes = Section.Int(
        "replica.fetch.min.bytes",
        1,
        null,
        High(ReadOnly, "Minimum bytes in the response to a follower's fetch; the leader waits for them up to `replica.fetch.wait.max.ms`.")
    );

    public static readonly ConfigKey<int> ReplicaFetchResponseMaxBytes = Section.Int(
        "replica.fetch.response.max.bytes",
        10485760,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "Maximum size of the response to a follower's fetch, in bytes.")
    );

    public static readonly ConfigKey<int> ReplicaFetchWaitMaxMs = Section.Int(
        "replica.fetch.wait.max.ms",
        500,
        null,
        High(ReadOnly, "How long the leader may delay the response to a follower's fetch, in milliseconds.")
    );

    public static readonly ConfigKey<long> ReplicaHighWatermarkCheckpointIntervalMs = Section.Long(
        "replica.high.watermark.checkpoint.interval.ms",
        5000,
        null,
        High(ReadOnly, "How often high watermarks are written to their checkpoint file, in milliseconds; 0: once.")
    );

    public static readonly ConfigKey<long> ReplicaLagTimeMaxMs = Section.Long(
        "replica.lag.time.max.ms",
        30000,
        null,
        High(ReadOnly, "How long a follower may be behind before it is removed from the ISR, in milliseconds.")
    );

    /// <summary>The only value of <c>replica.selector.class</c> that selects anything else than the leader.</summary>
    public const string RackAwareReplicaSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    public static readonly ConfigKey<string?> ReplicaSelectorClass = Section.String(
        "replica.selector.class",
        null,
        null,
        Medium(
            ReadOnly,
            "Selects the replica from which a consumer reads: `org.apache.kafka.common.replica.RackAwareReplicaSelector` chooses one in the consumer's rack (`client.rack`). With any other value consumers read from the leader, and a warning says so."
        )
    );

    public static readonly ConfigKey<int> ReplicaSocketReceiveBufferBytes = Section.Int(
        "replica.socket.receive.buffer.bytes",
        65536,
        null,
        High(ReadOnly, "Receive buffer of a follower's socket, in bytes; -1 leaves it to the system.").NotYet()
    );

    public static readonly ConfigKey<int> ReplicaSocketTimeoutMs = Section.Int(
        "replica.socket.timeout.ms",
        30000,
        null,
        High(ReadOnly, "How long a follower's request may take on the socket, in milliseconds.")
    );

    public static readonly ConfigKey<bool> FollowerFetchLastTieredOffsetEnable = Section.Bool(
        "follower.fetch.last.tiered.offset.enable",
        false,
        Medium(ClusterWide, "Whether a new follower starts after the offsets that are in tiered storage.")
    );
}
