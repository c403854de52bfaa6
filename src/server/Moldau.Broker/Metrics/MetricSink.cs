using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Broker.Metrics;

/// <summary>Represents a label of a series.</summary>
/// <param name="Name">The name.</param>
/// <param name="Value">The value; any text.</param>
internal readonly record struct MetricLabel(string Name, string Value)
{
    public static MetricLabel[] Of(TopicPartition name) =>
        [new("topic", name.Topic), new("partition", name.Partition.ToString(CultureInfo.InvariantCulture))];
}

/// <summary>
/// Receives the values of metrics. Each scrape has its own sink, by which a source recognizes the calls that belong together.
/// </summary>
internal abstract class MetricSink
{
    /// <summary>The ends of the names that belong to a summary.</summary>
    public const string Sum = "_sum",
        Count = "_count";

    // Written as the JMX exporter writes them, so that existing queries match.
    private static readonly (string Label, double Share)[] Quantiles =
    [
        ("0.50", 0.5),
        ("0.75", 0.75),
        ("0.95", 0.95),
        ("0.98", 0.98),
        ("0.99", 0.99),
        ("0.999", 0.999),
    ];

    /// <summary>Adds the value of a series.</summary>
    /// <param name="value">The value.</param>
    /// <param name="labels">The labels, whose names are the same for all series of a metric.</param>
    /// <param name="suffix">For a summary <see cref="Sum"/> or <see cref="Count"/>; empty for a quantile and for other metrics.</param>
    public abstract void Add(double value, ReadOnlySpan<MetricLabel> labels, string suffix = "");

    /// <summary>Adds the value of a series of something that has several metrics.</summary>
    public virtual void Add(double value, LabelSet labels) => Add(value, labels.Labels);

    /// <summary>Adds the value of the only series.</summary>
    public void Add(double value) => Add(value, []);

    /// <summary>Adds the value of a series with one label.</summary>
    public void Add(double value, string label, string labelValue) => Add(value, [new MetricLabel(label, labelValue)]);

    /// <summary>Adds a series with one label for each item. A value of null leaves the series out.</summary>
    public void AddEach<T>(IEnumerable<T> items, Func<T, double?> value, string label, Func<T, string> labelValue)
    {
        foreach (T item in items)
        {
            if (value(item) is { } now)
                Add(now, label, labelValue(item));
        }
    }

    /// <summary>Adds a series for each item. A value of null leaves the series out.</summary>
    public void AddEach<T>(IEnumerable<T> items, Func<T, double?> value, Func<T, LabelSet> labels)
    {
        foreach (T item in items)
        {
            if (value(item) is { } now)
                Add(now, labels(item));
        }
    }

    /// <summary>Adds a summary. Without recent values it has no quantiles.</summary>
    /// <param name="values">The values.</param>
    /// <param name="divisor">What converts them to the unit of the metric.</param>
    /// <param name="labels">The labels.</param>
    public void Add(RecentValues values, double divisor, params ReadOnlySpan<MetricLabel> labels)
    {
        if (values.HasRecent)
        {
            foreach ((string label, double share) in Quantiles)
                Add(values.Quantile(share) / divisor, [.. labels, new MetricLabel("quantile", label)]);
        }

        Add(values.Sum / divisor, labels, Sum);
        Add(values.Count, labels, Count);
    }
}
