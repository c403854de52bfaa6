using System.Globalization;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>
/// Settings that bring rare work on often: small topics, short segments, checkpoints and snapshots all the time. Drawn anew for each seed.
/// </summary>
internal static class NodeProperties
{
    private const string Checkpoints = "log.flush.offset.checkpoint.interval.ms";

    public static void Draw(SortedDictionary<string, string> properties, SeededRandom random)
    {
        DrawCommon(properties, random);
        Put("num.partitions", [1, 2, 3]);
        Put("offsets.topic.num.partitions", [1, 2, 4]);
        Put("group.initial.rebalance.delay.ms", [0, 300, 3000]);
        Put("log.roll.ms", [200, 2000, 604_800_000]);

        void Put(string key, int[] choices) => Draw(properties, random, key, choices);
    }

    /// <summary>Settings that all nodes of a cluster have.</summary>
    public static void DrawCluster(SortedDictionary<string, string> properties, SeededRandom random)
    {
        DrawCommon(properties, random);
        // Checkpoints every 5 ms are most of what the nodes of a cluster do, and what a power cut finds is the same.
        if (properties[Checkpoints] == "5")
            properties[Checkpoints] = "50";
        Draw(properties, random, "offsets.topic.num.partitions", [1, 3]);
        Draw(properties, random, "group.initial.rebalance.delay.ms", [0, 300]);
        Draw(properties, random, "log.roll.ms", [200, 2000, 604_800_000]);
        Draw(properties, random, "controller.quorum.election.timeout.ms", [300, 1000]);
        Draw(properties, random, "replica.lag.time.max.ms", [1500, 5000, 30_000]);
        // Timeouts that are set turn fast failover off.
        if (random.Chance(650))
            return;
        Draw(properties, random, "controller.quorum.fetch.timeout.ms", [1000, 2000]);
        Draw(properties, random, "broker.session.timeout.ms", [3000, 9000]);
        properties["broker.heartbeat.interval.ms"] = "1000";
    }

    /// <summary>Settings of a cluster whose coordinators are tested, which takes minutes of its time.</summary>
    /// <remarks>Idle nodes write checkpoints and records without content, and ask each other for records: half of all steps, which find nothing.</remarks>
    public static void DrawQuietCluster(SortedDictionary<string, string> properties, SeededRandom random)
    {
        DrawCluster(properties, random);
        foreach (string key in (ReadOnlySpan<string>)[Checkpoints, "replica.high.watermark.checkpoint.interval.ms"])
        {
            if (properties[key].Length < 4)
                properties[key] = "1000";
        }

        properties["metadata.max.idle.interval.ms"] = "5000";
        if (properties["replica.lag.time.max.ms"] != "1500")
            properties["replica.fetch.wait.max.ms"] = "2000";
    }

    /// <summary>Settings that make a node look after its logs all the time.</summary>
    public static void DrawUpkeep(SortedDictionary<string, string> properties, SeededRandom random)
    {
        DrawCommon(properties, random);
        Draw(properties, random, "log.cleaner.backoff.ms", [50, 1000]);
        Draw(properties, random, "log.cleaner.threads", [1, 2]);
        Draw(properties, random, "log.retention.check.interval.ms", [100, 5000]);
        properties["log.cleaner.dedupe.buffer.size"] = "4194304";
        properties["log.dirs"] = random.Pick(["/data", "/data,/data2", "/data,/data2,/data3"]);
    }

    private static void DrawCommon(SortedDictionary<string, string> properties, SeededRandom random)
    {
        Draw(properties, random, Checkpoints, [5, 100, 1000, 60_000]);
        Draw(properties, random, "replica.high.watermark.checkpoint.interval.ms", [100, 5000]);
        Draw(properties, random, "log.segment.delete.delay.ms", [0, 60_000]);
        Draw(properties, random, "metadata.log.max.record.bytes.between.snapshots", [500, 20_000, 20_971_520]);
        Draw(properties, random, "metadata.log.segment.ms", [1000, 604_800_000]);
        // A journal that is often full, one that the checkpoints release, or the default.
        if (properties[Checkpoints] != "60000")
            properties["moldau.journal.bytes"] = properties[Checkpoints] == "1000" ? "2000" : "400000";
        // Several faults together move a clock by more than the hour that is allowed by default.
        properties["log.message.timestamp.after.max.ms"] = "86400000";
    }

    private static void Draw(SortedDictionary<string, string> properties, SeededRandom random, string key, int[] choices) =>
        properties[key] = random.Pick(choices).ToString(CultureInfo.InvariantCulture);
}
