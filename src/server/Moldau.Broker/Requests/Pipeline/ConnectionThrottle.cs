using Moldau.Runtime;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Mutes a connection whose client has exceeded its quota. Requests that complete on any thread mute it; its read loop waits.
/// </summary>
internal sealed class ConnectionThrottle(IScheduler scheduler)
{
    // A timestamp; 0 while the connection is not muted.
    private long mutedUntil;

    /// <summary>Gets whether the read loop has to wait before it receives and begins the next request.</summary>
    public bool IsMuted => Volatile.Read(ref mutedUntil) != 0;

    /// <summary>Mutes the connection for a time from now on, unless it is muted for longer already.</summary>
    public void Mute(int milliseconds)
    {
        long until = scheduler.Time.GetTimestamp() + (milliseconds * scheduler.Time.TimestampFrequency / 1000);
        long current = Volatile.Read(ref mutedUntil);
        while (until > current)
        {
            long seen = Interlocked.CompareExchange(ref mutedUntil, until, current);
            if (seen == current)
                return;
            current = seen;
        }
    }

    /// <summary>Completes when the connection is no longer muted; false when it was closed meanwhile.</summary>
    public async Task<bool> WaitAsync(CancellationToken closed)
    {
        while (Volatile.Read(ref mutedUntil) is not 0 and var until)
        {
            // Rounded up: a delay counts whole milliseconds, and one of less than that would end at once.
            double left = Math.Ceiling(scheduler.Time.GetElapsedTime(scheduler.Time.GetTimestamp(), until).TotalMilliseconds);
            if (left <= 0)
                Interlocked.CompareExchange(ref mutedUntil, 0, until);
            else if (!await scheduler.PauseAsync(TimeSpan.FromMilliseconds(left), closed))
                return false;
        }

        return true;
    }
}
