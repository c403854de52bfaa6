using Moldau.Broker.Quotas;
using Moldau.Broker.Tiering.Monitoring;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering;

/// <summary>Limits the bytes per second that a node copies to the tier or fetches from it (KIP-956). Thread-safe.</summary>
internal sealed class TransferQuota(Func<long> bytesPerSecond, int windows, TimeSpan windowSize, IScheduler scheduler)
{
    // A limit that is raised meanwhile takes effect after this time.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly TransferRate rate = new(scheduler.Time, windows, windowSize);
    private long throttledMs;

    /// <summary>Gets the sum of the times that transfers have waited.</summary>
    public long ThrottledMs => Volatile.Read(ref throttledMs);

    /// <summary>Gets the latest waits.</summary>
    public RecentWaits Waits { get; } = new(scheduler.Time);

    /// <summary>Waits until the rate is within the limit, and counts bytes that are then transferred.</summary>
    public async Task TakeAsync(int bytes, CancellationToken cancellation)
    {
        while (rate.TimeAbove(bytesPerSecond()) is { TotalMilliseconds: >= 1 } above)
        {
            Waits.Add(above);
            TimeSpan pause = above < LongestPause ? above : LongestPause;
            await scheduler.Delay(pause, cancellation);
            Interlocked.Add(ref throttledMs, (long)pause.TotalMilliseconds);
        }

        rate.Record(bytes);
    }
}
