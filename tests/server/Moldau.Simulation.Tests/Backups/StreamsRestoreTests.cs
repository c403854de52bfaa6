using System.Globalization;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Simulation.Tests.Clients;
using Moldau.Streams;
using static Moldau.Simulation.Tests.Backups.BackupChecks;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>An application of Moldau.Streams continues on a cluster that is restored to a time at which it was busy.</summary>
[Trait("category", "full")]
public sealed class StreamsRestoreTests
{
    private const int Partitions = 2,
        SumBeforePoint = 1000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Sums_behind_a_repartition_topic_are_exact_after_a_restore(ulong seed)
    {
        using SimulatedWorld world = new(seed);
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        world.Run(() => RunAsync(world), TimeSpan.FromMinutes(10));
    }

    private static async Task RunAsync(SimulatedWorld world)
    {
        var store = new SimulatedObjectStore(world.Driver.Scheduler, world.Seed) { Latency = TimeSpan.FromMilliseconds(10) };
        SavedCluster old = await SavedCluster.StartAsync(world, store, 3, LongWindow);
        await old.CreateAsync("numbers", Partitions);
        await old.CreateAsync("sums", Partitions);
        SimulatedHost first = Start(world, old, "first");
        using var stop = new CancellationTokenSource();
        Task<long> writing = WriteAsync(old, stop.Token);
        while ((await SumsAsync(old)).Values.Sum() < SumBeforePoint)
            await old.PauseAsync(TimeSpan.FromMilliseconds(200));
        long atMs = await old.PointAsync();
        await old.PointAsync();
        stop.Cancel();
        long written = await writing;
        await old.LoseAsync();
        first.Kill();

        SavedCluster restored = await SavedCluster.RestoreAsync(
            world,
            store,
            "new",
            1,
            options => options with { AtMs = atMs },
            acceptsLoss: true
        );
        Assert.InRange((await SumsAsync(restored)).Values.Sum(), SumBeforePoint, written - 1);
        Start(world, restored, "second");
        await restored.ProduceAsync("numbers", 1_000_000, 10);
        SortedDictionary<string, long> expected = new(
            (await ReadAsync(restored, "numbers"))
                .GroupBy(static each => KeyOf($"{each.Value}"))
                .ToDictionary(static same => same.Key, static same => same.Sum(static each => each.Value)),
            StringComparer.Ordinal
        );
        while ((await SumsAsync(restored)).Values.Sum() < 10_000_000)
            await restored.PauseAsync(TimeSpan.FromSeconds(1));
        await restored.PauseAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, await SumsAsync(restored));
    }

    // Returns the sum of the numbers.
    private static async Task<long> WriteAsync(SavedCluster cluster, CancellationToken stopped)
    {
        await using Producer producer = cluster.NewProducer();
        long sum = 0;
        for (int next = 1; !stopped.IsCancellationRequested; sum += next++, await cluster.PauseAsync(TimeSpan.FromMilliseconds(40)))
            await producer.EnqueueAsync(SavedCluster.RecordOf("numbers", next % Partitions, "k", $"{next}"), CancellationToken.None);
        return sum;
    }

    private static string KeyOf(string number) => number.Trim()[^1..];

    private static SimulatedHost Start(SimulatedWorld world, SavedCluster cluster, string name)
    {
        var app = new TopologyBuilder("adder");
        app.Stream<string, string>("numbers")
            .GroupBy(KeyOf, "by-digit")
            .Aggregate("totals", 0L, static (sum, number) => sum + long.Parse(number, CultureInfo.InvariantCulture))
            .ToStream()
            .Select(static sum => $"{sum}")
            .To("sums");
        SimulatedProcess process = world.AddHost(name).Start();
        _ = process.Scheduler.Start(name, () =>
        {
            KafkaClient client = ManagedClient.On(process, cluster.Servers);
            return new StreamsInstance(client, app.Build(), new StreamsOptions { Storage = StateStorage.InMemory() }).RunAsync(default);
        });
        return process.Host;
    }

    private static async Task<List<(string Key, long Value)>> ReadAsync(SavedCluster cluster, string topic)
    {
        List<(string, long)> all = [];
        for (int partition = 0; partition < Partitions; partition++)
            all.AddRange(
                (await cluster.ReadAsync(topic, partition)).Select(static each =>
                    (each.Key, long.Parse(each.Value!, CultureInfo.InvariantCulture))
                )
            );
        return all;
    }

    private static async Task<SortedDictionary<string, long>> SumsAsync(SavedCluster cluster)
    {
        SortedDictionary<string, long> last = new(StringComparer.Ordinal);
        foreach ((string key, long sum) in await ReadAsync(cluster, "sums"))
            last[key] = sum;
        return last;
    }
}
