using Moldau.Protocol;

namespace Moldau.Connect.Scheduling;

/// <summary>Decides which schedules of a partition are delivered, and when. Has no I/O and no clock. Not thread-safe.</summary>
/// <remarks>
/// A schedule is delivered only when the partition has been read up to an end that was looked up after its time. So a replacement or
/// cancellation that was acknowledged before that time always takes effect, however far behind the task is.
/// </remarks>
internal sealed class SchedulePartition
{
    private readonly ScheduleProgress progress;
    private readonly ScheduleOutput output;
    private readonly PendingSchedules pending = new();
    private (long AtMs, long Offset) end = (-1, 0);
    private (long Start, long Read, ScheduleTurn Delivered) saved;

    /// <summary>Initializes a partition whose records are read from the start of its progress.</summary>
    /// <param name="name">The partition.</param>
    /// <param name="progress">What has been delivered.</param>
    /// <param name="output">Takes the records.</param>
    /// <param name="budget">The memory for the records of the next schedules.</param>
    public SchedulePartition(TopicPartition name, ScheduleProgress progress, ScheduleOutput output, long budget)
    {
        this.progress = progress;
        this.output = output;
        Name = name;
        SourcePartition = ScheduleOutput.SourcePartitionOf(name);
        Queue = new ScheduleQueue(pending, budget);
        Position = progress.Start;
        saved = (progress.Start, progress.Read, progress.Delivered);
    }

    public TopicPartition Name { get; }

    public IReadOnlyDictionary<string, object?> SourcePartition { get; }

    public ScheduleQueue Queue { get; }

    /// <summary>Gets the offset of the next record to read.</summary>
    public long Position { get; private set; }

    /// <summary>Gets whether records that an earlier instance has read are still being read again.</summary>
    public bool IsResuming => Position < progress.Read;

    public int Pending => pending.Count;

    /// <summary>Returns the number of pending schedules that will probably not be delivered.</summary>
    public int CountEndangered() => pending.CountEndangered(output.Rules.Source.RetentionMs);

    /// <summary>Returns whether a schedule is due, for which the end of the partition has to be looked up.</summary>
    public bool NeedsEnd(long nowMs) =>
        Queue.NextAtMs is var nextMs && nextMs <= nowMs && (nextMs > end.AtMs || end.AtMs > nowMs) && Position >= end.Offset;

    /// <summary>Takes the end of the partition, which was looked up after a time.</summary>
    public void EndFound(long atMs, long offset) => end = (atMs, offset);

    /// <summary>Takes the next record of the partition.</summary>
    public void Read(in ScheduleRecord record, long nowMs)
    {
        var schedule = new ScheduleHeaders(record);
        // Also a malformed record replaces its predecessor, as compaction would.
        bool hasReplaced = schedule.Id is { } id && pending.Remove(id);
        if (record.Offset < progress.Read)
            ReadAgain(record, schedule);
        else if (schedule.Flaw is { } flaw)
            output.Refuse(this, record, flaw);
        else if (!schedule.IsCancellation)
            ReadNew(record, schedule, nowMs);
        else if (!hasReplaced)
            output.NothingToCancel(this, record.Offset);
        MoveTo(record.Offset + 1);
    }

    /// <summary>Notes that there are no further records before an offset.</summary>
    public void MoveTo(long offset)
    {
        Position = Math.Max(Position, offset);
        progress.Read = Math.Max(progress.Read, offset);
    }

    /// <summary>Reports the records before the start of the log that were pending, or have not been read.</summary>
    public void SkipDeleted(long logStart)
    {
        if (logStart <= Position)
            return;
        string lost = progress.Start < progress.Read ? "At least the first of them was pending" : "They had not been read";
        output.Report(this, Position, $"offsets {Position} to {logStart - 1} were deleted. {lost}");
        MoveTo(logStart);
    }

    /// <summary>Delivers the schedules that are due, until the output is full.</summary>
    public void Deliver(long nowMs)
    {
        while (Position >= end.Offset && !output.IsFull && Queue.Take(Math.Min(nowMs, end.AtMs)) is { } next)
        {
            pending.Remove(next.Turn.Offset);
            progress.Delivered = next.Turn;
            if (next.Packed is null)
            {
                output.Report(this, next.Turn.Offset, "it was deleted before it was due");
                continue;
            }

            var record = ScheduleRecord.Unpack(next.Packed);
            var schedule = new ScheduleHeaders(record);
            if (schedule.Id is { } id)
                pending.Remove(id);
            output.Deliver(this, record, schedule);
        }
    }

    /// <summary>Adds the offset to the output if it has changed.</summary>
    public void Commit()
    {
        progress.Start = pending.FirstOffset ?? Position;
        if (saved == (progress.Start, progress.Read, progress.Delivered))
            return;
        saved = (progress.Start, progress.Read, progress.Delivered);
        output.Commit(this, progress.ToOffset());
    }

    // An earlier instance has read the record, and has reported what was wrong with it.
    private void ReadAgain(in ScheduleRecord record, in ScheduleHeaders schedule)
    {
        var turn = new ScheduleTurn(schedule.AtMs, record.Offset);
        if (schedule.Flaw is not null || schedule.IsCancellation || progress.IsDone(turn))
            return;
        Add(record, schedule);
        Queue.Store(turn, record.Bytes);
    }

    private void ReadNew(in ScheduleRecord record, in ScheduleHeaders schedule, long nowMs)
    {
        var turn = new ScheduleTurn(schedule.AtMs, record.Offset);
        bool hasTurnPassed = !turn.IsAfter(progress.Delivered);
        if (hasTurnPassed && turn.AtMs <= nowMs)
        {
            output.Deliver(this, record, schedule);
            return;
        }

        if (hasTurnPassed)
            progress.Rewind();
        if ((Add(record, schedule) ?? output.Rules.FindExpiry(WaitMsOf(record, schedule))) is { } danger)
            output.Warn(this, record.Offset, danger);
        Queue.Add(turn, record, nowMs);
    }

    // Returns what endangers the schedule, apart from retention.
    private string? Add(in ScheduleRecord record, in ScheduleHeaders schedule)
    {
        string? danger = output.Rules.FindObstacle(schedule, record) ?? output.Rules.FindKeyProblem(schedule, record);
        var turn = new ScheduleTurn(schedule.AtMs, record.Offset);
        pending.Add(turn, record.Bytes, schedule.Id, WaitMsOf(record, schedule), isBlocked: danger is not null);
        return danger;
    }

    private static long WaitMsOf(in ScheduleRecord record, in ScheduleHeaders schedule) =>
        record.TimestampMs < 0 ? 0 : schedule.AtMs - record.TimestampMs;
}
