namespace Moldau.Streams.Testing;

/// <summary>Represents the settings of a <see cref="TopologyDriver"/>.</summary>
public sealed record TopologyDriverOptions
{
    /// <summary>Gets the number of partitions of each topic of the application; by default 1. More show a missing repartitioning.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>Gets the topics that have another number of partitions.</summary>
    public IReadOnlyDictionary<string, int> TopicPartitions { get; init; } = new Dictionary<string, int>();

    /// <summary>
    /// Gets the wall time at the start. By default the clock starts in 1970, and no record counts as coming from the future
    /// (<see cref="TopologyBuilder.AcceptFutureTimes"/>).
    /// </summary>
    public DateTimeOffset? Start { get; init; }

    /// <summary>Gets the services for asynchronous calls.</summary>
    public IServiceProvider? Services { get; init; }

    internal long CacheBytes { get; init; }

    internal int ResultsPerStep { get; init; } = 1024;
}
