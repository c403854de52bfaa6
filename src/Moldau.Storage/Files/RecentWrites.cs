namespace Moldau.Storage.Files;

/// <summary>Represents the end of a file that was written a moment ago, and is therefore taken to be in the page cache. Thread-safe.</summary>
internal sealed class RecentWrites(TimeProvider time)
{
    private readonly Lock gate = new();
    private long start;
    private long end;
    private long writtenAt;

    private bool HasExpired => time.GetElapsedTime(writtenAt).TotalMilliseconds >= Limits.RecentMs;

    public void Add(long position, int bytes)
    {
        lock (gate)
        {
            if (position != end || HasExpired)
                start = position;
            end = position + bytes;
            start = Math.Max(start, end - Limits.RecentBytes);
            writtenAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns whether the bytes from a position on are recent.</summary>
    public bool Contain(long position)
    {
        lock (gate)
            return position >= start && position < end && !HasExpired;
    }
}
