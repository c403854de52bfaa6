using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Moldau.Broker.Publishing;
using Moldau.Configuration;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Holds the subscriptions to client metrics, which are configurations of the type <c>client-metrics</c> (KIP-714). Thread-safe; the
/// metadata publisher updates them.
/// </summary>
internal sealed class TelemetrySubscriptions : IMetadataObserver
{
    private volatile SubscriptionSet current = new([]);

    /// <summary>Gets the subscriptions. Another instance means that they may have changed.</summary>
    public SubscriptionSet Current => current;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (!delta.ChangedConfigs().Any(static resource => resource.Type == ConfigResourceType.ClientMetrics))
            return;
        current = new SubscriptionSet([
            .. image
                .Configs.Resources.Where(static pair => pair.Key.Type == ConfigResourceType.ClientMetrics)
                .Select(static pair => Subscription.Read(pair.Value))
                .OfType<Subscription>(),
        ]);
    }
}

/// <summary>The subscriptions at one point in time.</summary>
internal sealed record SubscriptionSet(ImmutableArray<Subscription> All)
{
    private const string EveryMetric = "*";

    /// <summary>
    /// Returns the metrics that a client should push, and how often. No metrics: none, and the client asks again after the interval.
    /// </summary>
    public (ImmutableArray<string> Metrics, int IntervalMs) For(IReadOnlyDictionary<string, string> labels)
    {
        Subscription[] matching = [.. All.Where(subscription => subscription.Matches(labels))];
        ImmutableArray<string> metrics =
        [
            .. matching.SelectMany(static subscription => subscription.Metrics).Distinct().Order(StringComparer.Ordinal),
        ];
        int intervalMs = matching.Select(static subscription => subscription.IntervalMs).Append(ClientMetricsKeys.IntervalMs.Default).Min();
        return (metrics.Contains(EveryMetric) ? [EveryMetric] : metrics, intervalMs);
    }
}

/// <summary>Represents a subscription to the metrics of some clients.</summary>
/// <param name="Metrics">Prefixes of the names of metrics.</param>
/// <param name="IntervalMs">How often the clients push.</param>
/// <param name="Match">Patterns for labels of the clients, all of which must match.</param>
internal sealed record Subscription(IReadOnlyList<string> Metrics, int IntervalMs, ImmutableArray<KeyValuePair<string, Regex>> Match)
{
    /// <summary>Reads a subscription. Returns null if a value is invalid, which the controller does not accept.</summary>
    public static Subscription? Read(IReadOnlyDictionary<string, string> values)
    {
        try
        {
            ConfigValues parsed = ConfigValues.Parse(ConfigCatalog.ClientMetrics, values);
            return new Subscription(
                parsed.Get(ClientMetricsKeys.Metrics) ?? [],
                parsed.Get(ClientMetricsKeys.IntervalMs),
                [.. (parsed.Get(ClientMetricsKeys.Match) ?? []).Select(PatternOf)]
            );
        }
        catch (Exception invalid) when (invalid is ConfigException or ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    public bool Matches(IReadOnlyDictionary<string, string> labels) =>
        Match.All(pattern => labels.TryGetValue(pattern.Key, out string? value) && pattern.Value.IsMatch(value));

    // The whole value must match, as in Kafka. Patterns are compared in linear time, because operators choose them and clients the values.
    private static KeyValuePair<string, Regex> PatternOf(string text)
    {
        string[] parts = text.Split('=', 2);
        return KeyValuePair.Create(
            parts[0].Trim(),
            new Regex($@"\A(?:{parts[^1].Trim()})\z", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)
        );
    }
}
