using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>Represents what the repairs of a node use.</summary>
/// <param name="Sources">The places that may have a copy of a replica.</param>
/// <param name="HandOver">Called when a partition has set <see cref="ReplicaDamage.WantsOtherLeader"/>.</param>
/// <param name="Table">Lists the damage.</param>
/// <param name="Scheduler">The scheduler.</param>
internal sealed record RepairServices(RepairSources Sources, Action HandOver, DamageTable Table, IScheduler Scheduler);

/// <summary>Repairs one damaged replica, in attempts that each go through all of its damaged segments. Used by one loop.</summary>
internal sealed class PartitionRepair(HostedPartition partition, RepairServices services)
{
    // Most repairs take less time than an election would, and then no client notices them.
    private const long HandOverMs = 1_000;

    private const int HeadBytes = 16 * 1024;

    // A replica that is damaged in the same place may be about to repair its own copy.
    private const long LostAfterMs = 3_000;

    // The source of a copy without proof may fail while the operator reads the question, or while its records are being taken.
    private const long UnprovenMs = 600_000;

    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(250),
        LongestRetry = TimeSpan.FromSeconds(5);

    private readonly DamageAccount account = new(partition.Log, services.Table, services.Scheduler.Time);

    // The operator forces one gap at a time, and those of a segment may only be repaired together.
    private readonly List<(AcceptedGap Gap, long AtMs)> forced = [];
    private long foundMs;
    private long? unprovenAtMs;
    private int attempts;

    // The gap that the running attempt may give up.
    private AcceptedGap? accepted;

    public HostedPartition Partition => partition;

    /// <summary>Gets the time of the next attempt on the monotonic clock.</summary>
    public long DueMs { get; private set; }

    private PartitionLog Log => partition.Log;

    private CompactedCopy Compacted => field ??= new(partition, account, Answered, CommitAsync, services.Scheduler);

    private long NowMs => services.Scheduler.Time.MonotonicMs;

    /// <summary>Takes note of changes in the damage of the log. New damage makes an attempt due.</summary>
    public void Notice() => Update(DamageState.Removed, "its records have left the log");

    /// <summary>Ends the repair, because the replica is intact or has left the node.</summary>
    public void End()
    {
        if (partition.IsGone)
            account.Close();
        Publish();
    }

    /// <summary>Repairs what can be repaired now, and sets <see cref="DueMs"/>.</summary>
    /// <param name="gap">The gap that may be given up; null if none may.</param>
    /// <param name="cancellation">Ends the attempt when the node stops.</param>
    public async Task AttemptAsync(AcceptedGap? gap, CancellationToken cancellation)
    {
        (DueMs, attempts, accepted) = (long.MaxValue, attempts + 1, gap);
        forced.RemoveAll(each => each.Gap == gap || NowMs - each.AtMs >= UnprovenMs);
        if (gap is { IsForced: true })
            forced.Add((gap, NowMs));
        try
        {
            // The loop would hang with the disk, and repair no other directory.
            if (partition.Check(ReplicaUse.Repair).IsRefused)
                throw new LogUnavailableException(partition.Name, new IOException("the disk does not answer"));
            foreach (long segment in Log.Damage.Select(static range => range.SegmentBase).Distinct().ToArray())
                await RepairAsync(segment, services.Sources.Of(partition), mayMix: false, cancellation);
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, Log.FinishRepairs);
        }
        catch (LogUnavailableException failure)
        {
            account.Judge(long.MinValue, long.MaxValue, DamageState.Waiting, (failure.InnerException ?? failure).Message.TrimEnd('.'));
        }
        catch (OutOfMemoryException)
        {
            // The loop repeats its turn, with the repairs that are due.
            DueMs = NowMs;
            throw;
        }

