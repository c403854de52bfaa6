using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Records the segments again that the backup names and <c>__remote_log_metadata</c> has lost, as when its replicas have returned empty. A
/// leader that finds a gap in the tier concludes nothing from it before that: it would move the start of its log, and the backup would
/// follow.
/// </summary>
internal sealed class ForgottenSegments(TieredPartition partition)
{
    private const int WritesAtOnce = 32;

    private readonly TierServices services = partition.Services;

    // What the last search has left.
    private volatile Gap? searched;

    /// <summary>Returns whether this replica leads, and has yet to look for what a view lacks. Thread-safe.</summary>
    public bool MayExist(TierView view) => GapIn(view) is { } gap && gap != searched;

    /// <summary>Looks for them if they may exist. Used by the turns of the partition.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public async Task RecordAsync(LeaderEpoch epoch, CancellationToken cancellation)
    {
        if (partition.View is not { } known || !MayExist(known))
            return;
        IEnumerable<RemoteSegment> saved = await services.SavedSegments!(partition.Name, cancellation);
        TierView before = await partition.ReadLatestAsync(cancellation);
        RemoteSegment[] forgotten = [.. saved.Where(each => IsForgotten(each, before))];
        // Retention deletes the oldest segments before the backup learns of it.
        int deleted = 0;
        while (deleted < forgotten.Length && !await ExistsAsync(forgotten[deleted], cancellation))
            deleted++;
        foreach (RemoteSegment[] some in forgotten[deleted..].Chunk(WritesAtOnce))
            await Task.WhenAll(some.Select(each => RecordAsync(each, epoch, cancellation)));

        TierView after = await partition.ReadLatestAsync(cancellation);
        if (forgotten.Count(each => !IsForgotten(each, after)) is > 0 and var count)
            services.Logger.ForgottenSegmentsRecorded(partition.Name, count);
        searched = GapIn(after);
    }

    private Gap? GapIn(TierView view)
    {
        PartitionLog log = partition.Log;
        if (services.SavedSegments is null || !log.Config.IsTiered)
            return null;
        (BrokerId leader, LeaderEpoch epoch) = partition.Hosted.Leadership;
        return leader == services.NodeId && view.Chain.LastGap(log.LogStartOffset, log.LocalStartOffset) is { } offset
            ? new Gap(epoch, offset)
            : null;
    }

    private bool IsForgotten(RemoteSegment segment, TierView view) =>
        view.Remote.Find(segment.Id)?.State is null or RemoteSegmentState.CopyStarted
        && view.Lineage.MatchingEnd(segment) > Math.Max(segment.StartOffset, partition.Log.LogStartOffset);

    private async Task<bool> ExistsAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        try
        {
            await services.Objects.ReadManifestAsync(segment, cancellation);
            return true;
        }
        catch (TierException failure) when (Objects.SegmentObjects.IsDamage(failure))
        {
            return failure.InnerException is not ObjectStoreException { Failure: ObjectStoreFailure.NoSuchObject };
        }
    }

    // The metadata ignores the first record if it has the segment, and both if it has deleted it.
    private async Task RecordAsync(RemoteSegment segment, LeaderEpoch epoch, CancellationToken cancellation)
    {
        await services.RecordAsync(segment with { CustomMetadata = null }, RemoteSegmentState.CopyStarted, epoch, cancellation);
        await services.RecordAsync(segment, RemoteSegmentState.CopyFinished, epoch, cancellation);
    }

    private sealed record Gap(LeaderEpoch Epoch, long Offset);
}
