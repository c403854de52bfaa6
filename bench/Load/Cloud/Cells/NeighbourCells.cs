using Moldau.Load.Cloud.Rig;

namespace Moldau.Load.Cloud.Cells;

/// <summary>The cells that show what other work on the same volume costs a producer.</summary>
internal static class NeighbourCells
{
    private const string Serial = "serial=1 linger.ms=0",
        Large = $"{Serial} size=200000";

    /// <summary>Counts the writes that follow each other, by making a write so slow that nothing else counts.</summary>
    public static async Task<Reading[]> StepsAsync(CloudCluster cluster)
    {
        const double WriteMs = 40;
        await cluster.CreateAsync("lone", 1);
        await cluster.CreateAsync("growing", 1);
        await cluster.CreateAsync("rolling", 1, "segment.bytes=1048576");
        await cluster.ProduceAsync("rolling", 10, $"{Large} records=100");
        await cluster.DrainAsync();
        cluster.SetRoundTrips(0, 0);
        cluster.SetVolumes(cluster.Options.Volume with { LatencyMs = WriteMs });
        double seconds = cluster.Options.Seconds(4);
        var small = await cluster.ProduceAsync("lone", seconds, $"{Serial} records=200 skip=0");
        return
        [
            new("a small record, median", small["p50"] / WriteMs),
            new("200 KB, at most", await LongestAsync("lone")),
            new("the same beside another topic", await LongestAsync("lone", "growing")),
            new("the same while the other topic rolls segments", await LongestAsync("lone", "rolling")),
        ];

        // The number of records bounds a broker that does not wait for the volume.
        async Task<double> LongestAsync(params string[] topics) =>
            (await Task.WhenAll(topics.Select(topic => cluster.ProduceAsync(topic, seconds, $"{Large} records=100 skip=0"))))[0]["p100"]
            / WriteMs;
    }

    /// <summary>Produces alone, and beside consumers that have more to read from the volume than it can deliver in the time.</summary>
    public static async Task<Reading[]> ColdAsync(CloudCluster cluster)
    {
        const int Readers = 4,
            RecordBytes = 50_000;
        double seconds = cluster.Options.Seconds(5),
            slowness = cluster.Slowness,
            bytes = 1.1e6 * seconds * cluster.Options.Volume.MegabytesPerSecond / slowness;
        await cluster.CreateAsync("old", Readers);
        await cluster.ProduceAsync(
            "old",
            Limits.StockRun.TotalSeconds,
            $"size={RecordBytes} records={bytes / RecordBytes} batch.size=262144"
        );
        await cluster.DrainAsync();
        var alone = await cluster.ProduceAsync("one", seconds / 2, Serial);
        await cluster.Volumes[0].EvictAsync("old", DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow);
        VolumeCounts before = cluster.Counts;
        var readers = Task.WhenAll(
            Enumerable.Range(0, Readers).Select(i => cluster.RunAsync($"consume topic=old partition={i} seconds={seconds}"))
        );
        var beside = await cluster.ProduceAsync("one", seconds, Serial);
        var read = await readers;
        return
        [
            new("p50 ms alone", alone["p50"] / slowness),
            new("p50 ms beside readers of old records", beside["p50"] / slowness),
            new("p99 ms alone", alone["p99"] / slowness),
            new("p99 ms beside the readers", beside["p99"] / slowness),
            new("MB/s of the readers", read.Sum(static each => each["mb_s"]) * slowness),
            new("bytes read from the volume per byte", cluster.Counts.Since(before).ReadBytes / read.Sum(static each => each["bytes"])),
        ];
    }
}
