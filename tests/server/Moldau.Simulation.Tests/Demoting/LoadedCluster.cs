using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Runs three nodes with their defaults on a quick network, and a producer that writes to all partitions with acks=all.</summary>
internal sealed class LoadedCluster
{
    private const string Topic = "load";
    private const int Partitions = 12;

    private readonly List<(long SentTicks, TimeSpan? Wait)> records = [];

    private LoadedCluster(SimulatedWorld world, bool isEnabled)
    {
        World = world;
        world.Weather.LatencyMax = world.Weather.FlushMax = TimeSpan.FromMilliseconds(1);
        (world.Weather.SpikePermille, world.Weather.PacketBytesMax, world.Weather.WindowBytes) = (0, 16_384, 1024 * 1024);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = "2",
            [SimulatedNode.Demotion] = "true",
        };
        Cluster = new SimulatedCluster(world, [.. Enumerable.Repeat(SimulatedCluster.Both, 3)], properties);
        if (!isEnabled)
            Cluster.Nodes[0].Properties[SimulatedNode.Demotion] = "false";
        Watch = new DemotionWatch(world, Cluster, static _ => true);
    }

    public SimulatedWorld World { get; }

    public SimulatedCluster Cluster { get; }

    public DemotionWatch Watch { get; }

    /// <summary>Gets the id of the active controller.</summary>
    public int Controller => Newest.ControllerId;

    /// <summary>Gets the id of another node than the active controller.</summary>
    public int Other => Controller % 3 + 1;

    public IReadOnlyList<Demotion> Demotions => Newest.Demotions.All;

    /// <summary>Gets the partitions that the producer writes to.</summary>
    public IEnumerable<PartitionRegistration> Written => Newest.Image.Topics.Find(Topic)!.Partitions.Values;

    private Broker.Publishing.MetadataCache Newest =>
        Cluster
            .Nodes.Where(static node => node is { IsServing: true, Running: not null })
            .Select(static node => node.Running!.Context.Metadata)
            .MaxBy(static metadata => metadata.Image.Provenance.LastContainedOffset)!;

    /// <summary>Runs a scenario after 15 s of load.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="scenario">The scenario.</param>
    /// <param name="isEnabled">False to turn demotion off on the first node.</param>
    public static void Run(ulong seed, Func<LoadedCluster, Task> scenario, bool isEnabled = true)
    {
        using SimulatedWorld world = new(seed);
        var loaded = new LoadedCluster(world, isEnabled);
        world.Run(async () =>
        {
            await loaded.StartAsync();
            await scenario(loaded);
        });
    }

    public SimulatedHost Host(int id) => Cluster.Nodes[id - 1].Host;

    public Task PassAsync(double seconds) => World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Returns the longest wait in milliseconds of the records that are sent in the next seconds.</summary>
    public async Task<double> LongestWaitAsync(double seconds)
    {
        int first = records.Count;
        await PassAsync(seconds);
        int end = records.Count;
        await UntilAsync(30, () => records[first..end].TrueForAll(static record => record.Wait is not null));
        return records[first..end].Max(static record => record.Wait!.Value.TotalMilliseconds);
    }

    /// <summary>Waits until a condition holds, and fails if that takes longer than some seconds.</summary>
    public async Task UntilAsync(double seconds, Func<bool> condition)
    {
        for (long end = World.NowTicks + TimeSpan.FromSeconds(seconds).Ticks; !condition(); await PassAsync(0.005))
            Assert.True(World.NowTicks < end, $"not within {seconds} s; seen: {string.Join(", ", Watch.Seen.Distinct())}");
    }

    private async Task StartAsync()
    {
        _ = Cluster.SuperviseAsync();
        _ = World.Driver.Scheduler.Start("watch", Watch.RunAsync);
        await using (KafkaClient client = ManagedClient.On(World.Driver, Cluster.Servers))
        {
            await Cluster.ServingAsync();
            await TopicKeeper.CreateAsync(World.Driver, client, new NewTopic(Topic, Partitions, 3));
        }

        SimulatedProcess process = World.AddHost("producer").Start();
        _ = process.Scheduler.Start("produce", () => ProduceAsync(process));
        await PassAsync(15);
    }

    private async Task ProduceAsync(SimulatedProcess process)
    {
        await using KafkaClient client = ManagedClient.On(process, Cluster.Servers);
        await using var producer = new Producer(client);
        for (int i = 0; ; i++)
        {
            records.Add((World.NowTicks, null));
            _ = SendAsync(producer, i);
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(40));
        }
    }

    private async Task SendAsync(Producer producer, int number)
    {
        await producer.ProduceAsync(new ProducerRecord(Topic, new byte[10]) { Partition = number % Partitions });
        records[number] = records[number] with { Wait = TimeSpan.FromTicks(World.NowTicks - records[number].SentTicks) };
    }
}
