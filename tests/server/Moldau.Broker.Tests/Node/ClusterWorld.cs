using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Node;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Hosting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Runs several whole nodes, each on a machine of its own, and their clients on another, on a single thread with virtual time. The nodes
/// are brokers and voters, or the first three are brokers and the others controllers.
/// </summary>
internal sealed class ClusterWorld : IDisposable
{
    public const int ClientPort = 9092,
        ControllerPort = 9093;
    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";

    private readonly (string Key, string Value)[] settings;
    private readonly int brokers;
    private readonly BrokerNode?[] nodes;

    private ClusterWorld(ulong seed, int brokers, int controllers, (string Key, string Value)[] settings)
    {
        int count = brokers + controllers;
        World = new SimulatedWorld(seed);
        this.brokers = brokers;
        this.settings = settings;
        nodes = new BrokerNode?[count];
        Machines = [.. Enumerable.Range(1, count).Select(id => World.AddHost($"node{id}"))];
    }

    public SimulatedWorld World { get; }

    /// <summary>Gets the machines; the first one has node 1.</summary>
    public IReadOnlyList<SimulatedHost> Machines { get; }

    /// <summary>Gets or sets what replaces the scheduler of the nodes that are started; null: nothing.</summary>
    public Func<int, IScheduler, IScheduler>? Threads { get; set; }

    /// <summary>Gets or sets what receives the failure of a start; null: it fails the test.</summary>
    public Action<IOException>? StartFailed { get; set; }

    /// <summary>Gets or sets what is called if a node refuses to start; null if that fails the test.</summary>
    public Action<NodeStartException>? StartRefused { get; set; }

    /// <summary>Gets or sets a function that returns the logger factory of each node that is started; null for none.</summary>
    public Func<int, ILoggerFactory>? Logs { get; set; }

    /// <summary>
    /// Starts three nodes, which are brokers and voters, and runs a scenario. In the values of the settings <c>{id}</c> stands for the id
    /// of the node.
    /// </summary>
    public static void Run(ulong seed, Func<ClusterWorld, Task> scenario, params (string Key, string Value)[] settings) =>
        Run(seed, 3, 0, StartAllAndRun(scenario), settings);

    /// <summary>Starts three brokers, nodes 1 to 3, and three controllers, nodes 4 to 6, and runs a scenario.</summary>
    public static void RunSeparate(ulong seed, Func<ClusterWorld, Task> scenario, params (string Key, string Value)[] settings) =>
        Run(seed, 3, 3, StartAllAndRun(scenario), settings);

    /// <summary>Runs a scenario that starts the nodes itself.</summary>
    public static void Run(
        ulong seed,
        int brokers,
        int controllers,
        Func<ClusterWorld, Task> scenario,
        params (string Key, string Value)[] settings
    )
    {
        using var cluster = new ClusterWorld(seed, brokers, controllers, settings);
        cluster.World.Run(() => scenario(cluster));
    }

    public BrokerNode Node(int id) => nodes[id - 1]!;

    /// <summary>Gets the node id of the active controller, as the first running node knows it.</summary>
    public int Controller => nodes.First(node => node is not null)!.Context.Metadata.ControllerId;

    /// <summary>Starts nodes at the same time.</summary>
    public async Task StartAllAsync(params IEnumerable<int> ids)
    {
        Task[] starts = [.. ids.Select(StartAsync)];
        foreach (Task start in starts)
            await start;
    }

    /// <summary>Formats the directory of a controller of a quorum whose voters are in the metadata log.</summary>
    public async Task FormatAsync(int id, InitialQuorum quorum, params IReadOnlyList<int> voters)
    {
        SimulatedProcess process = Machines[id - 1].Process ?? Machines[id - 1].Start();
        var options = new FormatOptions
        {
            ClusterId = ClusterId,
            NodeId = (BrokerId)id,
            Directories = ["/data"],
            MetadataDirectory = "/data",
            IsController = id > brokers,
            ControllerAddress = ($"node{id}", ControllerPort),
            Quorum = quorum,
            InitialControllers =
            [
                .. voters.Select(static voter => new InitialController(
                    (BrokerId)voter,
                    $"node{voter}",
                    ControllerPort,
                    new Uuid(voter, voter)
                )),
            ],
        };
        await process.Scheduler.Start("format", () => new StorageFormatter(process.Files, process.Scheduler).FormatAsync(options));
    }

