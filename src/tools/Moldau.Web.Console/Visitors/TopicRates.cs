namespace Moldau.Web.Visitors;

/// <summary>Keeps the latest samples of an amount per second, for all topics together and for the busiest ones. Thread-safe.</summary>
internal sealed class TopicRates
{
    private const int BusyTopicsMax = 500;

    // Replaced as a whole, by one writer.
    private volatile Measurement[] measurements = [];

    /// <summary>Adds the rates of the topics that are not idle.</summary>
    public void Add(long timeMs, IEnumerable<KeyValuePair<string, double>> rates)
    {
        KeyValuePair<string, double>[] busy = [.. rates.Where(static each => each.Value > 0).OrderByDescending(static each => each.Value)];
        measurements =
        [
            .. measurements.TakeLast(ClusterTrends.SamplesMax - 1),
            new Measurement(timeMs, busy.Sum(static each => each.Value), busy.Take(BusyTopicsMax).ToDictionary()),
        ];
    }

    /// <summary>Returns the samples of a topic, or for null their sums, the latest last.</summary>
    public IReadOnlyList<Sample> Of(string? topic) => [.. measurements.SelectMany(each => each.Of(topic))];

    /// <summary>Returns the present rate of a topic; null if it is unknown.</summary>
    public double? Latest(string topic, DateTimeOffset now) => measurements is [.., var last] ? Sample.Latest(last.Of(topic), now) : null;

    private sealed record Measurement(long TimeMs, double All, Dictionary<string, double> Busiest)
    {
        // A topic that is not among the busiest was idle, unless there were too many.
        public Sample[] Of(string? topic) =>
            topic is null ? [new Sample(TimeMs, All)]
            : Busiest.TryGetValue(topic, out double rate) || Busiest.Count < BusyTopicsMax ? [new Sample(TimeMs, rate)]
            : [];
    }
}
