using System.Globalization;
using Moldau.Broker.Backups;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Measures what days of restore points cost, with the default settings and all their times divided by ten. Each partition gets one batch
/// in a round. <c>MOLDAU_PARTITIONS</c>, <c>MOLDAU_ROUND_BYTES</c> and <c>MOLDAU_DAYS</c> set the load, <c>MOLDAU_DELAY_HOURS</c> the delay
/// of deletions, and <c>MOLDAU_STORE_FOLDER</c> names a folder that gets the objects.
/// </summary>
[Trait("category", "long")]
public sealed class BackupDayTests
{
    private const int RoundsInDay = 864,
        IntervalMs = 10_000;

    private static readonly string[] Settings =
    [
        $"moldau.backup.age.ms={3 * IntervalMs}",
        $"moldau.backup.window.ms={RoundsInDay * IntervalMs}",
        $"moldau.backup.delete.delay.ms={NodeTests.Setting("MOLDAU_DELAY_HOURS", 6) * RoundsInDay * IntervalMs / 24}",
        "moldau.backup.segment.bytes=16777216",
        // They write nothing to the store, and would take most of the time.
        "moldau.backup.verify.bytes.per.second=0",
        "moldau.durability=pagecache",
        "log.retention.check.interval.ms=3600000",
        "log.cleaner.backoff.ms=3600000",
    ];

    private readonly int partitions = (int)NodeTests.Setting("MOLDAU_PARTITIONS", 4),
        roundBytes = (int)NodeTests.Setting("MOLDAU_ROUND_BYTES", 16_384),
        rounds = RoundsInDay * (int)NodeTests.Setting("MOLDAU_DAYS", 1);

    private readonly List<(long BeganMs, long DoneMs)> writes = [];

    [Fact]
    public void After_a_day_of_points_a_restore_to_its_middle_has_the_records_of_that_time()
    {
        using SimulatedWorld world = new(seed: 1);
        world.Weather.PacketBytesMax = 1 << 20;
        // The seed's disk takes up to 30 ms for each read. The rounds are ten times shorter, and would not reach 1,000 partitions.
        world.Weather.FlushMax /= 10;
        var store = new SimulatedObjectStore(world.Driver.Scheduler) { Latency = TimeSpan.FromMilliseconds(20) };
        world.Run(() => RunAsync(world, store), TimeSpan.FromMilliseconds(2.0 * rounds * IntervalMs));
    }

    private static void Export(SimulatedObjectStore store)
    {
        if (Environment.GetEnvironmentVariable("MOLDAU_STORE_FOLDER") is not { } folder)
            return;
        foreach (string key in store.Memory.Keys)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Join(folder, key))!);
            File.WriteAllBytes(Path.Join(folder, key), store.Memory.Find(key)!);
        }
    }

    private static void Print(FormattableString line) =>
        TestContext.Current.TestOutputHelper?.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private async Task RunAsync(SimulatedWorld world, SimulatedObjectStore store)
    {
        SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Settings);
        await cluster.CreateAsync("lines", partitions);
        long beganMs = await cluster.PointAsync();
        await FillAsync(cluster, store, beganMs);
        await cluster.PointAsync();
        double uploaded = store.BytesOf(StoreRequestKind.Put) + store.BytesOf(StoreRequestKind.Upload);
        int points = (await new BackupReader(store.Inner).ListPointsAsync(default)).Count;
        Print($"{partitions} partitions, {roundBytes} bytes in each of {rounds} rounds, {points} points kept");
        Print($"uploaded: {uploaded / rounds / partitions / roundBytes:0.00} times the data");
        await cluster.LoseAsync();
        Export(store);

        (int middle, long startMs, long requests) = (rounds - (RoundsInDay / 2), cluster.NowMs, store.Requests);
        SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
            options with
            {
                AtMs = beganMs + ((long)middle * IntervalMs),
            }
        );
        Print(
            $"a restore takes {store.Requests - requests} requests, and serves after {(cluster.NowMs - startMs) / 1000.0:0.0} simulated s"
        );
        (long fromMs, long toMs) = (restored.Report.Coverage.CompleteAtMs, restored.Report.Point!.TimeMs);
        // A point of that age stands for nine rounds.
        Assert.InRange((toMs - beganMs) / IntervalMs, middle - 10, middle);
        (int least, int most) = (writes.Count(each => each.DoneMs < fromMs), writes.Count(each => each.BeganMs <= toMs));
        Print($"it has {least} to {most} rounds, and is complete up to {(toMs - fromMs) / 1000.0:0.0} s before its point");
        Assert.InRange(toMs - fromMs, 0, IntervalMs / 2);
        foreach (int partition in Enumerable.Range(0, partitions))
            Assert.InRange(await restored.OffsetAsync("lines", partition, OffsetSpec.Latest), least, most);
    }

    private async Task FillAsync(SavedCluster cluster, SimulatedObjectStore store, long beganMs)
    {
        // With the headers of batch and record it has about the size of a round.
        var record = new ProducerRecord("lines", new byte[roundBytes - 70]);
        List<double> shares = [];
        await using Producer producer = cluster.NewProducer();
        for (int round = 1; round <= rounds; round++)
        {
            long writeMs = cluster.NowMs;
            foreach (int partition in Enumerable.Range(0, partitions))
                await producer.EnqueueAsync(record with { Partition = partition });
            await producer.FlushAsync();
            writes.Add((writeMs, cluster.NowMs));
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(beganMs + ((long)round * IntervalMs) - cluster.NowMs));
            // By default the time between two sweeps.
            if (round > rounds - (RoundsInDay / 4))
                shares.Add(store.Memory.Keys.Sum(key => (double)store.Memory.Find(key)!.Length) / round / partitions / roundBytes);
        }

        Print($"stored during the last six hours: {shares.Min():0.00} to {shares.Max():0.00} times the data");
    }
}
