namespace Moldau.Connect.Scheduling;

/// <summary>Represents a schedule whose record is in memory.</summary>
/// <param name="Turn">Its turn.</param>
/// <param name="Packed">Its record, by <see cref="ScheduleRecord.Pack"/>; null if the topic no longer has it.</param>
/// <param name="Bytes">An estimate of its memory.</param>
internal sealed record HeldSchedule(ScheduleTurn Turn, byte[]? Packed, int Bytes)
{
    public static HeldSchedule Of(ScheduleTurn turn, in ScheduleRecord record) => new(turn, record.Pack(), record.Bytes);

    public static HeldSchedule Missing(ScheduleTurn turn) => new(turn, null, ScheduleRecord.Overhead);
}

/// <summary>
/// Orders the pending schedules of a partition by their turns. Only the next ones are held with their records; the others stay in their
/// topic, and are loaded shortly before they are due. Schedules that are no longer pending are skipped. Not thread-safe.
/// </summary>
/// <remarks>Schedules beyond a horizon of one to two minutes are not ordered, and take no memory here. They are looked up when it moves.</remarks>
/// <param name="pending">The pending schedules.</param>
/// <param name="budget">The memory for records. One record is held whatever its size.</param>
internal sealed class ScheduleQueue(PendingSchedules pending, long budget)
{
    /// <summary>How long before its time a record may be held. Loads begin at half of that.</summary>
    private const int AheadMs = 60_000;

    /// <summary>The number of replaced schedules that are not worth removing.</summary>
    private const int Slack = 1024;

    private readonly SortedSet<HeldSchedule> held = new(Comparer<HeldSchedule>.Create(static (a, b) => a.Turn.CompareTo(b.Turn)));

    // With the sizes of their records.
    private PriorityQueue<int, ScheduleTurn> stored = new();
    private ScheduleTurn? firstLoading;
    private long heldBytes;
    private long horizonMs;

    // The time of the first schedule beyond the horizon, which may have been replaced since.
    private long firstDistantMs = long.MaxValue;

    /// <summary>Gets the time of the next schedule; <see cref="long.MaxValue"/> if there is none.</summary>
    public long NextAtMs =>
        Math.Min(
            FirstHeld()?.Turn.AtMs ?? firstDistantMs,
            Math.Min(FirstStored()?.AtMs ?? long.MaxValue, firstLoading?.AtMs ?? long.MaxValue)
        );

    /// <summary>Adds a schedule, and holds its record if it is among the next ones.</summary>
    public void Add(ScheduleTurn turn, in ScheduleRecord record, long nowMs)
    {
        if (turn.AtMs <= Math.Min(nowMs + AheadMs, horizonMs) && IsBeforeStored(turn))
            Hold(HeldSchedule.Of(turn, record));
        else
            Store(turn, record.Bytes);
    }

    /// <summary>Adds a schedule without holding its record.</summary>
    public void Store(ScheduleTurn turn, int bytes)
    {
        if (turn.AtMs > horizonMs)
        {
            firstDistantMs = Math.Min(firstDistantMs, turn.AtMs);
            return;
        }

        stored.Enqueue(bytes, turn);
        if (stored.Count > 2 * pending.Count + Slack)
            stored = new(stored.UnorderedItems.Where(each => pending.Contains(each.Priority.Offset)));
    }

    /// <summary>Removes and returns the next schedule if it is due by a time and is held; otherwise null.</summary>
    public HeldSchedule? Take(long untilMs)
    {
        if (
            FirstHeld() is not { } next
            || next.Turn.AtMs > untilMs
            || !IsBeforeStored(next.Turn)
            || firstLoading?.IsAfter(next.Turn) == false
        )
            return null;
        Drop(next);
        return next;
    }

    /// <summary>Returns the schedules whose records have to be read now, by offset; none if that can wait.</summary>
    public ScheduleTurn[] BeginLoad(long nowMs)
    {
        if (horizonMs < nowMs + AheadMs)
            MoveHorizon(nowMs + 2 * AheadMs);
        if (FirstStored() is not { } first || first.AtMs > nowMs + AheadMs / 2)
            return [];
        bool isNext = FirstHeld()?.Turn.IsAfter(first) != false;
        // Each load may have to read most of the partition, so few large ones are better than many small ones.
        if (!isNext && heldBytes > budget / 2)
            return [];
        List<ScheduleTurn> turns = [];
        long room = Math.Max(budget - heldBytes, budget / 2);
        while (FirstStored() is { } turn && turn.AtMs <= nowMs + AheadMs && (stored.Peek() <= room || (isNext && turns.Count == 0)))
        {
            room -= stored.Dequeue();
            turns.Add(turn);
        }

        firstLoading = turns.Count > 0 ? first : null;
        return [.. turns.OrderBy(static turn => turn.Offset)];
    }

    /// <summary>Takes the records of <see cref="BeginLoad"/>.</summary>
    public void EndLoad(IEnumerable<HeldSchedule> loaded)
    {
        firstLoading = null;
        foreach (HeldSchedule schedule in loaded)
        {
            if (IsBeforeStored(schedule.Turn))
                Hold(schedule);
            else
                Store(schedule.Turn, schedule.Bytes);
        }
    }

    private void MoveHorizon(long toMs)
    {
        long fromMs = horizonMs;
        horizonMs = toMs;
        if (firstDistantMs > toMs)
            return;
        firstDistantMs = long.MaxValue;
        foreach ((ScheduleTurn turn, int bytes) in pending.DueAfter(fromMs))
            Store(turn, bytes);
    }

    private bool IsBeforeStored(ScheduleTurn turn) => FirstStored()?.IsAfter(turn) != false;

    private void Hold(HeldSchedule schedule)
    {
        held.Add(schedule);
        heldBytes += schedule.Bytes;
        while (heldBytes > budget && held.Count > 1)
        {
            HeldSchedule last = held.Max!;
            Drop(last);
            Store(last.Turn, last.Bytes);
        }
    }

    private void Drop(HeldSchedule schedule)
    {
        held.Remove(schedule);
        heldBytes -= schedule.Bytes;
    }

    private HeldSchedule? FirstHeld()
    {
        while (held.Min is { } first && !pending.Contains(first.Turn.Offset))
            Drop(first);
        return held.Min;
    }

    private ScheduleTurn? FirstStored()
    {
        while (stored.TryPeek(out _, out ScheduleTurn first))
        {
            if (pending.Contains(first.Offset))
                return first;
            stored.Dequeue();
        }

        return null;
    }
}
