namespace Moldau.Client.Waiting;

/// <summary>Represents a point in time on the monotonic clock.</summary>
internal readonly struct Deadline
{
    private readonly TimeProvider time;
    private readonly long start;
    private readonly TimeSpan span;

    public Deadline(TimeProvider time, TimeSpan span)
    {
        this.time = time;
        this.span = span <= TimeLimit.Longest ? span : Timeout.InfiniteTimeSpan;
        start = time.GetTimestamp();
    }

    /// <summary>Gets the remaining time: zero after the deadline, infinite without one.</summary>
    public TimeSpan Remaining
    {
        get
        {
            if (span == Timeout.InfiniteTimeSpan)
                return span;
            TimeSpan remaining = span - time.GetElapsedTime(start);
            return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
        }
    }

    public bool IsExpired => Remaining == TimeSpan.Zero;

    /// <summary>Returns the shorter of the remaining time and <paramref name="other"/>.</summary>
    public TimeSpan AtMost(TimeSpan other)
    {
        TimeSpan remaining = Remaining;
        return remaining == Timeout.InfiniteTimeSpan || other < remaining ? other : remaining;
    }
}
