namespace Moldau.Storage.Scheduling;

/// <summary>
/// Decides from how many waiting bytes a log is flushed in place. The journal writes each byte twice, so while producers wait for it, a
/// smaller threshold gets a trial. That goes on while it carries more than the journal did, until its turn ends. Pure; one thread observes.
/// </summary>
/// <remarks>
/// A write waits for its slowest replica, so a trial gains nothing while the other replicas use their journals. A pause therefore ends at a
/// multiple of its length by the time of day, when those of the other nodes end too.
/// </remarks>
internal sealed class InPlaceThreshold
{
    /// <summary>The threshold outside a trial. Batches with a limit of <see cref="Limits.OperationBytes"/> stay somewhat below it.</summary>
    public const int UsualBytes = 208 * 1024;

    // Below a full batch of Kafka's producers, and above what each of thousands of logs gathers between two frames.
    private const int TrialBytes = 12 * 1024;

    // Frames gather so much only if their own bytes keep the volume busy.
    private const int LargeFrameBytes = 384 * 1024;

    // A gain below the first may be noise. One above the second is more than a single write can explain: the journal's rate is outdated.
    private const double GainMin = 1.05,
        GainMax = 2.2;

    private static readonly TimeSpan JournalWindow = TimeSpan.FromSeconds(0.9),
        TrialWindow = TimeSpan.FromSeconds(1.9),
        ShortestTurn = TimeSpan.FromSeconds(20),
        LongestTurn = 16 * ShortestTurn;

    private volatile bool isOnTrial;
    private (TimeSpan At, long Durable, long Dirty)? window;
    private TimeSpan? judgedSince;
    private TimeSpan longestTrial = ShortestTurn,
        pause = ShortestTurn,
        pausedUntil;
    private long excessFrameBytes;
    private double journalRate;

    /// <summary>Gets the threshold.</summary>
    public int Bytes => isOnTrial ? TrialBytes : UsualBytes;

    /// <summary>Gets whether that is the smaller one.</summary>
    public bool IsOnTrial => isOnTrial;

    /// <summary>Records a frame of the journal. Thread-safe.</summary>
    public void Framed(int bytes) => Interlocked.Add(ref excessFrameBytes, bytes - LargeFrameBytes);

    /// <summary>Takes a sample. Called a few times a second while logs are written.</summary>
    /// <param name="now">The time of a clock that only runs forward.</param>
    /// <param name="timeOfDay">The time since midnight, UTC.</param>
    /// <param name="durableBytes">All appended bytes that have become durable.</param>
    /// <param name="dirtyBytes">Returns the bytes that the logs of the ring still have to write in place.</param>
    /// <param name="isBehind">Whether the release is behind.</param>
    public void Observe(TimeSpan now, TimeSpan timeOfDay, long durableBytes, Func<long> dirtyBytes, bool isBehind)
    {
        bool producersWait = Interlocked.Exchange(ref excessFrameBytes, 0) > 0 || isBehind;
        if (!isOnTrial && (!producersWait || now < pausedUntil))
            window = null;
        else if (window is not var (began, durable, dirty))
            window = (now, durableBytes, dirtyBytes());
        else if (now - began >= (isOnTrial ? TrialWindow : JournalWindow))
        {
            long dirtyNow = dirtyBytes();
            Judge(now, timeOfDay, (now - began).TotalSeconds, durableBytes - durable, dirtyNow - dirty);
            window = isOnTrial ? (now, durableBytes, dirtyNow) : null;
        }
    }

    private void Judge(TimeSpan now, TimeSpan timeOfDay, double seconds, long durable, long dirtied)
    {
        // A byte that awaits its second write counts half. A trial is not judged while it makes up for many such writes.
        double rate = (durable - dirtied / 2) / seconds;
        if (!isOnTrial)
            BeginTrial(now, rate);
        else if (-dirtied <= durable / 2)
            JudgeTrial(now, timeOfDay, rate, lasted: now - (judgedSince ??= now));
    }

    private void BeginTrial(TimeSpan now, double rate)
    {
        // Old outcomes were those of another load.
        if (now - pausedUntil > LongestTurn)
            longestTrial = pause = ShortestTurn;
        (isOnTrial, judgedSince, journalRate) = (true, null, rate);
    }

    // A window may have been atypical, and limits change. So the two thresholds take turns, which grow for the one that keeps winning.
    private void JudgeTrial(TimeSpan now, TimeSpan timeOfDay, double rate, TimeSpan lasted)
    {
        bool gains = rate > GainMin * journalRate,
            wins = gains && rate < GainMax * journalRate;
        if (gains && lasted < (wins ? longestTrial : ShortestTurn))
            return;
        bool hasLost = lasted < ShortestTurn / 2;
        isOnTrial = false;
        pausedUntil = hasLost ? now + pause - TimeSpan.FromTicks(timeOfDay.Ticks % pause.Ticks) : now;
        pause = hasLost ? Longer(pause) : ShortestTurn;
        longestTrial = wins ? Longer(longestTrial) : ShortestTurn;
    }

    private static TimeSpan Longer(TimeSpan turn) => turn < LongestTurn ? 4 * turn : turn;
}
