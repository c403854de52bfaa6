using Moldau.Broker.Publishing;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Deletes the segments of deleted topics. That is left to the leaders of <c>__remote_log_metadata</c>, and not to those of the topic as in
/// Kafka: they may be down when it is deleted, or end before they are done (KAFKA-15313).
/// </summary>
internal sealed class DeletedTopics(TierServices services, MetadataCache metadata)
{
    // A topic that this node does not know may be newer than its metadata. It cannot be if the metadata is newer than the topic's segments,
    // by more than the clocks of two nodes differ.
    private static readonly TimeSpan ClockMargin = TimeSpan.FromMinutes(10);

    // The leader of the topic may learn of the deletion later, and write objects until then.
    private static readonly TimeSpan UploadsEnd = TimeSpan.FromMinutes(1);

    private const int RememberedMax = 10_000;

    // When this node saw the deletion.
    private readonly Dictionary<Uuid, long> seenMs = [];

    /// <summary>Notes a topic whose deletion this node has seen, so that its segments are deleted at once.</summary>
    public void Add(Uuid topicId)
    {
        lock (seenMs)
        {
            if (seenMs.Count == RememberedMax)
                seenMs.Clear();
            seenMs[topicId] = services.NowMs;
        }
    }

    /// <summary>Deletes the segments that are due. A failure is logged, and the next call tries again.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        foreach (RemotePartition partition in services.Metadata.Led())
        {
            if (
                services.Metadata.Find(partition) is not { Segments.Count: > 0 } remote
                || DeletedAtMs(partition.TopicId, remote) is not { } atMs
            )
                continue;
            bool mayUpload = services.NowMs - atMs < UploadsEnd.TotalMilliseconds;
            RemoteSegment[] due = [.. remote.Segments.Where(each => !mayUpload || each.State != RemoteSegmentState.CopyStarted)];
            try
            {
                foreach (
                    RemoteSegment[] some in due.Chunk(services.Settings.Get(RemoteStorageKeys.RemoteLogManagerExpirationThreadPoolSize))
                )
                    await Task.WhenAll(some.Select(each => DeleteAsync(each, cancellation)));
                if (due.Length > 0)
                    services.Logger.TierOfDeletedTopicRemoved(partition, due.Length);
            }
            catch (TierException failure)
            {
                services.Failed("Deleting the tier of a deleted topic", partition, failure);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation) =>
        services.Deletions.RunAsync(() => services.DeleteAsync(segment, segment.Epochs.LastOrDefault().Epoch, cancellation), cancellation);

    // Returns null if the topic may exist, or return.
    private long? DeletedAtMs(Uuid topicId, RemoteLog remote)
    {
        MetadataImage image = metadata.Image;
        if (image.Topics.Find(topicId) is not null || services.KeepsDeleted(topicId))
            return null;
        lock (seenMs)
        {
            if (seenMs.TryGetValue(topicId, out long atMs))
                return atMs;
        }

        long lastChangeMs = remote.Segments.Max(static each => each.EventTimeMs);
        return image.Provenance.LastContainedLogTimeMs - lastChangeMs > ClockMargin.TotalMilliseconds ? lastChangeMs : null;
    }
}
