namespace Moldau.Storage;

/// <summary>Counts what a log directory has done since it was opened. Thread-safe.</summary>
public sealed class DirectoryActivity
{
    private readonly Lock gate = new();
    private (long Count, TimeSpan Time) flushes;
    private long appendedBytes;

    /// <summary>Gets the number of flushes and the sum of their durations.</summary>
    public (long Count, TimeSpan Time) Flushes
    {
        get
        {
            lock (gate)
                return flushes;
        }
    }

    /// <summary>Gets the bytes that were appended to logs.</summary>
    public long AppendedBytes => Interlocked.Read(ref appendedBytes);

    internal void Flushed(TimeSpan duration)
    {
        lock (gate)
            flushes = (flushes.Count + 1, flushes.Time + duration);
    }

    internal void Appended(int bytes) => Interlocked.Add(ref appendedBytes, bytes);
}
