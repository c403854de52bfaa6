using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Contains what a seed decides about the nodes and topics of <see cref="CorruptionScenario"/>.</summary>
internal sealed class CorruptionPlan(SeededRandom random)
{
    /// <summary>The folder of the metadata log.</summary>
    public const string MetadataLog = "__cluster_metadata-0";

    private readonly int segmentBytes = random.Pick([700, 3000, 10_000]),
        indexIntervalBytes = random.Pick([1, 300, 4096]);

    // Replicas that roll by time have other segments than their leader.
    private readonly string segmentMs = random.Pick(["3000", "604800000"]);

    /// <summary>Gets the partition of idempotent producers.</summary>
    public static Partition Events { get; } = new("events", 0);

    /// <summary>Gets the partition of transactions.</summary>
    public static Partition Payments { get; } = new("payments", 0);

    /// <summary>Gets the compacted partition.</summary>
    public static Partition Table { get; } = new("table", 0);

    /// <summary>Gets the partition with two replicas, which are reassigned.</summary>
    public static Partition Moving { get; } = new("moving", 0);

    /// <summary>Gets the partition whose topic is deleted and created again.</summary>
    public static Partition Passing { get; } = new("passing", 0);

    /// <summary>Gets the partitions whose topics are never deleted.</summary>
    public static IReadOnlyList<Partition> Lasting { get; } = [Events, Payments, Table, Moving];

    /// <summary>Gets whether <see cref="Events"/> and <see cref="Payments"/> are tiered.</summary>
    public bool IsTiered { get; } = random.Chance(250);

    /// <summary>Gets whether the cleaner keeps tombstones for longer than the scenario lasts.</summary>
    public bool KeepsTombstones { get; } = random.Chance(500);

    /// <summary>Returns whether a file belongs to a compacted log.</summary>
    public static bool IsCompacted(string path) =>
        ((string[])[Table.Topic, "__consumer_offsets", "__transaction_state"]).Any(topic =>
            path.Contains($"/{topic}-", StringComparison.Ordinal)
        );

    /// <summary>Draws the properties of all nodes.</summary>
    public SortedDictionary<string, string> DrawProperties()
    {
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = "2",
            ["auto.create.topics.enable"] = "false",
            ["log.initial.task.delay.ms"] = "0",
            ["log.cleaner.backoff.ms"] = "1000",
            ["log.cleaner.dedupe.buffer.size"] = "4194304",
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "2000",
        };
        NodeProperties.DrawQuietCluster(properties, random);
        properties["offsets.topic.num.partitions"] = "1";
        properties["log.roll.ms"] = segmentMs;
        if (!IsTiered)
            return properties;
        properties["remote.log.storage.system.enable"] = "true";
        properties["remote.log.manager.task.interval.ms"] = properties["log.retention.check.interval.ms"] = "2000";
        properties["remote.log.manager.task.retry.backoff.max.ms"] = "3000";
        properties["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1";
        properties["rsm.config.chunk.size"] = random.Pick(["1024", "4194304"]);
        return properties;
    }

    /// <summary>Returns the description of a partition's topic.</summary>
    public NewTopic Topic(Partition partition)
    {
        SortedDictionary<string, string> configs = new(StringComparer.Ordinal)
        {
            ["internal.segment.bytes"] = segmentBytes.ToString(CultureInfo.InvariantCulture),
            ["index.interval.bytes"] = indexIntervalBytes.ToString(CultureInfo.InvariantCulture),
            ["retention.ms"] = "-1",
        };
        if (partition == Table)
        {
            configs["cleanup.policy"] = "compact";
            configs["min.cleanable.dirty.ratio"] = "0.1";
            configs["delete.retention.ms"] = KeepsTombstones ? "864000000" : "1000";
        }
        else if (IsTiered && (partition == Events || partition == Payments))
        {
            configs["remote.storage.enable"] = "true";
            configs["local.retention.bytes"] = "2000";
        }

        return new NewTopic(partition.Topic, 1, (short)(partition == Moving ? 2 : 3)) { Configs = configs };
    }

    public override string ToString() =>
        $"tiered {IsTiered}, segments of {segmentBytes} bytes and {segmentMs} ms, index interval {indexIntervalBytes}, "
        + $"tombstones kept {KeepsTombstones}";
}
