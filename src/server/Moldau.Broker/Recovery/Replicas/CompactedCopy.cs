using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Sources;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Recovery.Replicas;

/// <summary>Takes the compacted part of a log from one source, see <see cref="SegmentRepair.WholeSegmentsEnd"/>. Used by one loop.</summary>
/// <param name="partition">The replica.</param>
/// <param name="account">Its damage.</param>
/// <param name="answered">Called with each answer of the source.</param>
/// <param name="commit">Puts a segment from a source in place. Returns false if it has changed.</param>
/// <param name="scheduler">Runs the work on the disk.</param>
internal sealed class CompactedCopy(
    HostedPartition partition,
    DamageAccount account,
    Action<long, RepairRead> answered,
    Func<SegmentRepair, string, Task<bool>> commit,
    IScheduler scheduler
)
{
    private static readonly RepairRead Copied = RepairRead.Of(default),
        Changed = RepairRead.Unreachable("the log has changed");

    // The trials that have failed, by their damaged segments. They are repeated so rarely that they take a tenth of the time at most.
    private readonly Dictionary<long, (RepairRead Refusal, long DueMs)> failed = [];

    private PartitionLog Log => partition.Log;

    /// <summary>
    /// Replaces the segments below an end. The damaged one comes last: until then the cleaner waits, and a crash begins the copy again.
    /// Returns Absent if the source lacks a part of that segment, or of any other if it may not be mixed, and Unreachable if the copy is
    /// worth another attempt. With a forced gap, segments without proof count as absent.
    /// </summary>
    public async Task<RepairRead> RunAsync(long damaged, long end, RangeSource source, AcceptedGap? gap, CancellationToken cancellation)
    {
        long[] others = [.. Log.SegmentsBelow(end).Where(each => each != damaged)];
        var order = new Order(damaged, source with { ReadAsync = source.ReadWholeAsync ?? source.ReadAsync }, gap, cancellation);
        if (!source.MayBeMixed && await TryAllAsync([.. others, damaged], order) is { } refusal)
            return refusal;
        foreach (long segment in others)
        {
            RepairRead copy = await CopyAsync(segment, order);
            if (copy.Outcome == RepairOutcome.Unreachable || (copy.Outcome == RepairOutcome.Absent && !source.MayBeMixed))
                return copy;
        }

        await scheduler.RunBlockingOn(Log.Directory.Path, Log.ForgetCleaning);
        return await CopyAsync(damaged, order);
    }

    // Returns null if the source has all that is needed.
    private async Task<RepairRead?> TryAllAsync(long[] segments, Order order)
    {
        long beganMs = scheduler.Time.MonotonicMs;
        if (order.Gap is null && failed.TryGetValue(order.Damaged, out var last) && beganMs < last.DueMs)
            return last.Refusal;
        failed.Remove(order.Damaged);
        foreach (long segment in segments)
        {
            RepairRead trial = await CopyAsync(segment, order, isTrial: true);
            if (trial.Outcome == RepairOutcome.Absent)
                failed[order.Damaged] = (trial, beganMs + (10 * (scheduler.Time.MonotonicMs - beganMs)));
            if (trial.Outcome != RepairOutcome.Read)
                return trial;
        }

        return null;
    }

    private async Task<RepairRead> CopyAsync(long segment, Order order, bool isTrial = false)
    {
        (long damaged, RangeSource source, AcceptedGap? gap, CancellationToken cancellation) = order;
        if (await scheduler.ComputeOn(Log.Directory.Path, () => SegmentRepair.Begin(Log, segment, isWhole: true)) is not { } repair)
            return Copied;
        try
        {
            // A follower may have emptied its log since the copy was decided. From here on, the commit notices that.
            if (!DamageIn(damaged).Any())
                return Changed;
            var fetch = new RangeFetch(new ReplicaTarget(partition, repair, answered, scheduler), [source]);
            RepairRead? refusal = await fetch.CopyAsync(repair.IsHole, cancellation);
            return refusal is not null ? Judge(refusal.Value, source, [.. DamageIn(damaged)], gap)
                : !repair.Suffices(segment == damaged) ? RepairRead.Absent($"it lacks a part of segment {segment}, or that is too large")
                : isTrial || await commit(repair, source.Name) ? Copied
                : Changed;
        }
        finally
        {
            await scheduler.RunBlockingOn(Log.Directory.Path, repair.Dispose);
        }
    }

    private RepairRead Judge(RepairRead refusal, RangeSource source, DamagedRange[] ranges, AcceptedGap? gap)
    {
        foreach (DamagedRange range in refusal.IsUnproven ? ranges : [])
            account.Judge(range.From, range.To, DamageState.Waiting, $"{source.Name}: {refusal.Reason}");
        bool isForced = gap is { IsForced: true } && ranges.Any(range => range.Overlaps(gap.From, gap.To));
        // Its repair may wait for a copy of this log in turn.
        return refusal.IsRepairing || (refusal.IsUnproven && isForced) ? RepairRead.Absent(refusal.Reason) : refusal;
    }

    private IEnumerable<DamagedRange> DamageIn(long segment) => Log.Damage.Where(range => range.SegmentBase == segment);

    private sealed record Order(long Damaged, RangeSource Source, AcceptedGap? Gap, CancellationToken Cancellation);
}
