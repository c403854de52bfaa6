namespace Moldau.Streams.Tasks;

/// <summary>Describes an input partition at one moment.</summary>
/// <param name="Offset">Its committed offset.</param>
/// <param name="TimeMs">The highest time of its committed records; -1 if it has none.</param>
/// <param name="End">Its high watermark, looked up after the offsets.</param>
/// <param name="LatestMs">The highest committed time of all partitions, less the allowed lag of this one.</param>
internal readonly record struct InputState(long Offset, long TimeMs, long End, long LatestMs);

/// <summary>
/// Decides when an input partition is idle: it is read up to its end, and has had no record for the idle timeout. A partition without new records
/// may also have a producer that is behind the others, so it gets a longer timeout if its records have lagged.
/// </summary>
/// <param name="idleMs">The idle timeout of the application; null for the defaults.</param>
/// <param name="graceMs">The disorder that the operators accept.</param>
/// <param name="hadLag">Whether an input partition was lagging at the last commit.</param>
internal sealed class InputActivity(long? idleMs, long graceMs, bool hadLag)
{
    public const long ShortIdleMs = 10_000;

    /// <summary>The default idle time of a partition whose records would probably be lost if it were taken for idle by mistake.</summary>
    public const long LongIdleMs = 600_000;

    private const long ReportedQuietMs = 30_000;

    private InputState? last;

    // The records from its end on were written after those of other partitions had reached its latest time.
    private InputState mark;
    private long movedAtMs;

    /// <summary>Gets whether the last records were further behind those of the other partitions than the grace period allows.</summary>
    public bool IsLagging { get; private set; }

    /// <summary>Gets whether the partition has had no record for a while, and is not idle yet.</summary>
    public bool IsAwaited { get; private set; }

    /// <summary>Takes the latest state, and returns whether the partition is idle, so that it follows the time of the others.</summary>
    public bool Review(InputState state, long nowMs)
    {
        if (state.Offset != last?.Offset)
            movedAtMs = nowMs;
        if (last is null)
            IsLagging = hadLag && IsBehind(state.TimeMs, state.LatestMs);
        else if (state.Offset > mark.End && state.TimeMs != mark.TimeMs)
            IsLagging = IsBehind(state.TimeMs, mark.LatestMs);
        if (last is null || state.Offset > mark.End || state.End == mark.End)
            mark = state;
        (last, long quietMs) = (state, nowMs - movedAtMs);
        bool isIdle = state.Offset >= state.End && quietMs >= (idleMs ?? (IsLagging ? LongIdleMs : ShortIdleMs));
        (IsLagging, IsAwaited) = (IsLagging && !isIdle, quietMs >= ReportedQuietMs && !isIdle);
        return isIdle;
    }

    private bool IsBehind(long timeMs, long latestMs) => timeMs >= 0 && timeMs < latestMs - graceMs - ShortIdleMs;
}