    /// <summary>Formats the directory of a node as an earlier release would, with configured voters.</summary>
    /// <param name="id">The node.</param>
    /// <param name="release">The release; null for the newest.</param>
    /// <param name="scramUsers">Users as for <c>--add-scram</c>.</param>
    public async Task FormatAsync(int id, string? release, params IReadOnlyList<string> scramUsers)
    {
        SimulatedProcess process = Machines[id - 1].Process ?? Machines[id - 1].Start();
        var options = new FormatOptions
        {
            ClusterId = ClusterId,
            NodeId = (BrokerId)id,
            Directories = ["/data"],
            MetadataDirectory = "/data",
            IsController = brokers == nodes.Length || id > brokers,
            HasConfiguredVoters = true,
            ReleaseVersion = release,
            ScramCredentials = scramUsers,
        };
        await process.Scheduler.Start("format", () => new StorageFormatter(process.Files, process.Scheduler).FormatAsync(options));
    }

    /// <summary>Starts a node, and its machine if necessary.</summary>
    public Task StartAsync(int id) => StartWithAsync(id);

    /// <summary>Starts a node with settings of its own, which override those of the cluster.</summary>
    public async Task StartWithAsync(int id, params (string Key, string Value)[] own)
    {
        SimulatedProcess process = Machines[id - 1].Process ?? Machines[id - 1].Start();
        string clients = $"PLAINTEXT://node{id}:{ClientPort}",
            quorum = $"CONTROLLER://node{id}:{ControllerPort}";
        bool isCombined = brokers == nodes.Length;
        var given = new Dictionary<string, string>
        {
            ["node.id"] = $"{id}",
            ["log.dirs"] = "/data",
            ["process.roles"] =
                isCombined ? "broker,controller"
                : id <= brokers ? "broker"
                : "controller",
            ["listeners"] =
                isCombined ? $"{clients},{quorum}"
                : id <= brokers ? clients
                : quorum,
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = string.Join(
                ',',
                Enumerable
                    .Range(isCombined ? 1 : brokers + 1, isCombined ? brokers : nodes.Length - brokers)
                    .Select(voter => $"{voter}@node{voter}:{ControllerPort}")
            ),
            ["offsets.topic.num.partitions"] = "3",
        };
        foreach ((string key, string value) in settings.Concat(own))
        {
            if (value.Length == 0)
                given.Remove(key);
            else
                given[key] = value.Replace("{id}", $"{id}", StringComparison.Ordinal);
        }

        IScheduler threads = Threads?.Invoke(id, process.Scheduler) ?? process.Scheduler;
        BrokerNode node = new(
            NodeOptions.Parse(given),
            process.Transport,
            process.Files,
            threads,
            Logs?.Invoke(id) ?? NullLoggerFactory.Instance
        )
        {
            Store = NodeWorld.StoreOf(given, process),
            ServeMonitor = MonitoringServer.Start,
        };
        nodes[id - 1] = node;
        await process.Scheduler.Start("start", async () =>
        {
            try
            {
                await node.StartAsync();
            }
            catch (IOException failure) when (StartFailed is not null)
            {
                StartFailed(failure);
            }
            catch (NodeStartException refusal) when (StartRefused is not null)
            {
                StartRefused(refusal);
            }
        });
    }

    /// <summary>Stops a node like SIGTERM.</summary>
    public async Task StopAsync(int id)
    {
        await Machines[id - 1].Process!.Scheduler.Start("stop", Node(id).StopAsync);
        nodes[id - 1] = null;
    }

    /// <summary>Ends a node like kill -9.</summary>
    public void Kill(int id)
    {
        Machines[id - 1].Kill();
        nodes[id - 1] = null;
    }

    /// <summary>Connects a client to a node.</summary>
    public async Task<RawClient> ConnectAsync(int id, int port = ClientPort) =>
        new(await World.Driver.Transport.ConnectAsync($"node{id}", port, default), World.Driver.Scheduler);

    public void Dispose() => World.Dispose();

    private static Func<ClusterWorld, Task> StartAllAndRun(Func<ClusterWorld, Task> scenario) =>
        async cluster =>
        {
            await cluster.StartAllAsync(Enumerable.Range(1, cluster.nodes.Length));
            await scenario(cluster);
        };
}
