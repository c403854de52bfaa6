using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Replication;

/// <summary>
/// Restarts a replica whose next records the leader has only in the tier. It takes epochs and producers from a remote segment, and copies
/// from the leader what follows that segment: its local part, or only what is not in the tier yet (KIP-1023).
/// </summary>
/// <param name="find">Returns a tiered partition by its topic id and number; null if there is none.</param>
/// <param name="cuts">Keeps the records of which the remote segments may have no copy.</param>
internal sealed class TierStarts(Func<Uuid, int, TieredPartition?> find, CutRecords cuts)
{
    /// <summary>Chooses the segment, and begins the restart. The fetcher does not wait for the store: it has other partitions.</summary>
    /// <exception cref="Client.KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<FetchOutcome> BeginAsync(FollowedPartition followed, LeaderConnection leader)
    {
        if (find(followed.Key.TopicId, followed.Key.Partition) is not { Log.Config.IsTiered: true, View: { } view } partition)
            return FetchOutcome.RetrySoon;
        (ErrorCode error, Offset start) = await leader.FindOffsetAsync(followed, SpecialOffsets.Earliest);
        Offset localStart = Offset.None;
        if (error == ErrorCode.None)
            (error, localStart) = await leader.FindOffsetAsync(followed, SpecialOffsets.EarliestLocal);
        if (error != ErrorCode.None)
            return FetchedDataApplier.OutcomeOf(error);
        if (localStart <= start || localStart <= partition.Log.LogEndOffset)
            return FetchOutcome.RetrySoon;
        bool skipsCopied =
            partition.Log.LocalStartOffset == partition.Log.LogEndOffset
            && partition.Services.Settings.Get(ReplicationKeys.FollowerFetchLastTieredOffsetEnable);
        if (await ChooseAsync(view.Remote, localStart, skipsCopied, followed, leader) is { } segment)
        {
            // The log is dropped for a finished copy only, which leaves no gap before the leader's local records.
            Invariant.That(segment.State == RemoteSegmentState.CopyFinished && segment.EndOffset + 1 >= localStart.Value);
            followed.IsStartingFromTier = true;
            partition.RunBeside(cancellation => StartAsync(partition, followed, segment, start, cancellation));
        }
        else if (followed.Errors > 0)
            Fail(partition, new TierException($"no remote segment is known that reaches to the leader's local start {localStart}"));
        return FetchOutcome.RetrySoon;
    }

    // The leader's log has all records of a segment if it has its last one: the same epoch at that offset. No segment after a gap is
    // chosen, since only the leader's disk would have the records in between.
    private static async Task<RemoteSegment?> ChooseAsync(
        RemoteLog remote,
        long localStart,
        bool skipsCopied,
        FollowedPartition followed,
        LeaderConnection leader
    )
    {
        Dictionary<int, long> ends = [];
        RemoteSegment? chosen = null;
        foreach (RemoteSegment segment in remote.EndingAtOrAfter(localStart - 1))
        {
            if (segment.State != RemoteSegmentState.CopyFinished || segment.StartOffset > (chosen?.EndOffset + 1 ?? localStart))
                continue;
            int epoch = segment.Epochs.LastOrDefault(each => each.StartOffset <= segment.EndOffset).Epoch;
            if (!ends.TryGetValue(epoch, out long end))
                ends[epoch] = end = await leader.FindEndOfEpochAsync(followed, epoch);
            if (end > segment.EndOffset)
                chosen = segment;
            if (chosen is not null && !skipsCopied)
                break;
        }

        return chosen;
    }

    private static async Task<TieredStart> DownloadAsync(
        TierServices services,
        RemoteSegment segment,
        long logStart,
        CancellationToken cancellation
    )
    {
        SegmentManifest manifest = await services.Objects.ReadManifestAsync(segment, cancellation);
        byte[] epochs = await services.Objects.ReadIndexAsync(segment, manifest, SegmentIndexKind.LeaderEpochs, cancellation)
            ?? throw new TierException($"the remote segment at offset {segment.StartOffset} has no leader epochs");
        byte[]? producers = await services.Objects.ReadIndexAsync(segment, manifest, SegmentIndexKind.ProducerSnapshot, cancellation);
        return new TieredStart(logStart, segment.EndOffset + 1, epochs, producers);
    }

    private async Task StartAsync(
        TieredPartition partition,
        FollowedPartition followed,
        RemoteSegment segment,
        long logStart,
        CancellationToken cancellation
    )
    {
        try
        {
            TieredStart start = null!;
            await partition.Services.Starts.RunAsync(
                async () => start = await DownloadAsync(partition.Services, segment, logStart, cancellation),
                cancellation
            );
            // A log of unknown history proves nothing about a copy, until the leader has accepted it.
            bool isUnknown = followed.Partition.IsHistoryUnknown && !followed.IsAccepted;
            long? unrepaired = isUnknown ? null : await partition.ReadBack.RepairCopiesAsync(logStart, cancellation);
            ErrorCode error = await partition.OnDiskAsync(() =>
            {
                if (followed.IsRemoved)
                    return ErrorCode.FencedLeaderEpoch;
                if (isUnknown || unrepaired is not null)
                    cuts.KeepFrom(followed, unrepaired ?? logStart, isLastCopy: !isUnknown);
                return followed.Partition.Follower.RestartAsFollower(start, followed.Epoch);
            });
            if (error == ErrorCode.None)
            {
                followed.Partition.Follower.CopyBegins(followed.Epoch);
                followed.MustAskLeader |= followed.CanAskLeader && logStart > 0;
                partition.Counts.Starts.Succeeded();
                partition.Services.Logger.StartedFromTier(partition.Name, followed.Leader, segment.EndOffset + 1);
            }
        }
        catch (Exception failure) when (failure is TierException or IOException)
        {
            Fail(partition, failure);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The next leader is asked again.
        }

        // Not in a finally: after a failed allocation this method runs again, and would drop what was fetched in between.
        followed.IsStartingFromTier = false;
        followed.RenewFlushRequest();
    }

    private static void Fail(TieredPartition partition, Exception failure)
    {
        partition.Counts.Starts.Failed(failure);
        partition.Services.Failed(TierWork.Starting, partition.Name, failure);
    }
}
