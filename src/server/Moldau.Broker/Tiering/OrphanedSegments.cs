using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Deletes the segments for which no leader of a partition is responsible: those of deleted topics, and those of topics whose keys of the
/// tier were removed before their leaders had deleted them. That is left to the leaders of <c>__remote_log_metadata</c>, and not to those
/// of the topic as in Kafka: they may be down when it is deleted, or end before they are done (KAFKA-15313).
/// </summary>
internal sealed class OrphanedSegments(TierServices services, MetadataCache metadata)
{
    // A topic that this node does not know may be newer than its metadata. It cannot be if the metadata is newer than the topic's segments,
    // by more than the clocks of two nodes differ.
    private static readonly TimeSpan ClockMargin = TimeSpan.FromMinutes(10);

    // The leader of the topic may learn of the change later, and write objects until then.
    private static readonly TimeSpan UploadsEnd = TimeSpan.FromMinutes(1);

    private const int RememberedMax = 10_000;

    // When this node saw the deletion.
    private readonly Dictionary<Uuid, long> seenMs = [];

    // Since when the runs have found a topic with segments, but without keys of the tier.
    private Dictionary<Uuid, long> untieredMs = [];

    /// <summary>Notes a topic whose deletion this node has seen, so that its segments are deleted at once.</summary>
    public void AddDeleted(Uuid topicId)
    {
        lock (seenMs)
        {
            if (seenMs.Count == RememberedMax)
                seenMs.Clear();
            seenMs[topicId] = services.NowMs;
        }
    }

    /// <summary>
    /// Deletes the segments that are due. A failure is logged, and the next call tries again. Called only after the metadata has the
    /// registration of this run.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        IReadOnlyList<RemotePartition> led = services.Metadata.Led();
        untieredMs = led.Select(static each => each.TopicId)
            .Distinct()
            .Where(IsUntiered)
            .ToDictionary(static id => id, id => untieredMs.GetValueOrDefault(id, services.NowMs));
        foreach (RemotePartition partition in led)
        {
            try
            {
                await DeleteAsync(partition, cancellation);
            }
            catch (TierException failure)
            {
                services.Failed("Deleting the remote segments of a deleted topic", partition, failure);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private async Task DeleteAsync(RemotePartition partition, CancellationToken cancellation)
    {
        Uuid topicId = partition.TopicId;
        if (services.Metadata.Find(partition) is not { Segments.Count: > 0 } remote || OrphanedAtMs(topicId, remote) is not { } atMs)
            return;
        bool mayUpload = services.NowMs - atMs < UploadsEnd.TotalMilliseconds;
        RemoteSegment[] due = [.. remote.Segments.Where(each => !mayUpload || each.State != RemoteSegmentState.CopyStarted)];
        foreach (RemoteSegment[] some in due.Chunk(services.Settings.Get(RemoteStorageKeys.RemoteLogManagerExpirationThreadPoolSize)))
        {
            // The replicas of a topic that is tiered again rely on the segments that are left.
            if (!await services.Leadership.CatchUpAsync(cancellation) || OrphanedAtMs(topicId, remote) is null)
                return;
            await Task.WhenAll(some.Select(each => DeleteAsync(each, cancellation)));
        }

        if (due.Length > 0)
            services.Logger.OrphanedSegmentsDeleted(partition, due.Length);
    }

    private Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation) =>
        services.Deletions.RunAsync(() => services.DeleteAsync(segment, cancellation), cancellation);

    // Returns null if the topic may need the segments, now or after its return.
    private long? OrphanedAtMs(Uuid topicId, RemoteLog remote)
    {
        MetadataImage image = metadata.Image;
        if (image.Topics.Find(topicId) is not null)
        {
            // The wait leaves the work to the leaders of the topic, and lets the metadata show that it is tiered again.
            return
                untieredMs.TryGetValue(topicId, out long sinceMs)
                && services.NowMs - sinceMs >= UploadsEnd.TotalMilliseconds
                && IsUntiered(topicId)
                && IsNewer(image, remote)
                ? sinceMs
                : null;
        }

        if (services.Backup?.KeepsDeleted(topicId) == true)
            return null;
        lock (seenMs)
        {
            if (seenMs.TryGetValue(topicId, out long atMs))
                return atMs;
        }

        return IsNewer(image, remote) ? LastChangeMs(remote) : null;
    }

    // A key that cannot be read may have been meant to keep the segments.
    private bool IsUntiered(Uuid topicId)
    {
        MetadataImage image = metadata.Image;
        if (image.Topics.Find(topicId) is not { } topic)
            return false;
        IReadOnlyDictionary<string, string> keys = image.Configs.Of(ConfigResource.Topic(topic.Name));
        return IsOff(TopicKeys.RemoteStorageEnable) && IsOff(TopicKeys.RemoteLogDeleteOnDisable);

        bool IsOff(ConfigKey<bool> key) => !keys.TryGetValue(key.Name, out string? text) || (key.Takes(text) && !key.Parse(text));
    }

    // The metadata of this node is never older than when it changed a segment itself, in this run or an earlier one. A single node depends
    // on that: it writes no records while it is idle, so that the time of its metadata stands still.
    private bool IsNewer(MetadataImage image, RemoteLog remote) =>
        remote.Segments.All(each => each.BrokerId == services.NodeId)
        || image.Provenance.LastContainedLogTimeMs - LastChangeMs(remote) > ClockMargin.TotalMilliseconds;

    private static long LastChangeMs(RemoteLog remote) => remote.Segments.Max(static each => each.EventTimeMs);
}
