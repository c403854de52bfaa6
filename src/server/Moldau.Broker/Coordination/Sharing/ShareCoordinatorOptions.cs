using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Sharing.State;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>Represents the configuration of the share coordinator.</summary>
internal sealed record ShareCoordinatorOptions(ShareStateConfig State, CoordinatorOptions Runtime)
{
    /// <summary>Reads the configuration of a node.</summary>
    /// <param name="values">The values at the start of the node.</param>
    /// <param name="current">Returns the current values, with dynamic changes.</param>
    public static ShareCoordinatorOptions From(ConfigValues values, Func<ConfigValues> current) =>
        new(
            new ShareStateConfig
            {
                UpdatesPerSnapshot = values.Get(ShareGroupKeys.ShareCoordinatorSnapshotUpdateRecordsPerSnapshot),
                ColdSnapshotIntervalMs = values.Get(ShareGroupKeys.ShareCoordinatorColdPartitionSnapshotIntervalMs),
                PruneIntervalMs = values.Get(ShareGroupKeys.ShareCoordinatorStateTopicPruneIntervalMs),
            },
            new CoordinatorOptions
            {
                Kind = CoordinatorKind.Share,
                Topic = TopicOf(values),
                WriteTimeout = TimeSpan.FromMilliseconds(values.Get(ShareGroupKeys.ShareCoordinatorWriteTimeoutMs)),
                LoadBufferBytes = values.Get(ShareGroupKeys.ShareCoordinatorLoadBufferSize),
                Compression = (CompressionType)values.Get(ShareGroupKeys.ShareCoordinatorStateTopicCompressionCodec),
                CachedBufferBytes = () => current().Get(ShareGroupKeys.ShareCoordinatorCachedBufferMaxBytes),
            }
        );

    // Not compacted: updates have to be read after their snapshot. The coordinator deletes what it does not need.
    private static InternalTopic TopicOf(ConfigValues values) =>
        new(
            TopicNames.ShareGroupState,
            values.Get(ShareGroupKeys.ShareCoordinatorStateTopicNumPartitions),
            values.Get(ShareGroupKeys.ShareCoordinatorStateTopicReplicationFactor)
        )
        {
            Config =
            [
                ("cleanup.policy", "delete"),
                ("compression.type", "producer"),
                ("segment.bytes", $"{values.Get(ShareGroupKeys.ShareCoordinatorStateTopicSegmentBytes)}"),
                ("min.insync.replicas", $"{values.Get(ShareGroupKeys.ShareCoordinatorStateTopicMinIsr)}"),
                ("retention.ms", "-1"),
            ],
        };
}
