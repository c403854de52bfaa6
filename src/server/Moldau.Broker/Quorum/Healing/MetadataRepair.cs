using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Contains the files of a running replica.</summary>
internal sealed record ReplicaFiles(
    IFileSystem Files,
    RaftLog Log,
    SnapshotStore Snapshots,
    PromiseStore Promises,
    Salvage Salvage,
    DamageLedger Ledger
);

/// <summary>
/// Repairs damage that a running replica finds in its files. Damage to what its listeners have replayed is replaced by a new snapshot of
/// the metadata in memory, without a change of roles. Otherwise the replica salvages its intact records and discards its log, which
/// <see cref="LogHealing"/> or the leader then fills again. Owned by the raft loop.
/// </summary>
internal sealed class MetadataRepair(
    RaftCore core,
    ReplicaFiles replica,
    DamageSuspicions suspicions,
    SnapshotDemand demand,
    MetadataDisk disk,
    QuorumClock clock
)
{
    /// <summary>How long a replica with peers waits for its own snapshot, which a full disk may prevent.</summary>
    private const long SnapshotWaitMs = 30_000;

    private long snapshotDeadlineMs;

    /// <summary>Handles a suspicion if there is one. The core may have effects afterwards.</summary>
    /// <exception cref="MetadataLogCorruptException">Metadata is lost, and there is no other voter.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task StepAsync()
    {
        if (!demand.IsOpen && core.Loss.HasAllRecords)
            replica.Ledger.Repaired();
        if (suspicions.TakePromiseCheck())
            await TryRunAsync(CheckPromises);
        if (suspicions.Take() is not { } suspicion || (demand.IsOpen && !suspicion.StopsReplay && clock.NowMs < snapshotDeadlineMs))
            return;
        Findings found = null!;
        if (!await TryRunAsync(() => found = Examine(suspicion)) || found.Flaws.Count == 0)
            return;
        long covered = Math.Max(1, found.Flaws.Max(flaw => Math.Min(flaw.To ?? long.MaxValue, core.Log.EndOffset)));
        bool hasWaited = demand.IsOpen && clock.NowMs >= snapshotDeadlineMs && !core.IsOnlyVoter;
        if (covered <= core.HighWatermark && !found.StopsReplay && !hasWaited)
            await DemandSnapshotAsync(covered, found.Flaws.Exists(static flaw => flaw.From >= 0));
        else
            await DiscardAsync(found);
    }

    // Returns false if descriptors, memory or space are missing. The next read or scrub raises the suspicion again.
    private async Task<bool> TryRunAsync(Action work)
    {
        try
        {
            await disk.RunAsync(work);
            return true;
        }
        catch (IOException shortage)
            when (shortage
                    is MetadataReadPostponedException
                        or DiskException { Failure: DiskFailure.Exhausted or DiskFailure.InUse or DiskFailure.Full }
            )
        {
            return false;
        }
    }

    private void CheckPromises()
    {
        if (replica.Promises.Check() is not { Count: > 0 } flaws)
            return;
        replica.Ledger.Mended(flaws, "it is written again");
        replica.Promises.Rewrite(core.Voters);
    }

    private Findings Examine(Suspicion suspicion)
    {
        string folder = replica.Snapshots.Folder;
        var snapshots = new SnapshotSurvey(
            replica.Files,
            folder,
            replica.Snapshots.All.Select(static snapshot => snapshot.Id),
            isUncached: true
        );
        LogSurvey log = LogSurvey.OfSegments(
            replica.Files,
            folder,
            new EpochWitnesses(replica.Log.Epochs, [core.Log.End]),
            core.Log.End.Offset
        );
        List<Flaw> flaws = [.. log.Flaws];
        if (log.StartOffset > core.Log.StartOffset)
            flaws.Add(new Flaw(folder, FlawKind.Missing, 0, 0) { From = core.Log.StartOffset, To = log.StartOffset });
        if ((log.EndOffset < core.Log.EndOffset || log.StartOffset is null) && !flaws.Exists(static flaw => flaw.To is null))
            flaws.Add(log.Shortfall(folder));
        // The scrubber reads the disk, of which the page cache may still have an intact copy.
        flaws.AddRange([
            .. replica
                .Log.Damage.Where(range => !flaws.Exists(flaw => flaw.From <= range.From && !(flaw.To < range.To)))
                .Select(range => Flaw.Of(folder, range)),
        ]);
        bool isUnreadable =
            suspicion.Offset >= core.Log.StartOffset && suspicion.Offset < core.Log.EndOffset && !replica.Log.CanRead(suspicion.Offset);
        if (isUnreadable && !flaws.Exists(flaw => !(flaw.To <= suspicion.Offset)))
            flaws.Add(new Flaw(folder, FlawKind.Bytes, 0, 0) { From = suspicion.Offset, To = suspicion.Offset + 1 });
        flaws.AddRange(snapshots.Flaws);
        replica.Ledger.Found(flaws);
        return new Findings(
            snapshots,
            log,
            flaws,
            suspicion.StopsReplay && (suspicion.Offset < 0 ? snapshots.Flaws.Count > 0 : isUnreadable)
        );
    }

    // A segment is deleted only as a whole, so the damaged one has to end.
    private async Task DemandSnapshotAsync(long covered, bool isInLog)
    {
        if (isInLog)
            await disk.RunAsync(replica.Log.Roll);
        snapshotDeadlineMs = clock.NowMs + SnapshotWaitMs;
        demand.Raise(covered, isInLog || demand.IsOpen ? core.Log.EndOffset : covered);
    }

    private async Task DiscardAsync(Findings found)
    {
        // Only the promises on the disk will say how far the log has reached.
        Invariant.That(replica.Promises.Current.Acknowledged == core.Acknowledged);
        OffsetAndEpoch start = found.Snapshots.End;
        OffsetAndEpoch restorable = LogPiece.Chain(start, [.. found.Log.Pieces, .. replica.Salvage.Pieces]) is [.., var last]
            ? last.End
            : start;
        if (!replica.Promises.Current.HasPeers && restorable.CompareTo(core.Acknowledged) < 0)
            throw DamageLedger.Beyond(found.Flaws, restorable.Offset, found.Flaws[0]);
        (VoterSet? voters, short kraftVersion) = (null, 0);
        await disk.RunAsync(() =>
        {
            replica.Salvage.Add(found.Log.Pieces.Where(piece => piece.To > start.Offset));
            foreach (Flaw flaw in found.Snapshots.Flaws)
                SnapshotSurvey.MendOrDelete(replica.Files, flaw);
            replica.Log.StartAt(start.Offset);
            replica.Snapshots.DeleteWhere(id => id != found.Snapshots.Latest);
            using SnapshotReader? snapshot = found.Snapshots.Latest is { } id ? replica.Snapshots.Open(id) : null;
            (voters, kraftVersion) = (snapshot?.Voters, snapshot?.KRaftVersion ?? 0);
        });
        demand.Withdraw();
        core.LogDiscarded(clock.NowMs, found.Snapshots.Latest, voters, kraftVersion);
    }

    private sealed record Findings(SnapshotSurvey Snapshots, LogSurvey Log, List<Flaw> Flaws, bool StopsReplay);
}
