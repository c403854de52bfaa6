using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Tells how far a worker has come in its partitions, and what it has to commit. Thread-safe.</summary>
/// <param name="queue">The records.</param>
/// <param name="gate">The lock of the <see cref="WorkDispatcher"/>, which guards the queue.</param>
internal sealed class WorkOffsets(WorkQueue<ConsumedRecord> queue, Lock gate)
{
    /// <summary>Returns the offset of the first polled record of a partition that is not done; null if there is none.</summary>
    public long? FirstOpen(TopicPartition name)
    {
        lock (gate)
            return queue.TryGet(name, out WorkPartition<ConsumedRecord>? partition) ? partition.First?.Offset : null;
    }

    /// <summary>Returns the record that has held back the commits of its partition for longest, by failures or by its output; null for none.</summary>
    public (TopicPartition Partition, long Offset, long Since, bool AwaitsOutput)? LongestHeld()
    {
        lock (gate)
            return
                queue
                    .Partitions.Select(static partition => partition.First)
                    .Where(static first => first?.HeldSince is not null)
                    .MinBy(static first => first!.HeldSince)
                    is { } item
                ? (item.Partition.Name, item.Offset, item.HeldSince!.Value, item.AwaitsOutput)
                : null;
    }

    /// <summary>Returns the offsets that have changed since the last commit, of the assigned partitions or of removed ones.</summary>
    /// <param name="removed">The removed partitions; null for the assigned ones.</param>
    /// <param name="positionOf">Returns the offset of the next record that the consumer will return; null if it is unknown.</param>
    public List<CommittedOffset> Uncommitted(
        IReadOnlyCollection<WorkPartition<ConsumedRecord>>? removed,
        Func<TopicPartition, long?> positionOf
    )
    {
        List<CommittedOffset> offsets = [];
        lock (gate)
        {
            foreach (WorkPartition<ConsumedRecord> partition in removed ?? queue.Partitions)
            {
                if (positionOf(partition.Name) is { } position && partition.Uncommitted(position) is { } offset)
                    offsets.Add(offset);
            }
        }

        return offsets;
    }

    /// <summary>Notes that offsets were committed.</summary>
    public void Committed(IEnumerable<CommittedOffset> offsets)
    {
        lock (gate)
        {
            foreach (CommittedOffset offset in offsets)
            {
                if (queue.TryGet(offset.Partition, out WorkPartition<ConsumedRecord>? partition))
                    partition.Committed = offset.Offset;
            }
        }
    }
}