        Notice();
        DueMs = Math.Min(DueMs, NowMs + (long)Backoff.WithoutJitter(FirstRetry, LongestRetry, attempts - 1).TotalMilliseconds);
    }

    private async Task RepairAsync(long segment, RangeSource[] sources, bool mayMix, CancellationToken cancellation)
    {
        await CheckHeadAsync(segment, sources, cancellation);
        if (await OnDiskAsync(() => SegmentRepair.Begin(Log, segment)) is not { } repair)
            return;
        bool hadUnproven = NowMs - unprovenAtMs < UnprovenMs;
        var target = new ReplicaTarget(partition, repair, Answered, services.Scheduler) { Accepted = accepted, HadUnproven = hadUnproven };
        var fetch = new RangeFetch(target, sources, IsForced);
        RangeSource? origin = null;
        long wholeEnd;
        bool mayCommit;
        try
        {
            mayCommit = await fetch.RunAsync(cancellation);
            wholeEnd = mayMix || !mayCommit ? -1 : repair.WholeSegmentsEnd ?? -1;
            // Where the cleaner has been, a source that may not be mixed has given only what fills the damaged bytes.
            if (wholeEnd >= 0)
                origin = fetch.Used.Find(each => each.MayBeMixed || wholeEnd > new LocalPart(Log).CleanedTo);
            Invariant.That(accepted is not null || !target.HasGivenUp);
            // There may be more than one repair takes, and another source may have what follows.
            if (mayCommit && origin is null && await CommitAsync(repair, target.HasGivenUp ? null : fetch.Origin))
                DueMs = NowMs;
        }
        finally
        {
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, repair.Dispose);
        }

        if (origin is null)
            await JudgeAsync(fetch.Missing);
        else if (await Compacted.RunAsync(segment, wholeEnd, origin, accepted, cancellation) is { Outcome: RepairOutcome.Absent } lack)
        {
            RepairRead refusal = RepairRead.Absent($"it is compacted further, and cannot replace the earlier records too: {lack.Reason}");
            RangeSource rest = origin.MayBeMixed ? origin : new(origin.Name, (_, _, _) => Task.FromResult(refusal));
            await RepairAsync(segment, [.. sources.Select(each => each == origin ? rest : each)], origin.MayBeMixed, cancellation);
        }

        if (!mayCommit && fetch.Missing[^1] is var other)
        {
            string reason = $"offset {other.From} of the same segment waits too, and 'moldau topic accept-gap --force' has to include it";
            foreach (DamagedRange range in Log.Damage.Where(each => each.SegmentBase == segment && IsForced(each.From)))
                account.Judge(range.From, range.To, DamageState.Waiting, reason);
        }
    }

    private bool IsForced(long offset) =>
        accepted is { IsForced: true } && forced.Exists(each => each.Gap.From <= offset && offset < each.Gap.To);

    // Adds the head of a segment to its damage if a source has other batches there, and none has the same.
    private async Task CheckHeadAsync(long segment, RangeSource[] sources, CancellationToken cancellation)
    {
        if (sources.Length == 0 || await OnDiskAsync(() => SegmentHead.Read(Log, segment)) is not { } head)
            return;
        bool differs = false;
        foreach (RangeSource source in sources)
        {
            RepairRead read = await source.ReadAsync(Math.Max(segment, Log.LogStartOffset), HeadBytes, cancellation);
            bool? matches = head.Matches(read.Batches.Span);
            if (matches == true)
                return;
            differs |= matches == false;
        }

        if (differs)
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, head.Reject);
    }

    // Without an origin, the operator has accepted a gap.
    private async Task<bool> CommitAsync(SegmentRepair repair, string? origin)
    {
        Notice();
        if (!await OnDiskAsync(repair.Commit))
            return false;
        if (origin is null)
            Update(DamageState.Accepted, "the operator has accepted the gap");
        else
            Update(DamageState.Repaired, $"from {origin}");
        return true;
    }

    private async Task JudgeAsync(List<MissingRecords> all)
    {
        if (all is [var first, ..] && await DropStartAsync(first))
            return;
        bool mayChange = NowMs - foundMs < LostAfterMs && partition.Replicas.HasOtherReplicas;
        // A range has one state: it is not lost while any of its records may come.
        DamagedRange[] waiting = [.. Log.Damage.Where(range => all.Exists(each => !each.IsCertain && range.Overlaps(each.From, each.To)))];
        all.RemoveAll(each => each.IsCertain && (mayChange || waiting.Any(range => range.Overlaps(each.From, each.To))));
        foreach (MissingRecords missing in all)
            account.Judge(missing.From, missing.To, missing.IsCertain ? DamageState.Lost : DamageState.Waiting, missing.Reason);
        Publish();
    }

    // Records are not lost if another replica has removed them: they were due here too. Intact ones before them go only if nobody has the
    // missing ones. They are then from before a trim, in a folder that was put back.
    private async Task<bool> DropStartAsync(MissingRecords first)
    {
        bool isAtStart = first.From <= Log.LogStartOffset;
        long otherLogStart = isAtStart || (first.IsCertain && first.OtherLogStart >= first.To) ? first.OtherLogStart : -1;
        bool isDue = otherLogStart > first.From;
        if (
            // Once a part has come back, the rest is known to be missing.
            Log.Damage
                is [{ Kind: DamageKind.Start, Position: 0 } doubtful, ..]
            && (doubtful.From, doubtful.To) == (Math.Min(first.From, doubtful.From), first.To)
            && (first.IsCertain || otherLogStart >= first.To)
        )
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, Log.DropDoubtfulStart);
        else if (
            isDue
            && await OnDiskAsync(() =>
                // A follower may have replaced the range while the sources were asked.
                Log.Damage.Any(range => range.From < first.To && range.To > first.From)
                && Log.DeleteRecords((Offset)otherLogStart, isLeaders: false) == ErrorCode.None
                && Log.PersistLogStart() == ErrorCode.None
            )
        )
            DueMs = NowMs;
        else
            return false;
        Update(DamageState.Removed, "retention had removed its records");
        return true;
    }

    // A replica in the ISR that lacks uncommitted records can lead too. It is the only way on for followers that cannot fetch past them.
    private void Answered(long offset, RepairRead read)
    {
        unprovenAtMs = read.IsUnproven ? NowMs : unprovenAtMs;
        bool hasCopy = read.Outcome == RepairOutcome.Read && NowMs - foundMs >= HandOverMs;
        bool isUncommitted = read.IsAtEnd && offset >= partition.HighWatermark && NowMs - foundMs >= HandOverMs;
        if (!read.IsInSync || !(hasCopy || isUncommitted) || partition.CheckLeader(-1) != ErrorCode.None)
            return;
        partition.Damage.WantsOtherLeader = true;
        services.HandOver();
    }

    private void Update(DamageState end, string reason)
    {
        if (account.Update(end, reason))
            (foundMs, DueMs, attempts) = (NowMs, NowMs, 0);
        Publish();
    }

    private void Publish()
    {
        partition.Damage.Lost = [.. from each in account.Open where each.State == DamageState.Lost select each.Range];
        if (account.Open.Count == 0 || partition.CheckLeader(-1) != ErrorCode.None)
            partition.Damage.WantsOtherLeader = false;
    }

    private Task<T> OnDiskAsync<T>(Func<T> work) => services.Scheduler.ComputeOn(Log.Directory.Path, work);
}
