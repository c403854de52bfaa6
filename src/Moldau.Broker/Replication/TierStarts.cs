using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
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
internal sealed class TierStarts(Func<Uuid, int, TieredPartition?> find)
{
    private const string What = "Starting a replica from the tier";

    /// <summary>Chooses the segment, and begins the restart. The fetcher does not wait for the store: it has other partitions.</summary>
    /// <exception cref="Client.KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<FetchOutcome> BeginAsync(FollowedPartition followed, LeaderConnection leader)
    {
        if (find(followed.Key.TopicId, followed.Key.Partition) is not { Log.Config.IsTiered: true, View: { } view } partition)
            return FetchOutcome.RetrySoon;
        (ErrorCode error, Offset start) = await leader.FindStartAsync(followed);
        Offset localStart = Offset.None;
        if (error == ErrorCode.None)
            (error, localStart) = await leader.FindLocalStartAsync(followed);
        if (error != ErrorCode.None)
            return FetchedDataApplier.OutcomeOf(error);
        if (localStart <= start || localStart <= partition.Log.LogEndOffset)
            return FetchOutcome.RetrySoon;
        IEnumerable<RemoteSegment> candidates = view
            .Remote.EndingAtOrAfter(localStart.Value - 1)
            .Where(static segment => segment is { State: RemoteSegmentState.CopyFinished, Epochs.Length: > 0 });
        bool skipsCopied =
            partition.Log.LocalStartOffset == partition.Log.LogEndOffset
            && partition.Services.Settings.Get(ReplicationKeys.FollowerFetchLastTieredOffsetEnable);
        if (await FirstOfLeaderAsync(skipsCopied ? candidates.Reverse() : candidates, followed, leader) is { } segment)
        {
            followed.IsStartingFromTier = true;
            partition.RunBeside(cancellation => StartAsync(partition, followed, segment, start, cancellation));
        }
        else if (followed.Errors > 0)
            Fail(partition, new TierException($"no remote segment is known that ends at or after the leader's local start {localStart}"));
        return FetchOutcome.RetrySoon;
    }

    // The leader's log has all records of a segment if it has its last one: the same epoch at that offset.
    private static async Task<RemoteSegment?> FirstOfLeaderAsync(
        IEnumerable<RemoteSegment> candidates,
        FollowedPartition followed,
        LeaderConnection leader
    )
    {
        Dictionary<int, long> ends = [];
        foreach (RemoteSegment segment in candidates)
        {
            int epoch = segment.Epochs.LastOrDefault(each => each.StartOffset <= segment.EndOffset).Epoch;
            if (!ends.TryGetValue(epoch, out long end))
                ends[epoch] = end = await leader.FindEndOfEpochAsync(followed, epoch);
            if (end > segment.EndOffset)
                return segment;
        }

        return null;
    }

    private static async Task StartAsync(
        TieredPartition partition,
        FollowedPartition followed,
        RemoteSegment segment,
        long logStart,
        CancellationToken cancellation
    )
    {
        try
        {
            byte[] epochs = await partition.Services.Objects.ReadIndexAsync(segment, SegmentIndexKind.LeaderEpochs, cancellation)
                ?? throw new TierException($"the remote segment at offset {segment.StartOffset} has no leader epochs");
            byte[]? producers = await partition.Services.Objects.ReadIndexAsync(segment, SegmentIndexKind.ProducerSnapshot, cancellation);
            var start = new TieredStart(logStart, segment.EndOffset + 1, epochs, producers);
            ErrorCode error = await partition.OnDiskAsync(() =>
                followed.IsRemoved ? ErrorCode.FencedLeaderEpoch : followed.Partition.RestartAsFollower(start, followed.Epoch)
            );
            if (error != ErrorCode.None)
                return;
            followed.Partition.CopyBegins(followed.Epoch);
            partition.Counts.Starts.Succeeded();
            partition.Services.Logger.StartedFromTier(partition.Name, followed.Leader, segment.EndOffset + 1);
        }
        catch (Exception failure) when (failure is TierException or IOException)
        {
            Fail(partition, failure);
        }
        finally
        {
            followed.IsStartingFromTier = false;
        }
    }

    private static void Fail(TieredPartition partition, Exception failure)
    {
        partition.Counts.Starts.Failed(failure);
        partition.Services.Failed(What, partition.Name, failure);
    }
}
