using Moldau.Load.Cloud.Rig;
using Moldau.Processes;

namespace Moldau.Load.Cloud.Cells;

/// <summary>The cells that look for the longest waits: many partitions change at once, on volumes that are slower than the usual one.</summary>
internal static class TailCells
{
    /// <summary>Produces beside a consumer whose records have left the page cache.</summary>
    public static async Task<Reading[]> LaggingAsync(CloudCluster cluster)
    {
        const int LagSeconds = 25;
        double seconds = cluster.Options.Seconds(80);
        await CreateAsync(cluster, "wide", 1000);
        var reading = cluster.RunAsync($"consume topic=wide seconds={seconds} lag={LagSeconds}");
        Task<Reading[]> paced = SteadyCells.PacedAsync(cluster, "wide", 10, 80);
        while (await Task.WhenAny(reading, Task.Delay(TimeSpan.FromSeconds(10))) != reading)
            await cluster.Volumes[0].EvictAsync("wide", DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow);
        return [.. await paced, new("MB/s of the consumer", (await reading)["mb_s"] * cluster.Slowness)];
    }

    /// <summary>Produces while all partitions reach <c>segment.ms</c> within a second.</summary>
    public static async Task<Reading[]> RollAsync(CloudCluster cluster)
    {
        const int SegmentSeconds = 40,
            Seconds = 76;
        await CreateAsync(cluster, "rolling", 1000, $"segment.ms={1000 * SegmentSeconds}");
        VolumeCounts before = cluster.Counts;
        var sent = await cluster.ProduceAsync("rolling", Seconds, "rate=3000 skip=5");
        VolumeCounts work = cluster.Counts.Since(before);
        return [new("longest wait, ms", sent["p100"]), new("p99 ms", sent["p99"]), new("writes per second", work.Writes / Seconds)];
    }

    /// <summary>Kills the leader of all partitions while its successor lacks records that the third replica has.</summary>
    public static async Task<Reading[]> FailoverAsync(CloudCluster cluster)
    {
        const int Seconds = 35;
        int controller = (int)(await cluster.RunAsync("controller"))["id"],
            leader = controller % 3 + 1,
            successor = leader % 3 + 1;
        await CreateAsync(cluster, "led", 300, $"min.insync.replicas=2 assignment={leader},{successor},{controller}");
        var sending = cluster.ProduceAsync("led", Seconds, "rate=1000 skip=4");
        var unawaited = cluster.ProduceAsync("led", 6, "rate=5000 size=100 acks=1 mayFail=1");
        await Task.Delay(TimeSpan.FromSeconds(5));
        cluster.Nodes[successor - 1].Suspend();
        await Task.Delay(TimeSpan.FromSeconds(0.4));
        await cluster.Nodes[leader - 1].KillAsync();
        cluster.Nodes[successor - 1].Resume();
        await unawaited;
        return [new("longest wait, ms", (await sending)["p100"])];
    }

    /// <summary>Restarts each node in turn, and gives it its partitions back.</summary>
    public static async Task<Reading[]> RestartAsync(CloudCluster cluster)
    {
        const int Seconds = 50;
        await CreateAsync(cluster, "wide", 900, "min.insync.replicas=2");
        List<Reading> pauses = [];
        foreach ((int index, NodeProcess node) in cluster.Nodes.Index())
        {
            var sending = cluster.ProduceAsync("wide", cluster.Options.Seconds(Seconds), "rate=1000 skip=2");
            await Task.Delay(TimeSpan.FromSeconds(3));
            await node.StopAsync();
            node.Start();
            bool isWhole = await cluster.HealAsync(TimeSpan.FromSeconds(4 * Seconds));
            pauses.Add(new($"longest wait for restart {index + 1}, ms", (await sending)["p100"], IsFailure: !isWhole));
        }

        return [.. pauses];
    }

    /// <summary>Measures small writes on other connections while one request goes to partitions whose last pages have left the cache.</summary>
    public static async Task<Reading[]> EvictedAsync(CloudCluster cluster)
    {
        await CreateAsync(cluster, "idle", 500);
        await cluster.Volumes[0].EvictAsync("idle", DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow);
        // Enough connections for each socket thread to have one.
        var others = Task.WhenAll(
            Enumerable
                .Range(0, Math.Min(8, 2 * Environment.ProcessorCount))
                .Select(_ => cluster.ProduceAsync("one", 8, "rate=50 linger.ms=0"))
        );
        await Task.Delay(TimeSpan.FromSeconds(3));
        var request = await cluster.ProduceAsync("idle", 4, "records=3000 size=10 linger.ms=500 skip=0");
        return
        [
            new("longest wait of other connections, ms", (await others).Max(static each => each["p100"])),
            new("longest wait of the request, ms", request["p100"]),
        ];
    }

    // Without limits, because the creation is not what is measured.
    private static async Task CreateAsync(CloudCluster cluster, string topic, int partitions, string arguments = "")
    {
        cluster.SetVolumes(VolumeLimits.None);
        await cluster.CreateAsync(topic, partitions, arguments);
        await cluster.DrainAsync();
        await cluster.SlowDownAsync(cluster.Slowness);
    }
}
