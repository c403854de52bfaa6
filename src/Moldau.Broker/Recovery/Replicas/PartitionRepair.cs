using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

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
    private long foundMs;
    private long? unprovenAtMs;
    private int attempts;

    // The gap that the running attempt may give up.
    private AcceptedGap? accepted;

    public HostedPartition Partition => partition;

    /// <summary>Gets the time of the next attempt on the monotonic clock.</summary>
    public long DueMs { get; private set; }

    private PartitionLog Log => partition.Log;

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
        try
        {
            // The loop would hang with the disk, and repair no other directory.
            if (Log.IsBlocked || partition.IsHanging)
                throw new LogUnavailableException(partition.Name, new IOException("the disk does not answer"));
            foreach (long segment in Log.Damage.Select(static range => range.SegmentBase).Distinct().ToArray())
                await RepairAsync(segment, mayMix: false, cancellation);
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

    private async Task RepairAsync(long segment, bool mayMix, CancellationToken cancellation)
    {
        RangeSource[] sources = services.Sources.Of(partition);
        await CheckHeadAsync(segment, sources, cancellation);
        if (await OnDiskAsync(() => SegmentRepair.Begin(Log, segment)) is not { } repair)
            return;
        bool hadUnproven = NowMs - unprovenAtMs < UnprovenMs;
        var target = new ReplicaTarget(partition, repair, Answered, services.Scheduler) { Accepted = accepted, HadUnproven = hadUnproven };
        var fetch = new RangeFetch(target, sources, accepted is { IsForced: true });
        long? wholeEnd;
        try
        {
            bool mayCommit = await fetch.RunAsync(cancellation);
            wholeEnd = mayMix || !mayCommit ? null : repair.WholeSegmentsEnd;
            Invariant.That(accepted is not null || !target.HasGivenUp);
            if (mayCommit && wholeEnd is null)
                await CommitAsync(repair, target.HasGivenUp, fetch.Origin);
        }
        finally
        {
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, repair.Dispose);
        }

        if (wholeEnd is null)
            await JudgeAsync(fetch.Missing);
        else if (await CopyCompactedAsync(segment, wholeEnd.Value, fetch.Used[0], cancellation))
            await RepairAsync(segment, mayMix: true, cancellation);
    }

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

    private async Task CommitAsync(SegmentRepair repair, bool hasGivenUp, string origin)
    {
        Notice();
        if (!await OnDiskAsync(repair.Commit))
            return;
        if (hasGivenUp)
            Update(DamageState.Accepted, "the operator has accepted the gap");
        else
            Update(DamageState.Repaired, $"from {origin}");
        // There may be more than one repair takes, and another source may have what follows.
        DueMs = NowMs;
    }

    // Takes the compacted part of the log from one source (see SegmentRepair.WholeSegmentsEnd). The damaged segment comes last: until then
    // the cleaner waits, and a crash begins the copy again. Returns whether the source lacks a part of that segment, so that only its
    // damaged ranges can be replaced.
    private async Task<bool> CopyCompactedAsync(long damaged, long end, RangeSource source, CancellationToken cancellation)
    {
        foreach (long segment in Log.SegmentsBelow(end).Where(each => each != damaged))
        {
            if (await CopyAsync(segment, damaged, source, cancellation) == RepairOutcome.Unreachable)
                return false;
        }

        await services.Scheduler.RunBlockingOn(Log.Directory.Path, Log.ForgetCleaning);
        return await CopyAsync(damaged, damaged, source, cancellation) == RepairOutcome.Absent;
    }

    // Returns Unreachable if the copy is worth another attempt. With force, segments without proof count as absent.
    private async Task<RepairOutcome> CopyAsync(long segment, long damaged, RangeSource source, CancellationToken cancellation)
    {
        if (await OnDiskAsync(() => SegmentRepair.Begin(Log, segment, isWhole: true)) is not { } repair)
            return RepairOutcome.Read;
        try
        {
            // A follower may have emptied its log since the copy was decided. From here on, the commit notices that.
            if (!DamageIn(damaged).Any())
                return RepairOutcome.Unreachable;
            var copy = new RangeCopy(new ReplicaTarget(partition, repair, Answered, services.Scheduler), [source]);
            if (await copy.RunAsync(cancellation) is [{ Read: var refusal }])
            {
                foreach (DamagedRange range in refusal.IsUnproven ? DamageIn(damaged) : [])
                    account.Judge(range.From, range.To, DamageState.Waiting, $"{source.Name}: {refusal.Reason}");
                bool isForced = accepted is { IsForced: true } gap && DamageIn(damaged).Any(range => range.Overlaps(gap.From, gap.To));
                return refusal.IsUnproven && isForced ? RepairOutcome.Absent : refusal.Outcome;
            }

            // The segment is larger than one repair takes.
            if (repair.Range is not null)
                return RepairOutcome.Absent;
            Notice();
            if (!await OnDiskAsync(repair.Commit))
                return RepairOutcome.Unreachable;
            Update(DamageState.Repaired, $"from {source.Name}");
            return RepairOutcome.Read;
        }
        finally
        {
            await services.Scheduler.RunBlockingOn(Log.Directory.Path, repair.Dispose);
        }
    }

    private IEnumerable<DamagedRange> DamageIn(long segment) => Log.Damage.Where(range => range.SegmentBase == segment);

    private async Task JudgeAsync(List<MissingRecords> all)
    {
        if (all is [var first, ..] && await DropStartAsync(first))
            return;
        bool mayChange = NowMs - foundMs < LostAfterMs && partition.HasOtherReplicas;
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
                && Log.DeleteRecords((Offset)otherLogStart) == ErrorCode.None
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
