using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>Contains what a seed decides about the nodes and topics of <see cref="TierScenario"/>.</summary>
internal sealed class TierPlan
{
    /// <summary>The topics: that of idempotent producers, that of transactions, and one that is deleted and created again.</summary>
    public const string Events = "events",
        Payments = "payments",
        Passing = "passing";

    private readonly int segmentBytes,
        segmentMs,
        indexIntervalBytes;

    public TierPlan(SeededRandom random)
    {
        IsFlushed = random.Chance(800);
        IsUnclean = IsFlushed && random.Chance(250);
        Replicas = (short)(IsUnclean || (IsFlushed && random.Chance(300)) ? 2 : 3);
        Partitions = 1 + random.Below(2);
        (RetentionBytes, RetentionMs) = random.Pick<(long, long)>([(-1, -1), (-1, -1), (-1, -1), (-1, -1), (5000, -1), (-1, 15_000)]);
        (LocalBytes, LocalMs) = random.Pick<(long, long)>([(1, -2), (1, -2), (2000, -2), (-2, 500)]);
        segmentBytes = random.Pick([700, 1500, 3000]);
        // Replicas that roll by time may have other segments than their leader.
        segmentMs = random.Pick([3000, 604_800_000]);
        indexIntervalBytes = random.Pick([1, 300, 4096]);
    }

    /// <summary>Gets whether nodes flush records before they acknowledge them.</summary>
    public bool IsFlushed { get; }

    /// <summary>Gets whether <see cref="Events"/> has unclean elections.</summary>
    public bool IsUnclean { get; }

    public short Replicas { get; }

    /// <summary>Gets the number of partitions of each topic.</summary>
    public int Partitions { get; }

    public long RetentionBytes { get; }

    public long RetentionMs { get; }

    public long LocalBytes { get; }

    public long LocalMs { get; }

    /// <summary>Gets the partitions of the topics that are never deleted.</summary>
    public IReadOnlyList<Partition> Lasting => [.. PartitionsOf(Events), .. PartitionsOf(Payments)];

    public IEnumerable<Partition> PartitionsOf(string topic) => Enumerable.Range(0, Partitions).Select(i => new Partition(topic, i));

    public bool MayLoseRecords(string topic) => IsUnclean && topic == Events;

    /// <summary>Draws the properties of all nodes.</summary>
    public SortedDictionary<string, string> DrawProperties(SeededRandom random)
    {
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = "2",
            ["auto.create.topics.enable"] = "false",
            ["moldau.durability"] = IsFlushed ? "fsync" : "pagecache",
            ["remote.log.storage.system.enable"] = "true",
            ["remote.log.manager.task.retry.backoff.max.ms"] = "3000",
            ["unclean.leader.election.interval.ms"] = "2000",
            ["log.initial.task.delay.ms"] = "0",
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "2000",
        };
        NodeProperties.DrawQuietCluster(properties, random);
        properties["offsets.topic.num.partitions"] = "1";
        properties.Remove("log.roll.ms");
        properties["log.retention.check.interval.ms"] = random.Pick(["300", "2000"]);
        properties["remote.log.manager.task.interval.ms"] = random.Pick(["300", "2000"]);
        properties["remote.log.manager.copier.thread.pool.size"] = random.Pick(["1", "10"]);
        properties["remote.log.reader.threads"] = random.Pick(["1", "10"]);
        properties["follower.fetch.last.tiered.offset.enable"] = random.Pick(["true", "false"]);
        properties["rlmm.config.remote.log.metadata.topic.num.partitions"] = random.Pick(["1", "2"]);
        properties["rsm.config.chunk.size"] = random.Pick(["200", "1024", "4194304"]);
        properties["rsm.config.compression.enabled"] = random.Pick(["true", "false", "false"]);
        properties["rsm.config.fetch.chunk.cache.size"] = random.Pick(["4000", "1000000"]);
        properties["rsm.config.fetch.indexes.cache.size"] = random.Pick(["4000", "1000000"]);
        return properties;
    }

    /// <summary>Returns the description of a tiered topic.</summary>
    public NewTopic Topic(string name) =>
        new(name, Partitions, Replicas)
        {
            Configs = new Dictionary<string, string>
            {
                ["remote.storage.enable"] = "true",
                ["min.insync.replicas"] = Text(Replicas - 1),
                ["unclean.leader.election.enable"] = MayLoseRecords(name) ? "true" : "false",
                // Transactions have small batches, and should span segments.
                ["internal.segment.bytes"] = Text(name == Events ? segmentBytes : segmentBytes / 2),
                ["segment.ms"] = Text(segmentMs),
                ["index.interval.bytes"] = Text(indexIntervalBytes),
                ["retention.bytes"] = Text(RetentionBytes),
                ["retention.ms"] = Text(RetentionMs),
                ["local.retention.bytes"] = Text(LocalBytes),
                ["local.retention.ms"] = Text(LocalMs),
            },
        };

    /// <summary>Returns the changes that switch copying off or on. A topic that is not copied cannot have a local retention.</summary>
    public ConfigChange[] Copying(bool isOn) =>
        [
            new("remote.log.copy.disable", ConfigOperation.Set, isOn ? "false" : "true"),
            new("local.retention.bytes", ConfigOperation.Set, Text(isOn ? LocalBytes : -2)),
            new("local.retention.ms", ConfigOperation.Set, Text(isOn ? LocalMs : -2)),
        ];

    public override string ToString() =>
        $"flushed {IsFlushed}, unclean {IsUnclean}, {Partitions} partitions of {Replicas} replicas, segments of {segmentBytes} bytes, "
        + $"retention {RetentionBytes} bytes and {RetentionMs} ms, local {LocalBytes} bytes and {LocalMs} ms";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
