using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for committed offsets.</summary>
public static class OffsetKeys
{
    internal static readonly KeySection Section = new("Committed offsets");

    public static readonly ConfigKey<int> OffsetsTopicNumPartitions = Section.Int(
        "offsets.topic.num.partitions",
        50,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Partitions of `__consumer_offsets`; it must not be changed once the topic exists.")
    );

    public static readonly ConfigKey<short> OffsetsTopicReplicationFactor = Section.Short(
        "offsets.topic.replication.factor",
        3,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Replicas of `__consumer_offsets`. The topic is not created until there are as many brokers.")
    );

    public static readonly ConfigKey<int> OffsetsTopicSegmentBytes = Section.Int(
        "offsets.topic.segment.bytes",
        104857600,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Segment size of `__consumer_offsets`, in bytes.")
    );

    public static readonly ConfigKey<int> OffsetsTopicCompressionCodec = Section.Int(
        "offsets.topic.compression.codec",
        0,
        null,
        High(
            ReadOnly,
            "Codec of the records in `__consumer_offsets`, as a number: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. A large group may fit into `message.max.bytes` only when it is compressed."
        )
    );

    public static readonly ConfigKey<int> OffsetMetadataMaxBytes = Section.Int(
        "offset.metadata.max.bytes",
        4096,
        null,
        High(ReadOnly, "Maximum size of the metadata of a committed offset, in bytes.")
    );

    public static readonly ConfigKey<int> OffsetsRetentionMinutes = Section.Int(
        "offsets.retention.minutes",
        10080,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How long committed offsets are kept once the group is empty or no longer subscribes to the topic, in minutes.")
    );

    public static readonly ConfigKey<long> OffsetsRetentionCheckIntervalMs = Section.Long(
        "offsets.retention.check.interval.ms",
        600000,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How often committed offsets are checked for expiry, in milliseconds.")
    );

    public static readonly ConfigKey<int> OffsetsCommitTimeoutMs = Section.Int(
        "offsets.commit.timeout.ms",
        5000,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How long a commit waits until it is replicated, in milliseconds.")
    );

    public static readonly ConfigKey<int> OffsetsLoadBufferSize = Section.Int(
        "offsets.load.buffer.size",
        5242880,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Bytes read at a time while offsets are loaded.")
    );
}
