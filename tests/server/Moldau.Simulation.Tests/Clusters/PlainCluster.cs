using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Runs brokers 1 to 3 in three racks on a quick network, with one partition that broker 1 leads. The test sends each request.</summary>
internal sealed class PlainCluster
{
    public static readonly TopicPartition Name = new("plain", 0);
    public static readonly string[] WithOwnController = [.. Enumerable.Repeat(SimulatedCluster.Broker, 3), SimulatedCluster.Controller];

    private static readonly Partition OnWire = new(Name.Topic, 0);

    private PlainCluster(SimulatedWorld world, string[] roles, string[] settings)
    {
        World = world;
        world.Weather.LatencyMax = world.Weather.FlushMax = TimeSpan.FromMilliseconds(1);
        (world.Weather.SpikePermille, world.Weather.PacketBytesMax, world.Weather.WindowBytes) = (0, 16_384, 1024 * 1024);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = "2",
            ["offsets.topic.num.partitions"] = "3",
            [SimulatedNode.Demotion] = "true",
        };
        foreach (string[] setting in settings.Select(static each => each.Split('=')))
            properties[setting[0]] = setting[1];
        Cluster = new SimulatedCluster(world, roles, properties);
        foreach ((int index, SimulatedNode node) in Cluster.Nodes.Index())
            (node.Properties["broker.rack"], node.Properties["log.dirs"], node.Reports.Warned) = (
                $"rack{index + 1}",
                SimulatedCluster.Data,
                Warnings.Add
            );
        Client = ManagedClient.On(world.Driver, Cluster.Servers);
    }

    public SimulatedWorld World { get; }

    public SimulatedCluster Cluster { get; }

    public KafkaClient Client { get; }

    public List<string> Warnings { get; } = [];

    /// <summary>Gets the partition in the latest metadata of any node.</summary>
    public PartitionRegistration Partition =>
        Cluster
            .Nodes.Select(static node => node.Running?.Context.Metadata)
            .OfType<MetadataCache>()
            .MaxBy(static metadata => metadata.Image.Provenance.LastContainedOffset)!
            .Image.Topics.Find(Name.Topic)!
            .Partition(0)!;

    public SimulatedNode this[int id] => Cluster.Nodes[id - 1];

    public static void Run(ulong seed, Func<PlainCluster, Task> scenario) =>
        Run(seed, [.. Enumerable.Repeat(SimulatedCluster.Both, 3)], [], scenario);

    public static void Run(ulong seed, string[] roles, string[] settings, Func<PlainCluster, Task> scenario)
    {
        using SimulatedWorld world = new(seed);
        world.Run(async () =>
        {
            var plain = new PlainCluster(world, roles, settings);
            await plain.StartAsync();
            await TopicKeeper.CreateAsync(
                world.Driver,
                plain.Client,
                new NewTopic(Name.Topic, -1, -1)
                {
                    Assignment =
                    [
                        [1, 2, 3],
                    ],
                }
            );
            await plain.PassAsync(1);
            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 0));
            await scenario(plain);
        });
    }

    public Task PassAsync(double seconds) => World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Waits until a condition holds, and fails if that takes longer than some simulated seconds.</summary>
    public async Task UntilAsync(double seconds, Func<bool> condition)
    {
        for (long end = World.NowTicks + TimeSpan.FromSeconds(seconds).Ticks; !condition(); await PassAsync(0.01))
        {
            if (World.NowTicks >= end)
                Assert.Fail($"not within {seconds} s: {string.Join(Environment.NewLine, Warnings.TakeLast(5))}");
        }
    }

    public async Task<TResponse> AskAsync<TResponse>(int broker, IRequest<TResponse> request, short version)
        where TResponse : IResponse, new()
    {
        await using WireConnection connection = await WireConnection.OpenAsync(
            World.Driver,
            $"{this[broker].Host.Address}",
            SimulatedNode.Port
        );
        return await connection.AskAsync(request, version);
    }

    /// <summary>Writes a record whose value is a number.</summary>
    public async Task<ErrorCode> ProduceAsync(int broker, short acks, int number, int keyBytes = 100)
    {
        long nowMs = World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        ProduceRequest request = Requests.Produce(OnWire, Requests.Batch([$"{number}"], keyBytes, nowMs, new()));
        request.Acks = acks;
        return (ErrorCode)(await AskAsync(broker, request, Requests.ProduceVersion)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    public async Task<FetchResponse.PartitionData> FetchAsync(int broker, long offset, string rack = "")
    {
        FetchRequest request = Requests.Fetch([(OnWire, offset)], maxWaitMs: 100);
        request.RackId = rack;
        return (await AskAsync(broker, request, Requests.FetchVersion)).Responses[0].Partitions[0];
    }

    /// <summary>Returns the committed values of the current leader.</summary>
    public async Task<List<string>> ReadAsync()
    {
        List<string> values = [];
        while (Requests.Content(OnWire, (await FetchAsync(Partition.Leader, values.Count)).Records, values.Count) is [_, ..] next)
            values.AddRange(next.Select(static each => each.Value));
        return values;
    }

    /// <summary>Leaves a broker 200 kB, which suffice for its metadata.</summary>
    public void FillDisk(int broker)
    {
        SimulatedDisk disk = this[broker].Host.Disk;
        disk.CapacityBytes = long.MaxValue;
        disk.CapacityBytes -= disk.FreeBytes(SimulatedCluster.Data) - 200_000;
    }

    public async Task ReassignAsync(params int[] replicas) =>
        (await Client.Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [Name] = replicas }))[0]
            .ThrowIfFailed();

    /// <summary>Makes the first of the replicas the leader.</summary>
    public async Task ElectAsync(params int[] replicas)
    {
        await ReassignAsync(replicas);
        (await Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Preferred, [Name]))[0].ThrowIfFailed();
    }

    private async Task StartAsync()
    {
        foreach ((int index, SimulatedNode node) in Cluster.Nodes.Index())
        {
            var options = new FormatOptions
            {
                ClusterId = "MkU3OEVBNTcwNTJENDM2Qg",
                NodeId = (BrokerId)(index + 1),
                Directories = node.Directories,
                MetadataDirectory = SimulatedCluster.Data,
                IsController = Cluster.ControllerIds.Contains(index + 1),
                HasConfiguredVoters = true,
            };
            await new StorageFormatter(node.Host.Disk, World.Driver.Scheduler).FormatAsync(options);
        }

        _ = Cluster.SuperviseAsync();
        await UntilAsync(30, () => Cluster.Nodes.All(static node => node.IsServing));
    }
}
