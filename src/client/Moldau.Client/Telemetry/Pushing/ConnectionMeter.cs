using System.Collections.Concurrent;
using System.Globalization;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>Measures the connections of a producer or consumer, and how fast brokers respond to it. Thread-safe.</summary>
internal sealed class ConnectionMeter(TimeProvider time)
{
    private readonly ConcurrentDictionary<int, TimeMeter> brokers = [];
    private long opened,
        openedBefore,
        writtenAt = time.GetTimestamp();

    /// <summary>Counts a new connection and returns the meter for the responses of its broker.</summary>
    public TimeMeter Open(int broker)
    {
        Interlocked.Increment(ref opened);
        return brokers.GetOrAdd(broker, static _ => new TimeMeter());
    }

    /// <summary>Writes the metrics. Called by one thread at a time.</summary>
    /// <param name="target">Receives the metrics.</param>
    /// <param name="prefix">The beginning of their names.</param>
    public void Write(MetricsData target, string prefix)
    {
        long count = Interlocked.Read(ref opened),
            now = time.GetTimestamp();
        double seconds = time.GetElapsedTime(writtenAt, now).TotalSeconds;
        target.AddSum($"{prefix}connection.creation.total", count);
        if (seconds > 0)
            target.AddGauge($"{prefix}connection.creation.rate", (count - openedBefore) / seconds);
        (openedBefore, writtenAt) = (count, now);
        foreach ((int broker, TimeMeter latency) in brokers)
            latency.Write(
                target,
                $"{prefix}node.request.latency",
                KeyValuePair.Create("node_id", string.Create(CultureInfo.InvariantCulture, $"node-{broker}"))
            );
    }
}
