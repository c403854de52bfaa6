using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Partitions;
using Moldau.Hosting;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Runs a complete node on one simulated machine and its clients on another, on a single thread with virtual time. Each run is reproducible
/// from its seed.
/// </summary>
internal sealed class NodeWorld : IDisposable
{
    private const int Port = 9092;

    private NodeWorld(ulong seed, bool isWindows = false)
    {
        World = new SimulatedWorld(seed);
        Machine = World.AddHost("node", isWindows);
    }

    public SimulatedWorld World { get; }

    public SimulatedHost Machine { get; }

    /// <summary>Gets or sets what replaces the scheduler of the nodes that are started; null: nothing.</summary>
    public Func<IScheduler, IScheduler>? Threads { get; set; }

    /// <summary>Gets or sets the log of the nodes that are started. By default nothing is logged.</summary>
    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    /// <summary>Gets or sets what serves the metrics of the nodes that are started.</summary>
    public ServeMonitor? ServeMonitor { get; set; } = MonitoringServer.Start;

    /// <summary>Gets or sets the store of the nodes that are started. By default each that has tiered storage gets an empty one.</summary>
    public SimulatedObjectStore? Store { get; set; }

    /// <summary>Gets the node that was started last.</summary>
    public BrokerNode Node { get; private set; } = null!;

    public TimeProvider Time => World.Driver.Scheduler.Time;

    public IScheduler Scheduler => World.Driver.Scheduler;

    /// <summary>Starts a node with the given settings and runs a scenario.</summary>
    public static void Run(Func<NodeWorld, Task> scenario, params (string Key, string Value)[] settings) => Run(1, scenario, settings);

    /// <summary>Starts a node in a world with the given seed and runs a scenario.</summary>
    public static void Run(ulong seed, Func<NodeWorld, Task> scenario, params (string Key, string Value)[] settings)
    {
        using var world = new NodeWorld(seed);
        world.World.Run(async () =>
        {
            await world.StartNodeAsync(settings);
            await scenario(world);
        });
    }

    /// <summary>Runs a scenario that starts its nodes itself.</summary>
    public static void Prepare(Func<NodeWorld, Task> scenario, bool isWindows = false, TimeSpan? limit = null)
    {
        using var world = new NodeWorld(1, isWindows);
        world.World.Run(() => scenario(world), limit);
    }

    /// <summary>Starts a node, and its machine if necessary.</summary>
    public Task StartNodeAsync(params (string Key, string Value)[] settings) =>
        Create(settings).Scheduler.Start("start", () => Node.StartAsync());

    /// <summary>Returns why a node does not start.</summary>
    public async Task<NodeStartException> RefusedStartAsync(params (string Key, string Value)[] settings)
    {
        NodeStartException? refusal = null;
        await Create(settings)
            .Scheduler.Start("start", async () => refusal = await Assert.ThrowsAsync<NodeStartException>(() => Node.StartAsync()));
        return refusal!;
    }

    private SimulatedProcess Create((string Key, string Value)[] settings)
    {
        SimulatedProcess process = Machine.Process ?? Machine.Start();
        var given = new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["log.dirs"] = "/data",
            ["listeners"] = $"PLAINTEXT://node:{Port}",
            ["offsets.topic.replication.factor"] = "1",
            ["offsets.topic.num.partitions"] = "3",
        };
        foreach ((string key, string value) in settings)
            given[key] = value;
        IScheduler threads = Threads?.Invoke(process.Scheduler) ?? process.Scheduler;
        Node = new BrokerNode(NodeOptions.Parse(given), process.Transport, process.Files, threads, Loggers)
        {
            ServeMonitor = ServeMonitor,
            Store = (ObjectStores.IObjectStore?)Store ?? StoreOf(given, process),
        };
        return process;
    }

    /// <summary>Returns an empty store for a node that has tiered storage.</summary>
    public static MemoryObjectStore? StoreOf(Dictionary<string, string> settings, SimulatedProcess process) =>
        settings.ContainsKey("remote.log.storage.system.enable") ? new MemoryObjectStore(process.Scheduler.Time) : null;

    /// <summary>Stops the node like SIGTERM.</summary>
    public Task StopNodeAsync() => Machine.Process!.Scheduler.Start("stop", Node.StopAsync);

    /// <summary>Connects a client to the node.</summary>
    public async Task<RawClient> ConnectAsync(int port = Port) =>
        new(await World.Driver.Transport.ConnectAsync("node", port, default), Scheduler);

    /// <summary>Creates a topic through the controller.</summary>
    public async Task<Uuid> CreateTopicAsync(string name, int partitions = 1, params (string Key, string Value)[] configs)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 10_000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        topic.Name = name;
        topic.NumPartitions = partitions;
        topic.ReplicationFactor = 1;
        foreach ((string key, string value) in configs)
        {
            CreateTopicsRequest.CreatableTopicConfig config = topic.Configs.Add();
            config.Name = key;
            config.Value = value;
        }

        CreateTopicsResponse? response = await Node.Services.Controller.SendOwnAsync(request);
        Assert.NotNull(response);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Topics[0].ErrorCode);
        return response.Topics[0].TopicId;
    }

    /// <summary>Appends the marker of a committed transaction to the first partition of a topic, as a coordinator does.</summary>
    public Task AppendMarkerAsync(Uuid topicId) => Machine.Process!.Scheduler.Start("marker", async () =>
        {
            Assert.True(Node.Services.Partitions.TryGet(topicId, 0, out HostedPartition? partition));
            byte[] marker = ControlBatch.EndTxnMarker((ProducerId)1, 0, committed: true, 0, Now(), Offset.Zero, LeaderEpoch.None);
            Assert.Equal(ErrorCode.None, partition.Writer.Append(marker, AppendOrigin.Coordinator, 13).Error);
            partition.Appended();
            while (partition.HighWatermark < partition.Log.LogEndOffset)
                await Machine.Process!.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
        });

    /// <summary>Returns the time on the node's machine, in milliseconds since the epoch.</summary>
    public long Now() => Machine.Process!.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Dispose() => World.Dispose();
}
