namespace Moldau.Streams.Tasks;

/// <summary>
/// Chooses the next record of a task: the earliest one, once no other partition can have an earlier one. That holds for a partition which was read
/// up to the high watermark that it had when the record was written, or its lag after that (<see cref="InputLag"/>).
/// </summary>
/// <param name="task">The task.</param>
/// <param name="sources">Its partitions, those of tables first.</param>
/// <param name="isByTime">Whether results depend on the order of the records of different partitions.</param>
internal sealed class InputMerge(TaskContext task, SourceQueue[] sources, bool isByTime)
{
    // The default timeout of transactions.
    private const long UsualWaitMaxMs = 60_000;

    private Wait? awaited;

    /// <inheritdoc cref="Contract.IStreamTask.AwaitsEnds"/>
    public bool AwaitsEnds { get; set; }

    /// <summary>Gets what the next record waits for; null if none waits.</summary>
    public string? Cause =>
        awaited is not { } wait ? null
        : !wait.IsForLag ? $"an open transaction in {wait.Source.Partition}"
        : wait.Source.Lag.IsShown ? $"the time of {wait.Source.Partition}"
        : $"the allowed lag of {wait.Source.Partition}";

    public string? Problem =>
        awaited is { } wait && (!wait.IsForLag || wait.Source.Lag.IsShown) && task.WallTimeMs - wait.SinceMs > UsualWaitMaxMs
            ? $"task {task.Id} has waited for {Cause} for more than {UsualWaitMaxMs / 1000} s, because it may have earlier records"
            : null;

    /// <summary>Returns the partition with the earliest record; null if an earlier one may still come.</summary>
    public SourceQueue? Choose()
    {
        SourceQueue? earliest = null;
        long earliestMs = 0;
        foreach (SourceQueue source in sources)
        {
            if (source.Count == 0 && source.IsAtEnd)
                continue;
            if (source.Count == 0 || source.PeekTime() is not { } timeMs)
                return null;
            if (earliest is null || timeMs < earliestMs)
                (earliest, earliestMs) = (source, timeMs);
        }

        return earliest is not null && isByTime && !AreOthersEmpty(earliest, earliestMs) ? null : earliest;
    }

    // What the consumer knows of the ends may be older than the record, and leaves out open transactions.
    private bool AreOthersEmpty(SourceQueue chosen, long timeMs)
    {
        foreach (SourceQueue other in sources)
        {
            if (other.Count > 0 || other.IsInternal)
                continue;
            AwaitsEnds = chosen.Position > chosen.Confirmed.Known && chosen.HeadOffset >= chosen.Confirmed.Known;
            if (AwaitsEnds)
                return false;
            if (other.Position < other.Confirmed.End)
                return Await(other, isForLag: false);
            if (
                other.Lag.IsAwaited
                && other.TimeMs < timeMs
                && other.Lag.DueMs(timeMs, chosen.WrittenByMs(), other.Confirmed.AsOfMs) is var dueMs
                && other.Confirmed.AsOfMs < dueMs
            )
            {
                AwaitsEnds = dueMs <= task.WallTimeMs;
                return Await(other, isForLag: true);
            }
        }

        AwaitsEnds = false;
        awaited = null;
        return true;
    }

    private bool Await(SourceQueue source, bool isForLag)
    {
        if (awaited is not { } wait || wait.Source != source || wait.IsForLag != isForLag)
            awaited = new Wait(source, isForLag, task.WallTimeMs);
        return false;
    }

    private sealed record Wait(SourceQueue Source, bool IsForLag, long SinceMs);
}
