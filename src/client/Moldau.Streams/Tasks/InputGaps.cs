using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Remembers that results lack records which an input partition had lost before they were read, or that it has keys of other partitions. That is committed with the offsets, so a restart
/// does not hide it.
/// </summary>
internal sealed class InputGaps
{
    public const string MisplacedKeys =
        "The topic has gained partitions, or its producer has another partitioner than Java's (Confluent.Kafka needs partitioner=murmur2_random) or writes equal keys with other bytes. Read it with Stream and Repartition, and rebuild its stores with Version";

    private const long ShownMs = 24 * 3_600_000;

    private readonly Node node;
    private readonly TopicPartition partition;
    private long? deletedAtMs;
    private long? compactedAtMs;
    private long? misplacedAtMs;

    public InputGaps(Node node, string topic)
    {
        (this.node, partition) = (node, new TopicPartition(topic, node.Task.Id.Partition));
        deletedAtMs = node.Task.Memory.Note(TaskMemory.ShortKey('g', topic), () => IfShown(deletedAtMs));
        compactedAtMs = node.Task.Memory.Note(TaskMemory.ShortKey('u', topic), () => IfShown(compactedAtMs));
        misplacedAtMs = node.Task.Memory.Note(TaskMemory.ShortKey('z', topic), () => IfShown(misplacedAtMs));
    }

    /// <summary>Gets or sets whether the application has followed the partition. Before, a compacted topic has only lost its past.</summary>
    public bool HasFollowed { get; set; }

    public IEnumerable<string> Problems => new[] { Loss, Misplacement }.OfType<string>();

    private string? Misplacement =>
        IfShown(misplacedAtMs) is { } foundMs
            ? $"{partition} has keys that belong in other partitions, so joins, aggregates and queries may miss them (found at {EpochTime.ToTime(foundMs):u}). {MisplacedKeys}"
            : null;

    private string? Loss =>
        IfShown(deletedAtMs) is { } deletedMs
            ? $"retention or a truncation has removed records of {partition} before they were read, and results lack them (found at {EpochTime.ToTime(deletedMs):u})"
        : IfShown(compactedAtMs) is { } compactedMs
            ? $"compaction has removed records of {partition} before they were read, and results are computed from those that are left (found at {EpochTime.ToTime(compactedMs):u})"
        : null;

    /// <summary>Notes a gap that affects results.</summary>
    public void Report(bool isCompacted, long offset)
    {
        ref long? foundAtMs = ref isCompacted ? ref compactedAtMs : ref deletedAtMs;
        if (isCompacted && IfShown(foundAtMs) is not null)
            return;
        (foundAtMs, node.Task.NeedsCommit) = (node.Task.WallTimeMs, true);
        node.Task.Report(new Incident(isCompacted ? IncidentKind.Compacted : IncidentKind.Deleted, node.Name, partition, offset));
    }

    /// <summary>Notes that the key of the current record belongs in another partition.</summary>
    public void ReportMisplaced(int expected)
    {
        misplacedAtMs = IfShown(misplacedAtMs) ?? node.Task.WallTimeMs;
        node.Task.Report(IncidentKind.WrongPartition, node.Name, expected);
    }

    private long? IfShown(long? foundAtMs) => node.Task.WallTimeMs - foundAtMs < ShownMs ? foundAtMs : null;
}
