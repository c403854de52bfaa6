namespace Moldau.Broker.Quotas;

/// <summary>
/// Measures bytes per second over the last windows, as Kafka does for its replication quotas (<c>replication.quota.window.num</c>,
/// <c>replication.quota.window.size.seconds</c>). Thread-safe.
/// </summary>
internal sealed class TransferRate(TimeProvider time, int windows, TimeSpan windowSize)
{
    private readonly Lock gate = new();
    private readonly Queue<(long Start, long Bytes)> full = new();
    private long start = time.GetTimestamp();
    private long bytes;
    private long total;

    /// <summary>Gets the rate. The time since the oldest window counts, but at least one window.</summary>
    public double BytesPerSecond
    {
        get
        {
            lock (gate)
                return Advance() / Elapsed;
        }
    }

    /// <summary>Returns how long to wait until the rate is not above a limit.</summary>
    public TimeSpan TimeAbove(long bytesPerSecond)
    {
        lock (gate)
        {
            double seconds = Advance() / (double)Math.Max(1, bytesPerSecond) - Elapsed;
            return seconds <= 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(Math.Min(seconds, windows * windowSize.TotalSeconds));
        }
    }

    /// <summary>Adds transferred bytes.</summary>
    public void Record(long count)
    {
        lock (gate)
        {
            Advance();
            bytes += count;
            total += count;
        }
    }

    private double Elapsed =>
        Math.Max(
            time.GetElapsedTime(full.TryPeek(out (long Start, long Bytes) oldest) ? oldest.Start : start).TotalSeconds,
            windowSize.TotalSeconds
        );

    // Returns the bytes in all windows, after removing those that are too old.
    private long Advance()
    {
        long now = time.GetTimestamp(),
            length = (long)(windowSize.TotalSeconds * time.TimestampFrequency);
        if (now - start >= length)
        {
            if (bytes > 0)
                full.Enqueue((start, bytes));
            (start, bytes) = (now, 0);
        }

        while (full.TryPeek(out (long Start, long Bytes) oldest) && now - oldest.Start >= length * windows)
        {
            full.Dequeue();
            total -= oldest.Bytes;
        }

        return total;
    }
}
