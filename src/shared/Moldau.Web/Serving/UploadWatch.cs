using Microsoft.Extensions.Logging;

namespace Moldau.Web.Serving;

/// <summary>
/// Closes the connection of an upload that holds memory while other requests wait for it, and that would need more than 30 seconds to
/// finish. The listeners for Kafka's clients have the same rule. Thread-safe.
/// </summary>
internal sealed class UploadWatch : IDisposable
{
    private const int PeriodsMax = 15;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private readonly KestrelConnection connection;
    private readonly BodyPlaces places;
    private readonly ILogger logger;
    private readonly int size;
    private readonly TimeProvider time;
    private readonly ITimer timer;
    private volatile int received;
    private (int Received, long At) before;

    /// <summary>Begins to watch an upload of <paramref name="size"/> bytes, of which some have been received.</summary>
    public UploadWatch(KestrelConnection connection, BodyPlaces places, int size, int received, TimeProvider time, ILogger logger)
    {
        (this.connection, this.places, this.size, this.time, this.logger) = (connection, places, size, time, logger);
        this.received = received;
        before = (received, time.GetTimestamp());
        timer = time.CreateTimer(static self => ((UploadWatch)self!).Check(), this, Period, Period);
    }

    /// <summary>Records how many bytes of the body have arrived.</summary>
    public void Report(int bytes) => received = bytes;

    /// <inheritdoc/>
    public void Dispose() => timer.Dispose();

    private void Check()
    {
        // Ticks that were delayed follow each other at once.
        if (time.GetElapsedTime(before.At) < Period / 2)
            return;
        int now = received;
        bool isSlow = (long)(now - before.Received) * PeriodsMax < size - now;
        before = (now, time.GetTimestamp());
        if (!isSlow || !places.AreShort)
            return;
        timer.Dispose();
        logger.SlowUploadClosed(connection.ConnectionId, size);
        connection.Abort();
    }
}
