namespace Moldau.Client.Groups;

/// <summary>Measures the time since the caller's last poll, or since it requested the last record of one. Thread-safe.</summary>
internal sealed class PollClock(TimeProvider time)
{
    private long polledAt = time.GetTimestamp();
    private volatile bool isActive;

    /// <summary>Notes that the caller requests a record, which counts as a poll. Called for every record.</summary>
    public void MarkActive() => isActive = true;

    /// <summary>Notes a poll.</summary>
    public void MarkPolled() => Volatile.Write(ref polledAt, time.GetTimestamp());

    /// <summary>Returns the time since the last poll. Requests for records count as made at the next call of this method.</summary>
    public TimeSpan SincePoll()
    {
        if (isActive)
        {
            isActive = false;
            MarkPolled();
        }

        return time.GetElapsedTime(Volatile.Read(ref polledAt));
    }
}
