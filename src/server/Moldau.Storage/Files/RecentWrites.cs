namespace Moldau.Storage.Files;

/// <summary>Represents the end of a file that was written a moment ago, and is therefore taken to be in the page cache. Thread-safe.</summary>
internal sealed class RecentWrites(TimeProvider time)
{
    private readonly Lock gate = new();

    // The first writes of the last two periods, each of which lasts for half of the time that bytes count as recent.
    private (long Position, long Timestamp) older,
        newer;
    private long end = -1;

    public void Add(long position, int bytes)
    {
        lock (gate)
        {
            if (position != end)
                older = newer = (position, time.GetTimestamp());
            else if (AgeMs(newer) >= Limits.RecentMs / 2)
                (older, newer) = (newer, (position, time.GetTimestamp()));
            end = position + bytes;
        }
    }

    /// <summary>Returns whether the bytes from a position on are recent.</summary>
    public bool Contain(long position)
    {
        lock (gate)
        {
            return position >= Math.Max(older.Position, end - Limits.RecentBytes)
                && position < end
                && AgeMs(position >= newer.Position ? newer : older) < Limits.RecentMs;
        }
    }

    private double AgeMs((long Position, long Timestamp) write) => time.GetElapsedTime(write.Timestamp).TotalMilliseconds;
}
