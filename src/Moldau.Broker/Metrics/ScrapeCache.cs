namespace Moldau.Broker.Metrics;

/// <summary>Computes a value once for all metrics of a scrape, and does not keep it after that. Thread-safe.</summary>
internal sealed class ScrapeCache<T>(Func<T> compute)
{
    private readonly WeakReference<Entry?> last = new(null);

    /// <summary>Returns the value for the scrape to which a sink belongs.</summary>
    public T For(MetricSink sink)
    {
        if (last.TryGetTarget(out Entry? known) && known.Sink == sink)
            return known.Value;
        var entry = new Entry(sink, compute());
        last.SetTarget(entry);
        sink.Keep(entry);
        return entry.Value;
    }

    private sealed record Entry(MetricSink Sink, T Value);
}
