using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Deletes records at the start of a partition, on this leader and then on the other replicas.</summary>
internal static class RecordDeletion
{
    /// <summary>Interval at which DeleteRecords checks whether the replicas that have not deleted the records are still alive.</summary>
    private static readonly TimeSpan LogStartPoll = TimeSpan.FromMilliseconds(500);

    private const long HighWatermark = -1;

    /// <summary>
    /// Advances the log start offset to <paramref name="before"/>, which may be at most the high watermark; -1 stands for it. The new
    /// offset is durable after <see cref="PartitionLog.PersistLogStart"/>.
    /// </summary>
    public static ErrorCode DeleteRecords(this HostedPartition partition, long before)
    {
        if (partition.CheckLeader(-1) is not ErrorCode.None and var error)
            return error;
        if (partition.Log.Config is { Compact: true, Delete: false })
            return ErrorCode.PolicyViolation;
        if (before == HighWatermark)
            before = partition.HighWatermark;
        return before < 0 ? ErrorCode.OffsetOutOfRange : partition.Log.DeleteRecords((Offset)before);
    }

    /// <summary>
    /// Waits until no live replica has records below an offset, so that the deletion lasts if another one becomes the leader. Returns NONE,
    /// REQUEST_TIMED_OUT, or NOT_LEADER_OR_FOLLOWER if the leader epoch has changed.
    /// </summary>
    public static async Task<ErrorCode> WaitForLogStartAsync(this HostedPartition partition, long start, Purgatory purgatory, long deadline)
    {
        if (partition.LowestLogStart >= start)
            return ErrorCode.None;
        LeaderEpoch epoch = partition.Leadership.Epoch;
        while (true)
        {
            var waiter = new Waiter { Operation = DelayedOperation.DeleteRecords };
            partition.Watchers.Add(waiter);
            if (partition.LowestLogStart >= start)
                return ErrorCode.None;
            if (partition.IsGone || partition.CheckLeader(epoch) != ErrorCode.None)
                return ErrorCode.NotLeaderOrFollower;
            if (purgatory.DeadlineAfter(TimeSpan.Zero) >= deadline)
                return ErrorCode.RequestTimedOut;
            // Nobody wakes the request when a replica that has not deleted the records is fenced.
            await purgatory.WaitAsync(waiter, Math.Min(deadline, purgatory.DeadlineAfter(LogStartPoll)), CancellationToken.None);
        }
    }
}
