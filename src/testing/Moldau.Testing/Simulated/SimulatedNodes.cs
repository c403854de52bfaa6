using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Hosting;
using Moldau.Simulation;
using Moldau.Testing.Disks;
using Moldau.Testing.Nodes;

namespace Moldau.Testing.Simulated;

/// <summary>Runs the nodes of a <see cref="SimulatedKafka"/>, each on a machine of its own. Nodes are counted from 1.</summary>
internal sealed class SimulatedNodes
{
    private const int NodesMax = 5,
        Port = 9092,
        ControllerPort = 9093,
        SecuredPort = 9094;

    private readonly SimulatedWorld world;
    private readonly Machines machines;
    private readonly SimulatedKafkaOptions options;
    private readonly IRequestFilter filter;
    private readonly NodeAddress[] addresses;
    private readonly BrokerNode?[] serving;
    private readonly bool[] areFull;
    private readonly LimitedFileSystem?[] disks;
    private readonly HashSet<SimulatedProcess> ended = [];

    public SimulatedNodes(SimulatedWorld world, Machines machines, SimulatedKafkaOptions options, IRequestFilter filter)
    {
        if (options.Nodes is < 1 or > NodesMax)
            throw new KafkaServerException($"Nodes = {options.Nodes}: expected 1 to {NodesMax}");
        (this.world, this.machines, this.options, this.filter) = (world, machines, options, filter);
        addresses =
        [
            .. Enumerable
                .Range(1, options.Nodes)
                .Select(static node => new NodeAddress(string.Create(CultureInfo.InvariantCulture, $"kafka{node}"), Port, ControllerPort)),
        ];
        Security = new TestSecurity(usesTls: false, options.Users);
        serving = new BrokerNode?[options.Nodes];
        disks = new LimitedFileSystem?[options.Nodes];
        areFull = new bool[options.Nodes];
        if (options.HasStore)
            Store = new(world.Driver.Scheduler, world.Seed)
            {
                Latency = TimeSpan.FromMilliseconds(10),
                Jitter = TimeSpan.FromMilliseconds(40),
            };
    }

    /// <summary>Gets the object store; null if the cluster has none.</summary>
    public SimulatedObjectStore? Store { get; }

    /// <summary>Gets the nodes that have started. One that has ended since may still be among them.</summary>
    public IEnumerable<BrokerNode> Running => serving.OfType<BrokerNode>();

    /// <summary>Gets the number of nodes.</summary>
    public int Count => addresses.Length;

    /// <summary>Gets the addresses of all nodes for clients.</summary>
    public IReadOnlyList<string> Servers => [.. addresses.Select(node => $"{node.Host}:{(Security.IsOn ? SecuredPort : node.Port)}")];

    /// <summary>Gets their addresses without SASL.</summary>
    public IReadOnlyList<string> PlaintextServers => [.. addresses.Select(static node => $"{node.Host}:{node.Port}")];

    /// <summary>Gets how clients connect to <see cref="Servers"/>.</summary>
    public TestSecurity Security { get; }

    /// <summary>Returns the machine of a node.</summary>
    public SimulatedHost HostOf(int node) =>
        node >= 1 && node <= Count
            ? machines.Of(addresses[node - 1].Host)
            : throw new ArgumentOutOfRangeException(nameof(node), node, $"expected a node from 1 to {Count}");

    /// <summary>Starts all nodes at once, because none is ready before a majority is.</summary>
    public Task StartAllAsync() => Task.WhenAll(Enumerable.Range(1, Count).Select(StartAsync));

    /// <summary>Starts a node that is not running. Completes when it serves clients, or has ended again.</summary>
    /// <exception cref="KafkaServerException">The node refuses to start.</exception>
    public async Task StartAsync(int node)
    {
        SimulatedHost host = HostOf(node);
        if (host.Process is { } last)
        {
            if (!ended.Contains(last))
                return;
            host.Kill();
        }

        NodeOptions configured = NodeSettings.Of(node, addresses, options, (Security, SecuredPort));
        SimulatedProcess process = host.Start();
        var disk = new LimitedFileSystem(process.Files) { IsFull = areFull[node - 1] };
        disks[node - 1] = disk;
        var created = new BrokerNode(
            configured,
            process.Transport,
            disk,
            process.Scheduler,
            world.Trace.Lines is null ? NullLoggerFactory.Instance : new TraceLoggers(world, host)
        )
        {
            RequestFilter = filter,
            ServeMonitor = MonitoringServer.Start,
            Store = Store,
        };
        Exception? failure = null;
        await Task.WhenAny(process.Scheduler.Start("start", StartCreatedAsync), process.Ended);
        if (failure is not null)
        {
            host.Kill();
            throw new KafkaServerException($"node {node} does not start: {failure.Message}", failure);
        }

        async Task StartCreatedAsync()
        {
            try
            {
                await created.StartAsync();
            }
            catch (Exception e) when (e is IOException or NodeStartException)
            {
                failure = e;
                return;
            }

            serving[node - 1] = created;
            _ = process.Scheduler.Start("watch", () => WatchAsync(node, created, process));
        }
    }

    /// <summary>Stops a node in order.</summary>
    public async Task StopAsync(int node)
    {
        SimulatedHost host = HostOf(node);
        if (host.Process is not { } process || serving[node - 1] is not { } stopping)
            return;
        serving[node - 1] = null;
        await Task.WhenAny(process.Scheduler.Start("stop", stopping.StopAsync), process.Ended);
        if (host.Process == process)
            host.Kill();
    }

    /// <summary>Ends the process of a node.</summary>
    public void Kill(int node)
    {
        HostOf(node).Kill();
        serving[node - 1] = null;
    }

    /// <summary>Turns off the machine of a node.</summary>
    public void CutPower(int node)
    {
        HostOf(node).PowerCut();
        serving[node - 1] = null;
    }

    /// <summary>Sets whether the disk of a node is full.</summary>
    public void SetDiskFull(int node, bool isFull)
    {
        _ = HostOf(node);
        areFull[node - 1] = isFull;
        if (disks[node - 1] is { } disk)
            disk.IsFull = isFull;
    }

    /// <summary>Returns whether all nodes serve clients and all partitions have a leader.</summary>
    public bool AreReady() => serving.All(static node => node is not null) && TestNodes.AreReady([.. serving.OfType<BrokerNode>()]);

    private async Task WatchAsync(int node, BrokerNode running, SimulatedProcess process)
    {
        if (await running.Completion != NodeExit.Failed)
            return;
        serving[node - 1] = null;
        ended.Add(process);
        // A node that cannot write metadata ends, which may take until the disk has space again. Everything else is a finding.
        if (!areFull[node - 1] && running.Failure?.Message.Contains(LimitedFileSystem.NoSpace, StringComparison.Ordinal) != true)
            world.Fail(new InvalidOperationException($"node {node} has ended by itself: {running.Failure?.Message}", running.Failure));
    }
}
