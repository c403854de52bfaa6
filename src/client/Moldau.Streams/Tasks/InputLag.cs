namespace Moldau.Streams.Tasks;

/// <summary>
/// Decides how long the other partitions of a task wait for one that is behind them and has no unread record. That is its allowed lag, unless it
/// has shown that it lags by more: a record was late although it was in order within the partition. From then on it is awaited until it is idle,
/// as behind a repartition topic. Waiting for every partition that way would delay each record of a join.
/// </summary>
internal sealed class InputLag
{
    private readonly TaskContext task;
    private readonly long allowedMs;

    // How old the records of the last delivery were; null unless the partition has shown a lag.
    private long? ageMs;
    private long deliveredAtMs;
    private long inOrderMs = -1;
    private bool isDelivering;

    public InputLag(TaskContext task, string topic)
    {
        (this.task, allowedMs, deliveredAtMs) = (task, task.Time.LagOf(topic), task.WallTimeMs);
        ageMs = task.Memory.Note(TaskMemory.ShortKey('a', topic), () => ageMs);
    }

    public bool IsAwaited => allowedMs > 0 || IsShown;

    /// <summary>Gets whether the partition has lost a record by its lag, and has not been idle since.</summary>
    public bool IsShown => ageMs is not null;

    private long IdleAtMs => deliveredAtMs + (task.IdlePartitionMs ?? InputActivity.LongIdleMs);

    /// <summary>Notes a record that is being processed.</summary>
    /// <param name="timeMs">Its time.</param>
    /// <param name="isInOrder">Whether no earlier record of the partition has a later time.</param>
    /// <param name="hasMore">Whether further records are buffered.</param>
    public void Deliver(long timeMs, bool isInOrder, bool hasMore)
    {
        (inOrderMs, deliveredAtMs) = (isInOrder ? timeMs : -1, task.WallTimeMs);
        if (ageMs is not { } before)
            return;
        (ageMs, isDelivering) = (Math.Max(isDelivering ? before : 0, deliveredAtMs - timeMs), hasMore);
    }

    public void NoteLate()
    {
        if (inOrderMs >= 0 && task.AwaitsLaggingInput)
            ageMs ??= deliveredAtMs - inOrderMs;
    }

    /// <summary>Returns the wall time up to which the partition must be read before a later record of another one is processed.</summary>
    /// <param name="timeMs">The time of that record.</param>
    /// <param name="writtenMs">When it had been written.</param>
    /// <param name="readUntilMs">The wall time up to which the partition is read.</param>
    public long DueMs(long timeMs, long writtenMs, long readUntilMs)
    {
        if (readUntilMs >= IdleAtMs)
            ageMs = null;
        long dueMs = writtenMs + allowedMs;
        return ageMs is null ? dueMs
            : ageMs > dueMs - timeMs + InputActivity.ShortIdleMs ? Math.Max(dueMs, IdleAtMs)
            : dueMs + (task.IdlePartitionMs ?? InputActivity.ShortIdleMs);
    }
}
