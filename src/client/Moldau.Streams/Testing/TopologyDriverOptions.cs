namespace Moldau.Streams.Testing;

/// <summary>Represents the settings of a <see cref="TopologyDriver"/>.</summary>
public sealed record TopologyDriverOptions
{
    /// <summary>Gets settings that batch, cache and delay calls as an instance does, with three partitions.</summary>
    public static TopologyDriverOptions LikeAnInstance { get; } =
        new()
        {
            Partitions = 3,
            CacheBytes = 8 << 20,
            RecordsPerCommit = 500,
            DelaysCalls = true,
        };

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

    /// <summary>
    /// Gets the memory of the caches of each task. With a cache, aggregates keep their rows as objects and pass on only the last update of a
    /// key in each commit, as in an instance. By default 0: they pass on every update.
    /// </summary>
    public long CacheBytes { get; init; }

    /// <summary>
    /// Gets how many records of a backlog a task processes before it commits and the next task has its turn; by default 1. A backlog is what
    /// was written between <see cref="TopologyDriver.Stop"/> and <see cref="TopologyDriver.RestartAsync"/>.
    /// </summary>
    public int RecordsPerCommit { get; init; } = 1;

    /// <summary>
    /// Gets whether asynchronous calls end only when their task can take no more records or commits, and then the latest one first. By default
    /// each ends before the next record.
    /// </summary>
    public bool DelaysCalls { get; init; }

    /// <inheritdoc cref="Contract.TaskStart.IgnoresWatermarks"/>
    internal bool IgnoresWatermarks { get; init; }

    /// <inheritdoc cref="Contract.TaskStart.SkipsUndo"/>
    internal Predicate<string>? SkipsUndo { get; init; }

    internal int RecordBytesMax { get; init; } = 1024 * 1024;

    internal int ResultsPerStep { get; init; } = 1024;
}
