namespace Moldau.Broker.Scheduling;

/// <summary>
/// Detects that appends wait for the disk. Writes normally go to the page cache. When the operating system has reached its limit of dirty
/// pages, each write can block for hundreds of milliseconds, so appends must not run on the network threads then. Thread-safe.
/// </summary>
internal sealed class WritePressure(TimeProvider time)
{
    /// <summary>
    /// Duration beyond which an append must have waited for the disk, because the page cache has reached its limit of dirty pages.
    /// Otherwise 1 MiB takes about 0.5 ms.
    /// </summary>
    internal static readonly TimeSpan SlowAppend = TimeSpan.FromMilliseconds(10);

    /// <summary>How long appends run on blocking threads after a slow one.</summary>
    internal static readonly TimeSpan SlowAppendPeriod = TimeSpan.FromMilliseconds(200);

    private long lastSlowAppend;

    /// <summary>
    /// Gets whether an append was slow within the last <see cref="SlowAppendPeriod"/>. Does not read the clock if there was none.
    /// </summary>
    public bool IsHigh
    {
        get
        {
            long slowAppend = Volatile.Read(ref lastSlowAppend);
            if (slowAppend == 0)
                return false;
            if (time.GetElapsedTime(slowAppend) <= SlowAppendPeriod)
                return true;
            Interlocked.CompareExchange(ref lastSlowAppend, 0, slowAppend);
            return false;
        }
    }

    /// <summary>Records the duration of an append.</summary>
    public void Record(TimeSpan duration)
    {
        if (duration > SlowAppend)
            Volatile.Write(ref lastSlowAppend, Math.Max(1, time.GetTimestamp()));
    }
}
