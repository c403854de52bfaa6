using Moldau.Broker.Tiering.Metadata;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Tiering;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Records;

namespace Moldau.Restore;

/// <summary>Makes <c>__remote_log_metadata</c> for a restored cluster, with the segments that stay in the store.</summary>
internal static class TierMetadataTopic
{
    private const int SegmentsPerBatch = 500;

    /// <summary>Returns the topic for a cluster that has not had it.</summary>
    public static SavedTopic Describe(Uuid id) =>
        new(
            TopicNames.RemoteLogMetadata,
            id,
            RemoteLogTopicKeys.NumPartitions.Default,
            RemoteLogTopicKeys.ReplicationFactor.Default,
            [
                new(TopicKeys.CleanupPolicy.Name, "delete"),
                new(TopicKeys.RemoteStorageEnable.Name, "false"),
                new(TopicKeys.RetentionBytes.Name, "-1"),
                new(TopicKeys.RetentionMs.Name, "-1"),
            ]
        );

    /// <summary>Returns the segments by the partition of the topic that has their records.</summary>
    public static ILookup<int, RemoteSegment> Distribute(IEnumerable<TopicSource> topics, int partitions) =>
        topics
            .SelectMany(static topic => topic.Logs)
            .SelectMany(static log => log.Remote, static (_, saved) => saved.Segment)
            .ToLookup(segment => RemoteLogPartitioner.Of(segment.Partition, partitions));

    /// <summary>Returns the batches of a partition: the start and the end of each copy.</summary>
    public static IEnumerable<byte[]> Batches(IEnumerable<RemoteSegment> segments, int leaderEpoch, long nowMs)
    {
        long offset = 0;
        foreach (RemoteSegment[] some in segments.Chunk(SegmentsPerBatch))
        {
            using var builder = new RecordBatchBuilder(
                new RecordBatchOptions { BaseOffset = (Offset)offset, LeaderEpoch = (LeaderEpoch)leaderEpoch }
            );
            foreach (RemoteSegment segment in some.Select(each => each with { BrokerId = 1, EventTimeMs = nowMs }))
            {
                builder.Append(
                    nowMs,
                    NullableBytes.Null,
                    SegmentRecords.Encode(segment with { State = RemoteSegmentState.CopyStarted, CustomMetadata = null })
                );
                builder.Append(nowMs, NullableBytes.Null, SegmentRecords.Encode(segment));
            }

            offset += builder.Count;
            yield return builder.BuildArray();
        }
    }
}
