using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Records the segments again that the store has and <c>__remote_log_metadata</c> has lost, as when its replicas have returned empty. A
/// leader that finds a gap in the tier concludes nothing from it before that: it would move the start of its log, and the backup would
/// follow.
/// </summary>
internal sealed class ForgottenSegments(TieredPartition partition)
{
    private const int WritesAtOnce = 32;

    private readonly TierServices services = partition.Services;

    // The gap for which the store has nothing.
    private volatile Gap? searched;

    /// <summary>Returns whether this replica leads, and has yet to look for what a view lacks. Thread-safe.</summary>
    public bool MayExist(TierView view) => GapIn(view) is { } gap && gap != searched;

    /// <summary>Looks for them if they may exist. Used by the turns of the partition.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public async Task RecordAsync(CancellationToken cancellation)
    {
        // The metadata may lose them again during a search, so only one that changes nothing is the last.
        while (partition.View is { } known && MayExist(known))
        {
            TierView before = await partition.ReadLatestAsync(cancellation);
            if (GapIn(before) is not { } gap)
                return;
            RemoteSegment[] forgotten = await FindAsync(before, cancellation);
            foreach (RemoteSegment[] some in forgotten.Chunk(WritesAtOnce))
                await Task.WhenAll(some.Select(each => RecordAsync(each, cancellation)));
            RemoteLog after = (await partition.ReadLatestAsync(cancellation)).Remote;
            if (forgotten.Count(each => after.Find(each.Id)?.State == RemoteSegmentState.CopyFinished) is > 0 and var count)
                services.Logger.ForgottenSegmentsRecorded(partition.Name, count);
            else
                searched = gap;
        }
    }

    private Gap? GapIn(TierView view)
    {
        PartitionLog log = partition.Log;
        if (services.Backup is null || !log.Config.IsTiered)
            return null;
        (BrokerId leader, LeaderEpoch epoch) = partition.Hosted.Leadership;
        return leader == services.NodeId && view.Chain.LastGap(log.LogStartOffset, log.LocalStartOffset) is { } offset
            ? new Gap(epoch, offset)
            : null;
    }

    private async Task<RemoteSegment[]> FindAsync(TierView view, CancellationToken cancellation)
    {
        bool IsNeeded(RemoteSegment each) =>
            (Math.Max(each.StartOffset, partition.Log.LogStartOffset), view.Lineage.MatchingEnd(each)) is var (from, to)
            && from < to
            && !(view.Chain.Has(from) && view.Chain.Has(to - 1));
        RemoteSegment[] found =
        [
            .. (await services.Backup!.FindUnrecordedAsync(partition.Name, view.Remote, cancellation)).Where(IsNeeded),
        ];
        List<RemoteSegment> present = [];
        foreach ((int index, RemoteSegment each) in found.Index())
        {
            // Without restore points, the oldest segments and those that were replaced are deleted before the backup learns of it.
            bool mayBeDeleted =
                present is not [.., var previous]
                || previous.EndOffset >= each.StartOffset
                || found.ElementAtOrDefault(index + 1)?.StartOffset <= each.EndOffset;
            if (!mayBeDeleted || await ExistsAsync(each, cancellation))
                present.Add(each);
        }

        await services.Claim.ConfirmAsync(cancellation);
        return [.. present];
    }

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

    // The first record has no effect if the metadata have it.
    private async Task RecordAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        await services.RecordAsync(segment with { CustomMetadata = null }, RemoteSegmentState.CopyStarted, cancellation);
        await services.RecordAsync(segment, RemoteSegmentState.CopyFinished, cancellation);
    }

    private sealed record Gap(LeaderEpoch Epoch, long Offset);
}
