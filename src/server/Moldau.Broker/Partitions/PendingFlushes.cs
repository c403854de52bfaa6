using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Waits until records that were appended before a request are committed. With <c>moldau.durability=fsync</c>, a write with acks=1 is
/// acknowledged before it is flushed and committed, but clients expect to find it at once, as in Kafka. The log ends of all partitions are
/// recorded first, so that one flush of each is enough.
/// </summary>
internal sealed class PendingFlushes
{
    private readonly List<(IPartition Partition, long End, LeaderEpoch Epoch)> pending = [];

    /// <summary>Adds the records that a partition has now.</summary>
    public void Add(IPartition partition)
    {
        LeaderEpoch epoch = partition.Leadership.Epoch;
        long end = partition.HighWatermarkAfterFlush;
        if (partition.HighWatermark < end)
            pending.Add((partition, end, epoch));
    }

    /// <summary>
    /// Waits until all added records are committed. Returns false if the deadline has passed. Logs that fail are ignored; the caller then
    /// gets an error from the partition.
    /// </summary>
    public async ValueTask<bool> WaitAsync(Purgatory purgatory, long deadline)
    {
        bool isInTime = true;
        foreach ((IPartition partition, long end, LeaderEpoch epoch) in pending)
            isInTime &=
                await partition.WaitForCommitAsync(end, epoch, purgatory, deadline, CancellationToken.None) != ErrorCode.RequestTimedOut;
        return isInTime;
    }
}
