using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Delivers the metadata log to one listener: the latest snapshot if there is one, then every committed batch, and leader changes in their
/// place between them. Batches are read from the log at the listener's pace, so that a slow listener costs no memory.
/// It calls <paramref name="failed"/> and stops if the disk fails, or a snapshot is damaged while the listener reads it.
/// </summary>
internal sealed class ListenerFeed(
    IRaftListener listener,
    RaftLog log,
    SnapshotStore snapshots,
    DamageSuspicions suspicions,
    Action<IOException> failed,
    IScheduler scheduler
) : BackgroundLoop(scheduler, "raft-listener")
{
    /// <summary>Pause between attempts to read the metadata log while descriptors or memory are missing, or during a repair.</summary>
    private static readonly NextTurn ReadAgain = NextTurn.WithinMs(100);

    private readonly Lock gate = new();
    private readonly List<LeaderTransition> transitions = [];
    private OffsetAndEpoch latestSnapshot;
    private long highWatermark = -1;
    private int knownLeader = -1;

    // The offset of the next batch to deliver; -1 before the first. Used by the feed's own loop only.
    private long nextOffset = -1;

    /// <summary>Reports the state of the log after a step of the raft loop. Wakes the feed only if there is something to deliver.</summary>
    /// <param name="committed">The high watermark. It decreases when a damaged log is discarded.</param>
    /// <param name="snapshot">The latest snapshot.</param>
    /// <param name="leaderChanges">The leader changes of the step, in order.</param>
    public void Advance(long committed, OffsetAndEpoch? snapshot, IReadOnlyList<LeaderTransition> leaderChanges)
    {
        OffsetAndEpoch latest = snapshot ?? OffsetAndEpoch.Bootstrap;
        lock (gate)
        {
            if (committed == highWatermark && latest == latestSnapshot && leaderChanges.Count == 0)
                return;
            highWatermark = committed;
            latestSnapshot = latest;
            foreach (LeaderTransition change in leaderChanges)
            {
                // A leadership that ended before its first record was committed is not reported: the record may have been truncated, and
                // the listener would wait for it for ever.
                transitions.RemoveAll(earlier => earlier.IsGained && earlier.Offset > highWatermark);
                // An election without result is no news to a listener that knows of no leader.
                if (change.LeaderId >= 0 || knownLeader >= 0)
                    transitions.Add(change);
                knownLeader = change.LeaderId;
            }
        }

        Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        long committed;
        OffsetAndEpoch snapshot;
        lock (gate)
            (committed, snapshot) = (highWatermark, latestSnapshot);
        bool needsSnapshot = nextOffset < committed && NeedsSnapshot(snapshot);
        try
        {
            if (TakeTransition(needsSnapshot ? snapshot.Offset : nextOffset) is { } change)
                await listener.HandleLeaderChangeAsync(change.LeaderId, change.Epoch);
            else if (needsSnapshot)
                return await LoadAsync(snapshot);
            else if (nextOffset < 0 && committed >= 0)
                nextOffset = 0;
            else
                return nextOffset >= 0 && nextOffset < committed ? await CommitAsync(committed) : NextTurn.WhenWoken;
        }
        catch (IOException failure)
        {
            _ = StopAsync();
            failed(failure);
        }

        return NextTurn.Now;
    }

    private bool NeedsSnapshot(OffsetAndEpoch snapshot) =>
        snapshot.Offset > nextOffset && snapshot != OffsetAndEpoch.Bootstrap && (nextOffset < 0 || nextOffset < log.StartOffset);

    private async Task<NextTurn> LoadAsync(OffsetAndEpoch id)
    {
        SnapshotReader? reader;
        try
        {
            // Checked first: a listener cannot undo a part of a snapshot.
            reader = snapshots.IsIntact(id) ? snapshots.Open(id) : null;
        }
        catch (FileNotFoundException)
        {
            reader = null;
        }
        catch (DiskException shortage) when (shortage.Failure is DiskFailure.Exhausted or DiskFailure.InUse)
        {
            return ReadAgain;
        }

        // Damaged, or just deleted in favour of a newer one: the raft loop can tell.
        if (reader is null)
        {
            suspicions.Raise(stopsReplay: true);
            return ReadAgain;
        }

        using (reader)
            await listener.HandleSnapshotAsync(reader);
        nextOffset = id.Offset;
        return NextTurn.Now;
    }

    private async Task<NextTurn> CommitAsync(long committed)
    {
        List<ReadOnlyMemory<byte>>? batches;
        try
        {
            batches = log.Read(nextOffset, committed);
        }
        catch (IOException failure) when (failure is MetadataReadPostponedException or MetadataLogCorruptException)
        {
            if (failure is MetadataLogCorruptException)
                suspicions.Raise(nextOffset, stopsReplay: true);
            return ReadAgain;
        }

        // The log start has moved past nextOffset, or the log was discarded. The raft loop reports that at the end of its step.
        if (batches is null or [])
            return NextTurn.WhenWoken;
        foreach (ReadOnlyMemory<byte> bytes in batches)
        {
            CommittedBatch batch = MetadataBatches.Decode(bytes);
            if (batch.LastOffset >= committed)
                break;
            await listener.HandleCommitAsync(batch);
            nextOffset = batch.LastOffset + 1;
            lock (gate)
                if (IsStopped || (transitions is [var next, ..] && next.Offset <= nextOffset))
                    break;
        }

        return NextTurn.Now;
    }

    // Leadership is gained only after the listener has seen everything before it. Its loss also comes before a snapshot that covers its
    // place: the active controller does not load snapshots.
    private LeaderTransition? TakeTransition(long reachedOffset)
    {
        lock (gate)
        {
            if (transitions is not [var next, ..] || next.Offset > (next.IsGained ? nextOffset : reachedOffset))
                return null;
            transitions.RemoveAt(0);
            return next;
        }
    }
}
