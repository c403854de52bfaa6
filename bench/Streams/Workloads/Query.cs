namespace Moldau.Streams.Bench.Workloads;

/// <summary>Represents a query that all engines run.</summary>
/// <param name="Name">The name in options, and for the programs of the engines.</param>
/// <param name="Title">The name in the report.</param>
/// <param name="Records">The records of one round: several seconds of Kafka Streams on two cores.</param>
/// <param name="StreamizShare">The part of the input that Streamiz gets, for a similar time; 0 if it lacks an operator.</param>
/// <param name="Create">Returns the input that begins at a time.</param>
internal sealed record Query(string Name, string Title, int Records, double StreamizShare, Func<long, Workload> Create)
{
    public static IReadOnlyList<Query> All { get; } =
    [
        new("q1", "1: map", 3_000_000, 0.05, static startMs => new CurrencyConversion(startMs)),
        new("q3", "3: join", 1_000_000, 0.1, SellerWorkload.LocalItems),
        new("q5", "5: hopping windows", 600_000, 0.05, static startMs => new HottestAuction(startMs)),
        new("q8", "8: join in a window", 200_000, 0.1, SellerWorkload.NewUsers) { HasGrace = true },
        new("q11", "11: sessions", 400_000, 0, static startMs => new BidderSessions(startMs)) { HasGrace = true },
        new("words", "Word count", 200_000, 0.1, static startMs => new WordCount(startMs)),
    ];

    /// <summary>
    /// Gets whether a larger round would span more event time than the grace period. The peers would then drop records behind their repartition
    /// topics.
    /// </summary>
    public bool HasGrace { get; private init; }

    public int RoundAt(double scale) => (int)(Records * (HasGrace ? Math.Min(scale, 1) : scale));
}
