using Moldau.Load.Cloud.Rig;

namespace Moldau.Load.Cloud.Cells;

/// <summary>The cells with one client and no fault.</summary>
internal static class SteadyCells
{
    // Two cores cannot fill three volumes in real time.
    private const int FullSpeedSlowness = 5;

    // In real time, the sender thread of Java's producer would need more than one core for 2,000 partitions.
    private const int WideSlowness = 2;

    public static async Task<Reading[]> SingleAsync(CloudCluster cluster)
    {
        var sent = await cluster.ProduceAsync("one", cluster.Options.Seconds(4), "serial=1 linger.ms=0");
        return [new("p50 ms", sent["p50"] / cluster.Slowness), new("p99 ms", sent["p99"] / cluster.Slowness)];
    }

    public static async Task<Reading[]> PacedAsync(CloudCluster cluster, string topic, double megabytesPerSecond, double seconds)
    {
        double slowness = cluster.Slowness,
            rate = megabytesPerSecond * 1e6 / CloudCluster.RecordBytes / slowness;
        VolumeCounts before = await cluster.DrainAsync();
        var sent = await cluster.ProduceAsync(topic, cluster.Options.Seconds(seconds), $"rate={rate}");
        return
        [
            new("p99 ms", sent["p99"] / slowness),
            new("MB/s", sent["mb_s"] * slowness),
            new("p50 ms", sent["p50"] / slowness),
            .. Costs((await cluster.DrainAsync()).Since(before), sent["records"] * CloudCluster.RecordBytes),
        ];
    }

    public static async Task<Reading[]> WideAsync(CloudCluster cluster)
    {
        await cluster.CreateAsync("wide", 2000);
        await cluster.SlowDownAsync(cluster.Options.Slowness ?? WideSlowness);
        // Long enough for the journal to turn, for checkpoints, and for the kernel to write back Kafka's pages, which it does after 30 s.
        return await PacedAsync(cluster, "wide", 30, 80);
    }

    public static async Task<Reading[]> FullAsync(CloudCluster cluster, string topic, string settings)
    {
        await cluster.SlowDownAsync(cluster.Options.Slowness ?? FullSpeedSlowness);
        // The ring of the journal grows to the size for this load. Its zeros are written once in the life of a process. On a volume of
        // its own it takes twice the load, and grows for longer.
        await cluster.ProduceAsync(topic, cluster.Options.Seconds(cluster.Options.HasJournalVolume ? 36 : 12), settings);
        VolumeCounts before = await cluster.DrainAsync(),
            journalBefore = cluster.JournalCounts;
        var sent = await cluster.ProduceAsync(topic, cluster.Options.Seconds(24), settings);
        VolumeCounts work = (await cluster.DrainAsync()).Since(before),
            journalWork = cluster.JournalCounts.Since(journalBefore);
        // Without this bound, a short run of a broker that does not flush would measure memory.
        double bytes = sent["records"] * CloudCluster.RecordBytes,
            sustainable = bytes / 1e6 / Math.Max(cluster.Options.Volume.SecondsFor(work), cluster.Options.Volume.SecondsFor(journalWork));
        Reading[] ofJournal = cluster.Options.HasJournalVolume ? Costs(journalWork, bytes) : [];
        return
        [
            new("MB/s", Math.Min(sent["mb_s"] * cluster.Slowness, sustainable)),
            .. Costs(work, bytes),
            .. ofJournal.Select(static each => each with { Name = $"{each.Name}, second volume" }),
        ];
    }

    public static async Task<Reading[]> FarAsync(CloudCluster cluster)
    {
        const int RoundTripMs = 30,
            FetchBytes = 1 << 20;
        double seconds = cluster.Options.Seconds(5),
            bytes = seconds * 1000 / RoundTripMs * FetchBytes;
        await cluster.SlowDownAsync(1);
        await cluster.CreateAsync("far", 1);
        await cluster.ProduceAsync("far", Limits.StockRun.TotalSeconds, $"records={bytes / CloudCluster.RecordBytes} batch.size=262144");
        cluster.SetRoundTrips(cluster.Options.RoundTripMs, RoundTripMs);
        return [new("MB/s", (await cluster.RunAsync($"consume topic=far seconds={seconds}"))["mb_s"])];
    }

    /// <summary>Returns what the records have cost each volume.</summary>
    public static Reading[] Costs(VolumeCounts work, double bytes) =>
        [new("bytes written per byte", work.WrittenBytes / bytes), new("writes per MB", work.Writes / bytes * 1e6)];
}
