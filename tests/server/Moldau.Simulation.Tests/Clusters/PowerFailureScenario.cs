using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// A cluster that loses power under load, perhaps again while it starts, and of which some machines stay off. Every partition must get a
/// leader among the others without an operator, and have every acknowledged record.
/// </summary>
internal sealed class PowerFailureScenario
{
    private const string Topic = "numbers";
    private const int Partitions = 6;
    private const short Replicas = 3;
    private static readonly TimeSpan Preparation = TimeSpan.FromMinutes(1);

    // The sessions of the nodes that stay off last for 9 s at a new controller.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly SimulatedNode[] lost;
    private readonly SortedDictionary<(int Partition, long Offset), string> acknowledged = [];

    private PowerFailureScenario(SimulatedWorld world, int nodes, int lostNodes)
    {
        this.world = world;
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = world.Random.Pick(["1", "2", "2"]),
        };
        cluster = new SimulatedCluster(world, [.. Enumerable.Repeat(SimulatedCluster.Both, nodes)], properties);
        SeededVolumes.AttachForJournals(world, Lies.Lie.None, cluster.Nodes);
        SeededVolumes.Attach(world, cluster.Nodes);
        int first = world.Random.Below(nodes);
        lost = [.. Enumerable.Range(first, lostNodes).Select(index => cluster.Nodes[index % nodes])];
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="nodes">The number of nodes, which are brokers and voters.</param>
    /// <param name="lostNodes">How many of them stay off: less than half, and less than the replicas of a partition.</param>
    /// <param name="lines">Receives the trace.</param>
    public static ulong Play(ulong seed, int nodes, int lostNodes, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Run(new PowerFailureScenario(world, nodes, lostNodes).RunAsync, TimeSpan.FromMinutes(10));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        Task supervising = Task.WhenAll(cluster.Nodes.Except(lost).Select(static node => node.SuperviseAsync())),
            away = Task.WhenAll(lost.Select(static node => node.SuperviseAsync()));
        await using (KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers))
        {
            await cluster.ServingAsync();
            await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Topic, Partitions, Replicas));
        }

        await WithinAsync(Preparation, cluster.FindTrouble);
        SimulatedHost producer = world.AddHost("producer");
        SimulatedProcess producing = producer.Start();
        _ = producing.Scheduler.Start("produce", () => ProduceAsync(producing));
        await PauseAsync(TimeSpan.FromSeconds(5));
        foreach (SimulatedNode node in lost)
            node.IsSupervised = false;
        for (int cuts = 1 + world.Random.Below(3); cuts > 0; cuts--)
        {
            foreach (SimulatedNode node in cluster.Nodes)
                node.Host.PowerCut();
            if (cuts > 1)
                await PauseAsync(TimeSpan.FromSeconds(15));
        }

        await WithinAsync(Patience, FindLeaderless);
        producer.Kill();

        // With fewer replicas in sync than min.insync.replicas, consumers do not see the last records yet.
        await away;
        foreach (SimulatedNode node in lost)
            node.IsSupervised = true;
        Task returned = Task.WhenAll(lost.Select(static node => node.SuperviseAsync()));
        await WithinAsync(Preparation, cluster.FindTrouble);
        await CheckAsync();
        foreach (SimulatedNode node in cluster.Nodes)
            node.IsSupervised = false;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Kill();
        await Task.WhenAll(supervising, returned);
    }

    private async Task ProduceAsync(SimulatedProcess process)
    {
        await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
        await using var producer = new Producer(
            client,
            new ProducerOptions { DeliveryTimeout = ManagedClient.Patience, BlockTimeout = ManagedClient.Patience }
        );
        for (int i = 0; ; i++)
        {
            Delivery delivery = await producer.EnqueueAsync(
                new ProducerRecord(Topic, Encoding.UTF8.GetBytes($"{i}")) { Partition = i % Partitions }
            );
            _ = NoteAsync(delivery, i % Partitions, $"{i}");
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(50));
        }
    }

    private async Task NoteAsync(Delivery delivery, int partition, string value)
    {
        DeliveryReport report = await delivery;
        if (report.Offset >= 0)
            acknowledged[(partition, report.Offset)] = value;
    }

    private string? FindLeaderless()
    {
        SimulatedNode[] left = [.. cluster.Nodes.Except(lost)];
        if (left.FirstOrDefault(static node => node.Running is null || !node.IsServing) is { } down)
            return $"{down.Host.Name} does not serve";
        foreach (SimulatedNode node in left)
        {
            MetadataImage image = node.Running!.Context.Metadata.Image;
            foreach ((int number, PartitionRegistration partition) in image.Topics.Find(Topic)!.Partitions)
            {
                if (!partition.HasLeader || lost.Contains(cluster.Nodes[partition.Leader - 1]))
                    return $"{node.Host.Name} shows {partition.Leader} as the leader of {Topic}-{number}; in sync {string.Join(',', partition.Isr)}, eligible {string.Join(',', partition.Elr)}, last known {string.Join(',', partition.LastKnownElr)}";
                if (partition.RecoveryState == LeaderRecoveryState.Recovering)
                    return $"{Topic}-{number} had an unclean election";
            }
        }

        return null;
    }

    private async Task CheckAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([.. Enumerable.Range(0, Partitions).Select(static number => new TopicPartition(Topic, number))]);
        SortedDictionary<(int Partition, long Offset), string> missing = new(acknowledged);
        long end = world.NowTicks + Preparation.Ticks;
        while (missing.Count > 0)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException(
                    $"{missing.Count} of {acknowledged.Count} acknowledged records are missing: {missing.First()}"
                );
            foreach (ConsumedRecord record in await ManagedClient.PollAsync(consumer, TimeSpan.FromMilliseconds(500)))
            {
                string value = Encoding.UTF8.GetString(record.Value.Span);
                var place = (record.Partition.Partition, record.Offset);
                if (missing.TryGetValue(place, out string? expected) && expected != value)
                    throw new BrokenPromiseException($"{record.Partition} has {value} at {record.Offset}, and {expected} was acknowledged");
                missing.Remove(place);
            }
        }
    }

    private async Task WithinAsync(TimeSpan limit, Func<string?> findTrouble)
    {
        long end = world.NowTicks + limit.Ticks;
        while (findTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"after {limit.TotalSeconds} s, {trouble}");
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    private Task PauseAsync(TimeSpan most) => world.Driver.Scheduler.Delay(world.Random.Between(TimeSpan.Zero, most));
}
