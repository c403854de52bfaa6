using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Replication;

namespace Moldau.Broker.Partitions;

/// <summary>Waits until the other replicas of a partition have deleted the records that this leader has deleted.</summary>
internal static class RecordDeletion
{
    /// <summary>Interval at which DeleteRecords checks whether the replicas that have not deleted the records are still alive.</summary>
    private static readonly TimeSpan LogStartPoll = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Waits until no live replica has records below an offset, so that the deletion lasts if another one becomes the leader. Returns NONE,
    /// REQUEST_TIMED_OUT, or NOT_LEADER_OR_FOLLOWER if the leader epoch has changed.
    /// </summary>
    public static async Task<ErrorCode> WaitForLogStartAsync(this IPartition partition, long start, Purgatory purgatory, long deadline)
    {
        LeaderEpoch epoch = partition.Leadership.Epoch;
        if (OutcomeOf(partition, start, epoch) is { } atOnce)
            return atOnce;
        while (true)
        {
            var waiter = new Waiter { Operation = DelayedOperation.DeleteRecords };
            partition.Watchers.Add(waiter);
            if (OutcomeOf(partition, start, epoch) is { } outcome)
                return outcome;
            if (purgatory.DeadlineAfter(TimeSpan.Zero) >= deadline)
                return ErrorCode.RequestTimedOut;
            // Nobody wakes the request when a replica that has not deleted the records is fenced.
            await purgatory.WaitAsync(waiter, Math.Min(deadline, purgatory.DeadlineAfter(LogStartPoll)), CancellationToken.None);
        }
    }

    // The leadership is checked last: a replica that no longer leads has forgotten the others, and reports its own start as the lowest.
    private static ErrorCode? OutcomeOf(IPartition partition, long start, LeaderEpoch epoch)
    {
        bool isReached = partition.Replicas.LowestLogStart >= start;
        if (partition.Check(ReplicaUse.Finish).IsRefused || partition.CheckLeader(epoch) != ErrorCode.None)
            return ErrorCode.NotLeaderOrFollower;
        return isReached ? ErrorCode.None : null;
    }
}
