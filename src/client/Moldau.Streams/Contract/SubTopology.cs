using Moldau.Client.Serialization;
using Moldau.Protocol;

namespace Moldau.Streams.Contract;

/// <summary>Describes operators that are connected without a topic between them. Each partition of its sources is a task.</summary>
/// <param name="Id">Its index in <see cref="Topology.SubTopologies"/>.</param>
/// <param name="SourceTopics">The topics that it reads, repartition topics included. No other sub-topology reads them.</param>
/// <param name="SinkTopics">The topics that it writes, repartition topics included, changelogs and dead letters not.</param>
/// <param name="CopartitionGroups">Sets of source topics that must have the same number of partitions.</param>
/// <param name="Stores">Its stores. A changelog has as many partitions as the sub-topology has tasks.</param>
internal sealed record SubTopology(
    int Id,
    IReadOnlyList<string> SourceTopics,
    IReadOnlyList<string> SinkTopics,
    IReadOnlyList<IReadOnlyList<string>> CopartitionGroups,
    IReadOnlyList<StoreDescription> Stores
);

/// <summary>Describes an internal topic that brings records with new keys to their task. Always read from its start.</summary>
/// <param name="Name">The full name.</param>
/// <param name="Partitions">The number that the application has chosen, if any.</param>
internal sealed record RepartitionTopic(string Name, int? Partitions)
{
    /// <summary>Gets the configuration that Kafka Streams gives such topics: they are purged after commits, not by time.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; } =
        new Dictionary<string, string>
        {
            ["cleanup.policy"] = "delete",
            ["segment.bytes"] = "52428800",
            ["retention.ms"] = "-1",
            ["message.timestamp.type"] = "CreateTime",
        };
}

/// <summary>Holds the numbers that follow from the partitions of the source topics.</summary>
/// <param name="Tasks">The number of tasks of each sub-topology, by its id.</param>
/// <param name="Partitions">The partitions of each source, repartition and changelog topic.</param>
internal sealed record TaskLayout(IReadOnlyList<int> Tasks, IReadOnlyDictionary<string, int> Partitions);

/// <summary>Describes windows that a store may lack, because the retention of its changelog has deleted them.</summary>
/// <param name="UntilMs">The highest time of a record that could need them.</param>
/// <param name="Loss">The message with which such a record stops the task.</param>
internal sealed record StateGap(long UntilMs, string Loss);

/// <summary>Holds what a task needs at its start.</summary>
/// <param name="Id">The task.</param>
/// <param name="Committed">The committed offsets of those of its partitions that have one.</param>
/// <param name="WallTimeMs">The wall time in milliseconds since 1970.</param>
internal sealed record TaskStart(TaskId Id, IReadOnlyList<TaskOffset> Committed, long WallTimeMs)
{
    /// <summary>
    /// Gets the estimated memory at which the caches of this task are flushed and emptied. With 0 every update of an aggregate is passed on.
    /// </summary>
    public long CacheBytes { get; init; } = 8 << 20;

    /// <summary>Gets the number of timers and results of joins after which the task returns to the shell, and can be committed.</summary>
    public int ResultsPerStep { get; init; } = 1024;

    /// <summary>Gets whether changelogs, output and offsets are committed together. Otherwise a crash can keep the changelogs alone.</summary>
    public bool IsTransactional { get; init; } = true;

    /// <summary>Gets whether times are compared with the wall time. False in a test whose clock has nothing to do with its records.</summary>
    public bool ChecksFutureTimes { get; init; } = true;

    /// <summary>Gets whether a partition that has shown a lag is awaited until it is idle. False in a test whose clock stands still.</summary>
    public bool AwaitsLaggingInput { get; init; } = true;

    /// <summary>Gets where the deserializers of input topics report data that they leave out; null if nobody listens.</summary>
    public ReadLossLog? ReadLosses { get; init; }

    /// <summary>Gets the input records that are not processed.</summary>
    public IReadOnlyCollection<RecordPosition> Skipped { get; init; } = [];

    /// <summary>Gets the log start offsets of the partitions that the task may have to read again; 0 for others.</summary>
    public IReadOnlyDictionary<TopicPartition, long> LogStarts { get; init; } = new Dictionary<TopicPartition, long>();

    /// <summary>Gets the stores of replaced rows and of grouped rows that have no changelog. Their operators do without them.</summary>
    public IReadOnlyCollection<StoreDescription> MissingStores { get; init; } = [];

    /// <summary>Gets what returns how long compaction keeps the tombstones of an input topic.</summary>
    public Func<string, long> TombstoneMs { get; init; } = static _ => 0;

    /// <summary>Gets the latest gap in the stores; null if they are complete.</summary>
    public StateGap? Gap { get; init; }

    /// <summary>Gets whether time ignores records in flight, as in Kafka Streams. Only the comparison with Kafka Streams sets this.</summary>
    public bool IgnoresWatermarks { get; init; }

    /// <summary>Gets the names of the operators that keep what they have done for a dead letter. Tests plant this bug.</summary>
    public Predicate<string>? SkipsUndo { get; init; }
}
