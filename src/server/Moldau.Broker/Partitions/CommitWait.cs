using System.Runtime.CompilerServices;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Partitions;

/// <summary>Waits until records are committed.</summary>
internal static class CommitWait
{
    /// <summary>How often a write checks whether the hand-over for which it waits was called off. That wakes nobody.</summary>
    private static readonly TimeSpan HandOverCheck = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits for a result of <see cref="PartitionSuccession.AcknowledgeEarly"/>. Returns REQUEST_TIMED_OUT at the deadline.</summary>
    public static async ValueTask<ErrorCode> WaitForFollowersAsync(
        this IPartition partition,
        long offset,
        LeaderEpoch epoch,
        Purgatory purgatory,
        long deadline
    )
    {
        while (true)
        {
            var waiter = new Waiter { Operation = DelayedOperation.Produce };
            partition.Watchers.Add(waiter);
            if (partition.Succession.AcknowledgeEarly(offset, epoch) is { } result)
                return result;
            long next = Math.Min(deadline, purgatory.DeadlineAfter(HandOverCheck));
            if (!await purgatory.WaitAsync(waiter, next, CancellationToken.None) && next == deadline)
                return ErrorCode.RequestTimedOut;
        }
    }

    /// <summary>
    /// Waits until all records that this node has appended below an offset are committed. Returns NONE, REQUEST_TIMED_OUT at the deadline,
    /// NOT_LEADER_OR_FOLLOWER if the leader epoch has changed since the append, or KAFKA_STORAGE_ERROR if the log directory has failed.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="offset">The offset after the last record.</param>
    /// <param name="epoch">The leader epoch of the append. In a later epoch, other records may have the same offsets.</param>
    /// <param name="purgatory">Ends the wait at the deadline.</param>
    /// <param name="deadline">The timestamp of the deadline.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <param name="needsReplicas">Whether the wait ends with NOT_ENOUGH_REPLICAS_AFTER_APPEND while too few replicas are in sync.</param>
    /// <param name="mustLead">Whether the wait ends with NOT_LEADER_OR_FOLLOWER while the leadership is doubtful.</param>
    [AsyncMethodBuilder(typeof(LoopTaskBuilder<>))]
    public static async ValueTask<ErrorCode> WaitForCommitAsync(
        this IPartition partition,
        long offset,
        LeaderEpoch epoch,
        Purgatory purgatory,
        long deadline,
        CancellationToken cancellation,
        bool needsReplicas = false,
        bool mustLead = false
    )
    {
        while (true)
        {
            Waiter? waiter = null;
            if (partition.HighWatermark < offset)
            {
                waiter = Waiter.Rent(DelayedOperation.Produce);
                partition.Watchers.Add(waiter);
            }

            // Checked after the waiter was added, because an earlier change did not wake it.
            if (partition.Writer.CommitOf(offset, epoch) is { } result)
                return result;
            if (needsReplicas && !partition.Replicas.HasEnoughAfterAppend)
                return ErrorCode.NotEnoughReplicasAfterAppend;
            if (mustLead && partition.Check(ReplicaUse.Lead) is { IsRefused: true } verdict)
                return verdict.Error;
            if (waiter is not null && !await purgatory.WaitAsync(waiter, deadline, cancellation))
                return partition.Writer.CommitOf(offset, epoch) ?? ErrorCode.RequestTimedOut;
            waiter?.Recycle();
        }
    }
}
