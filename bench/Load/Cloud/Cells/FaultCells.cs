using Moldau.Load.Cloud.Rig;

namespace Moldau.Load.Cloud.Cells;

/// <summary>The cells in which volumes stop, slow down or are overloaded. They run in real time, like the brokers' timers.</summary>
internal static class FaultCells
{
    private const string Steady = "rate=1000";

    public static async Task<Reading[]> StallAsync(CloudCluster cluster, bool isController) =>
        await StallAsync(cluster, [await VictimAsync(cluster, isController)]);

    public static Task<Reading[]> StallAllAsync(CloudCluster cluster) => StallAsync(cluster, cluster.Volumes);

    public static async Task<Reading[]> SlowAsync(CloudCluster cluster, bool isController)
    {
        const int Seconds = 30,
            SettlingSeconds = 20,
            SlowMs = 50;
        await cluster.SlowDownAsync(1);
        (await VictimAsync(cluster, isController)).Queue.Limits = cluster.Options.Volume with { LatencyMs = 200 };
        var sent = await cluster.ProduceAsync("many", Seconds, $"{Steady} skip=0 windows={Seconds}");
        double[] p99s = [.. Enumerable.Range(0, Seconds).Select(second => sent[$"p99_{second}"])];
        return
        [
            new($"seconds of {Seconds} with a p99 above {SlowMs} ms", p99s.Count(static p99 => p99 is > SlowMs or double.NaN)),
            new($"highest p99 of a second after {SettlingSeconds} s, ms", p99s.Skip(SettlingSeconds).Max()),
        ];
    }

    /// <summary>Offers one leader three times what its volume can write, and looks for each acknowledged record afterwards.</summary>
    public static async Task<Reading[]> OverloadAsync(CloudCluster cluster)
    {
        const int Seconds = 25,
            RecordBytes = 375_000;
        // A broker that takes all records keeps them in memory six times: in three page caches and on three volumes.
        double bandwidth = cluster.Options.Volume.MegabytesPerSecond / (cluster.Options.Slowness ?? 10);
        await cluster.SlowDownAsync(1);
        await cluster.CreateAsync("flood", 1);
        await cluster.DrainAsync();
        cluster.SetVolumes(cluster.Options.Volume with { MegabytesPerSecond = bandwidth });
        var sent = await cluster.ProduceAsync(
            "flood",
            Seconds,
            $"acks=1 size={RecordBytes} rate={3e6 * bandwidth / RecordBytes} mayFail=1"
        );
        double missing = await MissingAsync();
        if (missing > 0)
        {
            // Records that only wait for a long flush are not lost.
            cluster.SetVolumes(VolumeLimits.None);
            missing = await MissingAsync();
        }

        return
        [
            new("acknowledged records lost", missing, IsFailure: missing > 0),
            new("acknowledged records", sent["records"], IsFailure: sent["records"] == 0),
            new("accepted, % of the bandwidth", 100 * sent["mb_s"] / bandwidth),
            new("new leader epochs", (await cluster.RunAsync("epoch topic=flood"))["epoch"]),
        ];

        async Task<double> MissingAsync() => (await cluster.RunAsync("verify topic=flood seconds=10"))["missing"];
    }

    /// <summary>Returns the figures of the clients' command <c>watch</c>.</summary>
    public static Reading[] Changes(Dictionary<string, double> watched, bool areFailures) =>
        [
            new("partitions whose ISR shrank", watched["shrunk"], areFailures && watched["shrunk"] > 0),
            new("partitions whose leader changed", watched["elected"], areFailures && watched["elected"] > 0),
        ];

    private static async Task<Reading[]> StallAsync(CloudCluster cluster, IReadOnlyList<Volume> victims)
    {
        const int Seconds = 10,
            StallSeconds = 3;
        await cluster.SlowDownAsync(1);
        await cluster.DrainAsync();
        var watch = cluster.RunAsync($"watch seconds={Seconds}");
        var sending = cluster.ProduceAsync("many", Seconds, Steady);
        await Task.Delay(TimeSpan.FromSeconds(0.4 * Seconds));
        foreach (Volume victim in victims)
            victim.Queue.StallUntil(Linux.Now + StallSeconds);
        var sent = await sending;
        return [new("p99 ms", sent["p99"]), new("longest wait, ms", sent["p100"]), .. Changes(await watch, areFailures: false)];
    }

    // Otherwise the first other node, because Kafka's nodes in a mixed cluster are the last ones.
    private static async Task<Volume> VictimAsync(CloudCluster cluster, bool isController)
    {
        int controller = (int)(await cluster.RunAsync("controller"))["id"] - 1;
        return cluster.Volumes.Where((_, node) => (node == controller) == isController).First();
    }
}
