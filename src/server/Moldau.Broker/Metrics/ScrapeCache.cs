using System.Runtime.CompilerServices;

namespace Moldau.Broker.Metrics;

/// <summary>Computes a value once for all metrics of a scrape, and does not keep it after that. Thread-safe.</summary>
internal sealed class ScrapeCache<T>(Func<T> compute)
{
    private readonly ConditionalWeakTable<MetricSink, StrongBox<T>> values = [];

    /// <summary>Returns the value for the scrape to which a sink belongs.</summary>
    public T For(MetricSink sink) => values.GetValue(sink, _ => new StrongBox<T>(compute())).Value!;
}
