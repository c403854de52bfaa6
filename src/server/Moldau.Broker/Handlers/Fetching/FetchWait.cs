using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Waits until the partitions of a fetch have the minimum number of bytes (<c>fetch.min.bytes</c>). After a wake-up, it only computes the
/// size of partitions whose readable end has changed.
/// Reading all partitions after each append would be too expensive for a fetch with many partitions and a large minimum.
/// </summary>
internal sealed class FetchWait(Purgatory purgatory, TierTimeouts? timeouts = null)
{
    /// <summary>
    /// How long a response that is ready waits for reads from the tier. It bounds what a slow or dead store costs the other partitions of
    /// a consumer, and is about the time of a store for its first byte.
    /// </summary>
    internal static readonly TimeSpan TierGrace = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// Completes when there are enough bytes, when a partition has an error that the client should get at once (a new leader, a failed log
    /// directory), or at the deadline. The caller has read the plan once and dropped the records, and reads it again afterwards.
    /// </summary>
    /// <exception cref="OperationCanceledException">The connection was closed.</exception>
    public async ValueTask WaitAsync(FetchPlan plan, FetchOrigin origin, int minBytes, TimeSpan time, CancellationToken cancellation)
    {
        long deadline = purgatory.DeadlineAfter(time);
        while (true)
        {
            Waiter waiter = Watch(plan, origin, DelayedOperation.Fetch);
            // Checked after the waiter was added, because an earlier change did not wake it.
            if (IsReady(plan, origin, minBytes) || !await purgatory.WaitAsync(waiter, deadline, cancellation))
                return;
            // Nearly every consumer waits for one byte. New records then end its wait, and neither their size nor a new waiter is needed.
            if (minBytes <= 1 && HasGrown(plan, origin))
                return;
        }
    }

    /// <summary>
    /// Waits for the <see cref="ColdTargets"/> of a plan, at most for <c>remote.fetch.max.wait.ms</c> whatever the client's time is, as in
    /// Kafka. A read that fails or finds nothing does not end the wait, because the client would ask again at once.
    /// </summary>
    /// <param name="plan">The plan, whose records the caller has dropped. It reads the plan again afterwards.</param>
    /// <param name="origin">The sender of the request.</param>
    /// <param name="minBytes">The size for which the request waits.</param>
    /// <param name="reads">The watchers that the reads wake.</param>
    /// <param name="cancellation">Cancelled when the connection is closed.</param>
    public async Task WaitForTierAsync(FetchPlan plan, FetchOrigin origin, int minBytes, Watchers reads, CancellationToken cancellation)
    {
        long deadline = purgatory.DeadlineAfter((timeouts ?? TierTimeouts.Default).Fetch),
            grace = Math.Min(deadline, purgatory.DeadlineAfter(TierGrace));
        while (true)
        {
            Waiter waiter = Watch(plan, origin, DelayedOperation.RemoteFetch);
            reads.Add(waiter);
            (bool isPending, long bytes) = ColdTargets.ProgressOf(plan);
            bool isReady = (!isPending && bytes > 0) || IsReady(plan, origin, Math.Max(1, minBytes) - bytes);
            long until = isReady ? grace : deadline;
            if ((isReady && !isPending) || purgatory.DeadlineAfter(TimeSpan.Zero) >= until)
            {
                // A partition without appends keeps a waiter until it has ended.
                waiter.TryEnd(false);
                return;
            }

            if (!await purgatory.WaitAsync(waiter, until, cancellation))
                return;
        }
    }

    // The session reports the changes of its idle partitions. Those that it has reported before are watched like the other due ones.
    private static Waiter Watch(FetchPlan plan, in FetchOrigin origin, DelayedOperation operation)
    {
        var waiter = new Waiter { Operation = operation };
        if (plan.Session is { } session)
        {
            session.Changes.Watchers.Add(waiter);
            session.TakeChanges();
        }

        foreach (FetchTarget target in plan.Targets)
        {
            if (target.Result.Source is { } partition)
                FetchReader.WatchersOf(partition, origin.Isolation).Add(waiter);
        }

        return waiter;
    }

    private static bool HasGrown(FetchPlan plan, in FetchOrigin origin)
    {
        plan.Session?.TakeChanges();
        foreach (FetchTarget target in plan.Targets)
        {
            if (
                target is { MaxBytes: > 0, Result: { Source: { } partition, IsThrottled: false, IsCold: false } }
                && FetchReader.ReadableEnd(partition, origin.Isolation) > Math.Max(target.FetchOffset, target.Result.CountedTo)
            )
                return true;
        }

        return false;
    }

    private static bool IsReady(FetchPlan plan, FetchOrigin origin, long minBytes)
    {
        long bytes = 0;
        foreach (FetchTarget target in plan.Targets)
        {
            if (target.Result.IsUrgent)
                return true;
            if (target.Result.Source is not { } partition)
                continue;
            if (
                partition.Check(ReplicaUse.Wait).IsRefused
                || partition.CheckLeader(target.CurrentLeaderEpoch, origin.LeaderOnly) != ErrorCode.None
            )
                return true;
            if (target.Result.IsThrottled || target.Result.IsCold)
                continue;
            long end = FetchReader.ReadableEnd(partition, origin.Isolation);
            if (end != target.Result.CountedTo)
            {
                target.Result.CountedTo = end;
                target.Result.Available = Math.Min(target.MaxBytes, partition.Reader.BytesBetween(target.FetchOffset, end));
            }

            bytes += target.Result.Available;
        }

        return bytes >= minBytes;
    }
}
