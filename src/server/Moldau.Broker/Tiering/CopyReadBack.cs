using System.Collections.Immutable;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Reads each copy from the store before its records leave a replica, whose disk may have the last intact ones. A
/// damaged copy no longer counts: the replica keeps the records until they have been copied again. Downloads run beside the turns of the
/// partition, one at a time. Thread-safe.
/// </summary>
internal sealed class CopyReadBack(TieredPartition partition)
{
    /// <summary>How long a follower leaves a damaged copy to its leader, which finds it too if it still has the records.</summary>
    public const long LeaderWaitMs = 60_000;

    private const int WindowBytes = 8 << 20;

    private readonly TierServices services = partition.Services;
    private readonly Lock gate = new();
    private readonly HashSet<Uuid> intact = [];
    private readonly long firstLocalStart = partition.Log.LocalStartOffset;
    private volatile ImmutableHashSet<Uuid> damaged = [];

    // What RepairCopiesAsync has found, so that a restart which is repeated does not read everything again.
    private volatile ImmutableDictionary<Uuid, bool> usable = ImmutableDictionary<Uuid, bool>.Empty;
    private long pausedUntilMs = long.MinValue,
        foundMs;
    private int failures;

    /// <summary>Gets the copies that were found damaged.</summary>
    public ImmutableHashSet<Uuid> Damaged => damaged;

    /// <summary>Gets whether copies are damaged that the leader has had time to replace.</summary>
    public bool IsReplacementOverdue =>
        !damaged.IsEmpty && services.Scheduler.Time.MonotonicMs - Volatile.Read(ref foundMs) >= LeaderWaitMs;

    /// <summary>
    /// Returns up to where the replica may remove its records, and begins to read the next copy that local retention waits for.
    /// </summary>
    /// <param name="view">The tier.</param>
    /// <param name="copiedEnd">The offset up to which the tier has the records.</param>
    public async Task<long> ReleasedEndAsync(TierView view, long copiedEnd)
    {
        PartitionLog log = partition.Log;
        long start = log.LocalStartOffset;
        if (copiedEnd <= start || (!log.Directory.HasAmpleRoom && MaySkip(view, start, copiedEnd)))
            return copiedEnd;
        long end = Math.Min(copiedEnd, await partition.OnDiskAsync(new LocalPart(log).DueEnd));
        if (end <= start)
            return end;
        RemoteSegment[] copies = [.. view.CopiesOf(start, end)];
        lock (gate)
        {
            intact.IntersectWith(copies.Select(static each => each.Id));
            damaged = damaged.Except(damaged.Where(id => view.Remote.Find(id) is null));
            if (copies.Where(each => !intact.Contains(each.Id)).MinBy(static each => each.StartOffset) is not { } next)
                return end;
            if (services.Scheduler.Time.MonotonicMs >= pausedUntilMs && !damaged.Contains(next.Id))
            {
                pausedUntilMs = long.MaxValue;
                partition.RunBeside(cancellation => RunAsync(next, cancellation));
            }

            return Math.Max(start, next.StartOffset);
        }
    }

    /// <summary>
    /// Reads the copies of all local records from an offset on, which a follower is about to drop, and has damaged ones repaired while it
    /// still has them. Returns from where a copy stays damaged or unreadable; null if none does.
    /// </summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public async Task<long?> RepairCopiesAsync(long from, CancellationToken cancellation)
    {
        (long start, long end) = (Math.Max(from, partition.Log.LocalStartOffset), partition.Log.LogEndOffset);
        if (start >= end)
            return null;
        // The partition's own view would hide the copies that are known to be damaged.
        var all = TierView.Of((await partition.ReadLatestAsync(cancellation)).Remote, partition.Log, [], null);
        RemoteSegment[] copies = [.. all.CopiesOf(start, end)];
        ImmutableDictionary<Uuid, bool> known = usable = usable.RemoveRange(usable.Keys.Except(copies.Select(static each => each.Id)));
        foreach (RemoteSegment copy in copies.Where(each => !known.ContainsKey(each.Id)))
            usable = known = known.Add(copy.Id, await IsUsableAsync(copy, cancellation));
        return copies.Where(each => !known[each.Id]).Min(each => (long?)Math.Max(start, each.StartOffset));
    }

    // A store that is down or slow must not fill the disk with records that it has. The first copies are read all the same: the last run
    // may have found one of them damaged, and have filled the disk for that reason.
    private bool MaySkip(TierView view, long start, long copiedEnd)
    {
        lock (gate)
            return (start > firstLocalStart || failures > 0) && !view.CopiesOf(start, copiedEnd).Any(each => damaged.Contains(each.Id));
    }

    private async Task RunAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        TierException? failure = null;
        try
        {
            await services.ReadBacks.RunAsync(() => ReadAsync(segment, cancellation), cancellation);
        }
        catch (TierException thrown)
        {
            services.Failed("Reading a copy back", partition.Name, failure = thrown);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The next term reads it again.
        }

        lock (gate)
        {
            failures = failure is null ? 0 : failures + 1;
            pausedUntilMs = failure is null
                ? long.MinValue
                : services.Scheduler.Time.MonotonicMs + (long)services.Retries.After(failures - 1).TotalMilliseconds;
        }

        partition.Wake();
    }

    private async Task ReadAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        if (await FindDamageAsync(segment, cancellation) is not { } failure)
            return;
        // Retention may have deleted the copy meanwhile.
        TierView latest = await partition.ReadLatestAsync(cancellation);
        if (latest.Remote.Find(segment.Id)?.State != RemoteSegmentState.CopyFinished)
            return;
        Volatile.Write(ref foundMs, services.Scheduler.Time.MonotonicMs);
        lock (gate)
            damaged = damaged.Add(segment.Id);
        services.Logger.CopyDamaged(partition.Name, segment.StartOffset, segment.EndOffset, failure.Message);
        throw failure;
    }

    private async Task<bool> IsUsableAsync(RemoteSegment copy, CancellationToken cancellation)
    {
        TierException? damage = null;
        try
        {
            await services.ReadBacks.RunAsync(async () => damage = await FindDamageAsync(copy, cancellation), cancellation);
        }
        catch (TierException failure)
            when (failure.InnerException is ObjectStoreException { Failure: ObjectStoreFailure.Archived or ObjectStoreFailure.Denied })
        {
            services.Failed("Reading a copy back", partition.Name, failure);
            return false;
        }

        return damage is null || await services.Repair.TryRepairAsync(partition, copy, damage, cancellation);
    }

    private async Task<TierException?> FindDamageAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        // An empty mount point must not pass for the loss of the objects.
        await services.Claim.EnsureAsync(cancellation);
        using MemoryLease memory = await services.Memory.TierCopies.TakeAsync(Math.Min(WindowBytes, segment.SizeBytes), null, cancellation);
        try
        {
            await new SegmentDownload(segment, services.Objects, services.Scheduler, WindowBytes).VerifyAsync(cancellation);
            lock (gate)
                intact.Add(segment.Id);
            return null;
        }
        catch (TierException failure) when (SegmentObjects.IsDamage(failure))
        {
            return failure;
        }
    }
}
