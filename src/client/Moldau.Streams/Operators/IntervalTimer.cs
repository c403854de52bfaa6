using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Keeps one timer without a key among those of a processor, at the next multiple of an interval. So it is committed, ordered and awaited like the
/// others. As in Kafka Streams, it fires once if time jumps over several intervals.
/// </summary>
internal sealed class IntervalTimer
{
    private readonly TimerQueue queue;
    private readonly TimerKind kind;
    private readonly long intervalMs;
    private long? dueMs;

    public IntervalTimer(Node node, TimerQueue queue, TimerKind kind, long intervalMs)
    {
        (this.queue, this.kind, this.intervalMs) = (queue, kind, intervalMs);
        dueMs = node.Task.Memory.Note(TaskMemory.ShortKey('q', $"{node.Name} {kind}"), () => dueMs);
        if (kind == TimerKind.WallTime)
            SetAfter(node.Task.WallTimeMs, nowMs: 0);
    }

    /// <summary>Gets the key of the timer, which is neither UTF-8 nor as long as a number.</summary>
    public static ReadOnlySpan<byte> Key => [0xff, 0xff, (byte)'e', (byte)'v', (byte)'e', (byte)'r', (byte)'y', 0xff, 0xff];

    /// <summary>Notes the event time. A timer of event time begins with the first record.</summary>
    public void Observe(long timeMs)
    {
        if (kind == TimerKind.EventTime)
            SetAfter(timeMs, timeMs);
    }

    /// <summary>Sets the timer again after it was taken. Returns false for a timer of another kind, which an earlier version has left.</summary>
    public bool TryRepeat(TimerKind taken, long untilMs, long nowMs)
    {
        if (taken != kind)
            return false;
        dueMs = null;
        SetAfter(untilMs, nowMs);
        return true;
    }

    // An earlier version may have set it for a longer interval.
    private void SetAfter(long timeMs, long nowMs)
    {
        long nextMs = ((timeMs / intervalMs) + 1) * intervalMs;
        if (dueMs <= nextMs)
            return;
        if (dueMs is { } later)
            queue.Cancel(Key, later, nowMs);
        queue.Set(Key, nextMs, nowMs);
        dueMs = nextMs;
    }
}
