namespace Moldau.Streams.Tasks;

/// <summary>Describes an input partition at one moment.</summary>
/// <param name="Offset">Its committed offset.</param>
/// <param name="TimeMs">The highest time of its committed records; -1 if it has none.</param>
/// <param name="End">Its end, looked up after the offsets.</param>
/// <param name="LatestMs">The highest committed time of all partitions.</param>
internal readonly record struct InputState(long Offset, long TimeMs, long End, long LatestMs);

/// <summary>
/// Decides when an input partition is idle, and no longer holds back a watermark. A partition without new records may also have a producer that
/// is behind the others, so it gets an idle time, and a longer one if its records have lagged.
/// </summary>
/// <param name="idleMs">The idle time of the application; null for the defaults.</param>
/// <param name="graceMs">The disorder that the operators accept.</param>
/// <param name="hadLag">Whether an input partition was lagging at the last commit.</param>
internal sealed class InputActivity(long? idleMs, long graceMs, bool hadLag)
{
    /// <summary>The default idle time of a partition whose records would probably be lost if it were taken for idle by mistake.</summary>
    public const long LongIdleMs = 600_000;

    private const long ShortIdleMs = 10_000;

    private InputState? last;

    // The records from its end on were written after those of other partitions had reached its latest time.
    private InputState mark;
    private long movedAtMs;
    private long promisedMs = -1;

    /// <summary>Gets whether the last records were further behind those of the other partitions than the grace period allows.</summary>
    public bool IsLagging { get; private set; }

    /// <summary>Gets for how long the time of the partition has stood still.</summary>
    public long QuietMs { get; private set; }

    /// <summary>Takes the latest state, and returns whether the partition is idle, so that it follows the time of the others.</summary>
    public bool Review(InputState state, long nowMs)
    {
        bool isStalled = state.Offset < state.End && state.Offset == (last ?? state).Offset;
        if (state.TimeMs != last?.TimeMs)
            movedAtMs = nowMs;
        if (last is null)
            IsLagging = hadLag && IsBehind(state.TimeMs, state.LatestMs);
        else if (state.Offset > mark.End && state.TimeMs != mark.TimeMs)
            IsLagging = IsBehind(state.TimeMs, mark.LatestMs);
        if (last is null || state.Offset > mark.End || state.End == mark.End)
            mark = state;
        (last, QuietMs) = (state, nowMs - movedAtMs);

        // As in Flink, a partition that returns from idleness holds nothing back until it has caught up with the watermark.
        bool isLate = promisedMs >= 0 && state.TimeMs < promisedMs - graceMs;
        if (isStalled || !(isLate || QuietMs >= (idleMs ?? (IsLagging ? LongIdleMs : ShortIdleMs))))
            return false;
        (promisedMs, IsLagging) = (state.LatestMs, false);
        return true;
    }

    private bool IsBehind(long timeMs, long latestMs) => timeMs >= 0 && timeMs < latestMs - graceMs - ShortIdleMs;
}
