using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Waits until the partitions of a fetch have the minimum number of bytes (<c>fetch.min.bytes</c>). After a wake-up, it only computes the
/// size of partitions whose readable end has changed.
/// Reading all partitions after each append would be too expensive for a fetch with many partitions and a large minimum.
/// </summary>
internal sealed class FetchWait(Purgatory purgatory)
{
    /// <summary>
    /// Completes when there are enough bytes, when a partition has an error that the client should get at once (a new leader, a failed log
    /// directory), or at the deadline. The caller has read the plan once and dropped the records, and reads it again afterwards.
    /// </summary>
    /// <exception cref="OperationCanceledException">The connection was closed.</exception>
    public async ValueTask WaitAsync(FetchPlan plan, FetchOrigin origin, int minBytes, TimeSpan time, CancellationToken cancellation)
    {
        long deadline = purgatory.DeadlineAfter(time);
        bool isWaiting = true;
        while (isWaiting)
        {
            var waiter = new Waiter { Operation = DelayedOperation.Fetch };
            for (FetchTarget? target = plan.First; target is not null; target = target.Next)
            {
                IPartition? partition = target.Result.Source;
                (origin.Isolation == FetchIsolation.LogEnd ? partition?.FollowerWatchers : partition?.Watchers)?.Add(waiter);
            }

            // Checked after the waiter was added, because an earlier change did not wake it.
            if (IsReady(plan, origin, minBytes))
                return;
            isWaiting = await purgatory.WaitAsync(waiter, deadline, cancellation);
        }
    }

    private static bool IsReady(FetchPlan plan, FetchOrigin origin, int minBytes)
    {
        long bytes = 0;
        for (FetchTarget? target = plan.First; target is not null; target = target.Next)
        {
            if (target.Result.Source is not { } partition)
                continue;
            if (
                partition.IsGone
                || partition.CheckLeader(target.CurrentLeaderEpoch, origin.LeaderOnly) != ErrorCode.None
                || partition.IsOffline
            )
                return true;
            if (target.Result.IsThrottled)
                continue;
            long end = FetchReader.ReadableEnd(partition, origin.Isolation);
            if (end != target.Result.CountedTo)
            {
                target.Result.CountedTo = end;
                target.Result.Available = Math.Min(target.MaxBytes, partition.BytesBetween(target.FetchOffset, end));
            }

            bytes += target.Result.Available;
        }

        return bytes >= minBytes;
    }
}
