namespace Moldau.Streams.Tasks;

/// <summary>Work that is due at a wall time.</summary>
internal interface IAlarm
{
    long WakeMs { get; }

    void Ring();
}

/// <summary>An operator that waits for event time.</summary>
internal interface IWaitsForTime
{
    /// <summary>Does what is due by the operator's clock.</summary>
    /// <returns>The time of the clock at which more is due; null if nothing waits.</returns>
    long? CatchUp();
}

/// <summary>
/// Lets the clock of an operator run on with the wall time when it has got no record for a while, and the task has read everything. The
/// clock moves only when something is due, so that an idle application commits nothing, and only up to a time that the brokers have confirmed.
/// </summary>
internal sealed class IdleAlarm(TaskContext task, EventClock clock, long idleMs, long lagMs, IWaitsForTime waiting) : IAlarm
{
    private long? quietSinceMs;
    private long baseMs;
    private long wakeMs;

    public long WakeMs => AwaitsConfirmation ? long.MaxValue : DueMs;

    public bool AwaitsConfirmation =>
        quietSinceMs is not null && DueMs is var dueMs && dueMs <= task.WallTimeMs && dueMs > task.ReadUntilMs;

    private long DueMs =>
        clock.SeenMs < 0 || !task.IsCaughtUp ? long.MaxValue
        : quietSinceMs is null ? task.WallTimeMs
        : Math.Max(wakeMs, task.ReconnectedMs + idleMs);

    /// <summary>Adds an alarm to a task, if the operator has an idle time.</summary>
    public static IdleAlarm? Add(Node node, EventClock clock, long? idleMs, IWaitsForTime waiting)
    {
        if (idleMs is null)
            return null;
        var alarm = new IdleAlarm(node.Task, clock, idleMs.Value, node.Task.Time.LagBefore(node.Step), waiting);
        node.Task.Alarms.Add(alarm);
        return alarm;
    }

    /// <summary>Notes that the operator has got a record.</summary>
    public void Reset() => quietSinceMs = null;

    public void Ring()
    {
        if (quietSinceMs is not { } since)
        {
            (quietSinceMs, baseMs, wakeMs) = (task.WallTimeMs, clock.SeenMs - lagMs, task.WallTimeMs + idleMs);
            return;
        }

        long nowMs = baseMs + task.ReadUntilMs - since;
        long? dueMs = waiting.CatchUp();
        if (dueMs <= nowMs)
        {
            clock.Force(nowMs);
            task.NeedsCommit = true;
            dueMs = waiting.CatchUp();
        }

        wakeMs = dueMs is { } due ? since + due - baseMs : long.MaxValue;
    }

    /// <summary>Notes that something new waits, although no record has come.</summary>
    public void Review()
    {
        if (quietSinceMs is { } since)
            wakeMs = since + idleMs;
    }
}
