using Moldau.Load.Cloud.Rig;

namespace Moldau.Load.Cloud.Cells;

/// <summary>
/// Writes 40 % of the volumes' bandwidth: eight tenths to a topic with retention and a lagging consumer, a tenth to a compacted topic, and
/// a tenth to a topic with two replicas, whose followers are reassigned halfway. Sizes follow from the length of the run, so that a short
/// run has all of this too.
/// </summary>
internal sealed class SoakRun
{
    private const int DefaultSlowness = 10,
        WarmupSeconds = 20,
        Partitions = 12,
        SidePartitions = 3,
        SegmentsRetained = 8;
    private const double MainShare = 0.8,
        SideShare = 0.1;

    private readonly CloudCluster cluster;
    private readonly double slowness,
        seconds,
        bytesPerSecond,
        retainedSeconds;
    private readonly int windows;

    public SoakRun(CloudCluster cluster)
    {
        CloudOptions options = cluster.Options;
        (this.cluster, slowness, seconds) = (cluster, options.Slowness ?? DefaultSlowness, WarmupSeconds + 60 * options.SoakMinutes);
        bytesPerSecond = 0.4e6 * options.Volume.MegabytesPerSecond / slowness;
        retainedSeconds = Math.Min(seconds / 3, options.VolumeBytes / 3.0 / bytesPerSecond);
        windows = Math.Max(6, (int)options.SoakMinutes);
    }

    private double SegmentSeconds => retainedSeconds / SegmentsRetained;

    private int FillingWindows => (int)Math.Ceiling(Math.Max(0, retainedSeconds - WarmupSeconds) * windows / (seconds - WarmupSeconds));

    public async Task<Reading[]> MeasureAsync()
    {
        await cluster.CreateAsync("events", Partitions, Sizes(MainShare / Partitions));
        await cluster.CreateAsync("states", SidePartitions, $"{Sizes(SideShare / SidePartitions)} cleanup.policy=compact");
        await cluster.CreateAsync("moved", SidePartitions, $"{Sizes(SideShare / SidePartitions)} replicas=2");
        VolumeCounts before = await cluster.DrainAsync();
        await cluster.SlowDownAsync(slowness);
        var watch = cluster.RunAsync($"watch seconds={seconds}");
        var lagging = cluster.RunAsync($"consume topic=events seconds={seconds} lag={retainedSeconds / 2}");
        var move = cluster.RunAsync($"reassign topic=moved after={seconds / 2} seconds={seconds / 2}");
        string keys = $"keys={SideShare * bytesPerSecond * SegmentSeconds / CloudCluster.RecordBytes}";
        var sending = Task.WhenAll(
            ProduceAsync("events", MainShare),
            ProduceAsync("states", SideShare, keys),
            ProduceAsync("moved", SideShare)
        );
        await EvictUntilAsync(sending);
        var sent = await sending;
        VolumeCounts work = (await cluster.DrainAsync()).Since(before);
        double moveSeconds = (await move)["seconds"],
            expectedBytes = MainShare * bytesPerSecond * (seconds - retainedSeconds / 2);
        double consumed = 100 * (await lagging)["bytes"] / expectedBytes;
        return
        [
            .. SoakVerdict.Of([.. Enumerable.Range(0, windows).Select(window => ReportWindow(sent, window))], FillingWindows),
            .. FaultCells.Changes(await watch, areFailures: true),
            await KeptAsync("events", "retention", sent[0]["records"]),
            await KeptAsync("states", "compaction", sent[1]["records"]),
            new("lagging consumer, % of its records", consumed, IsFailure: consumed < 95),
            new("MB read from each volume", work.ReadBytes / 1e6, IsFailure: work.ReadBytes == 0),
            new("reassignment, s", moveSeconds / slowness, IsFailure: double.IsNaN(moveSeconds)),
            .. SteadyCells.Costs(work, (sent[0]["records"] + sent[1]["records"] + sent[2]["records"] * 2 / 3) * CloudCluster.RecordBytes),
        ];
    }

    private string Sizes(double share) =>
        $"retention.bytes={share * bytesPerSecond * retainedSeconds:0} segment.bytes={Math.Max(1 << 20, share * bytesPerSecond * SegmentSeconds):0}";

    private Task<Dictionary<string, double>> ProduceAsync(string topic, double share, string arguments = "") =>
        cluster.ProduceAsync(
            topic,
            seconds,
            $"rate={share * bytesPerSecond / CloudCluster.RecordBytes} skip={WarmupSeconds} windows={windows} "
                + $"batch.size=65536 {arguments}"
        );

    // The page cache would hold the whole volume, so closed segments are dropped before the lagging consumer reaches them.
    private async Task EvictUntilAsync(Task end)
    {
        var step = TimeSpan.FromSeconds(SegmentSeconds);
        for (DateTimeOffset from = DateTimeOffset.UnixEpoch; await Task.WhenAny(end, Task.Delay(step)) != end; )
        {
            DateTimeOffset to = DateTimeOffset.UtcNow - step;
            foreach (Volume volume in cluster.Volumes)
                await volume.EvictAsync("events", from, to);
            from = to;
        }
    }

    private SoakWindow ReportWindow(Dictionary<string, double>[] producers, int index)
    {
        var window = new SoakWindow(
            100e6 * producers.Sum(each => each[$"mb_s_{index}"]) / bytesPerSecond,
            producers.Max(each => each[$"p99_{index}"]) / slowness
        );
        Console.WriteLine($"window {index + 1}: {window.RatePercent:0.0} % of the rate, p99 {window.P99Ms:0.0} ms");
        return window;
    }

    private async Task<Reading> KeptAsync(string topic, string policy, double records)
    {
        double percent = 100 * (await cluster.RunAsync($"stored topic={topic}"))["bytes"] / (records * CloudCluster.RecordBytes);
        return new($"% of the bytes left by {policy}", percent, IsFailure: percent > 60);
    }
}
