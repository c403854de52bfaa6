using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Bounds the records that wait for handlers: decides which partitions the consumer pauses and resumes. Used under the lock of the
/// <see cref="WorkDispatcher"/>.
/// </summary>
internal sealed class WorkRoom(WorkerSettings settings, WorkQueue<ConsumedRecord> queue)
{
    /// <summary>Returns the partitions to pause and to resume. A worker that stops pauses all.</summary>
    public (List<TopicPartition> Pause, List<TopicPartition> Resume) Update(bool isStopping)
    {
        List<TopicPartition> full = [],
            free = [];
        foreach (WorkPartition<ConsumedRecord> partition in queue.Partitions)
        {
            bool isFull = isStopping || IsFull(partition);
            if (isFull != partition.IsPaused)
                (isFull ? full : free).Add(partition.Name);
            partition.IsPaused = isFull;
            partition.IsContinuing = false;
        }

        return (full, free);
    }

    /// <summary>Returns whether a paused partition has room again. Only once, so that the loop that polls is woken once.</summary>
    public bool IsNew(WorkPartition<ConsumedRecord> partition)
    {
        if (!partition.IsPaused || partition.IsContinuing || IsFull(partition))
            return false;
        return partition.IsContinuing = true;
    }

    // A partition continues when half of its records are done, so that it does not pause and continue with each of them.
    private bool IsFull(WorkPartition<ConsumedRecord> partition)
    {
        int part = partition.IsPaused ? 2 : 1;
        return partition.OpenCount > settings.OpenMax / part
            || partition.OpenBytes > settings.OpenBytesMax / Math.Max(1, queue.Partitions.Count) / part;
    }
}
