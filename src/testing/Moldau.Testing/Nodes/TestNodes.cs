using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Testing.Disks;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Runs the nodes of a <see cref="TestKafka"/>, each with its own network and disk, and does to them what happens to real ones. Nodes are
/// counted from 1. Each node is used by one caller at a time.
/// </summary>
internal sealed class TestNodes : IAsyncDisposable
{
    private const int NodesMax = 5;

    private readonly TestKafkaOptions options;
    private readonly TestClock clock;
    private readonly RequestFaults faults;
    private readonly List<PortReservation> ports = [];
    private readonly NodeAddress[] addresses;
    private readonly int[] clientPorts;
    private readonly ClusterNodes nodes;
    private readonly LimitedFileSystem[] disks;
    private readonly MemoryObjectStore? store;
    private readonly NodeNetwork?[] networks;
    private readonly NodeClock?[] clocks;
    private readonly long[] pausedAt;
    private readonly Task[] endings;
    private readonly CancellationTokenSource disposed = new();

    public TestNodes(TestKafkaOptions options, TestClock clock, RequestFaults faults)
    {
        if (options.Nodes is < 1 or > NodesMax)
            throw new KafkaServerException($"Nodes = {options.Nodes}: expected 1 to {NodesMax}");
        (this.options, this.clock, this.faults) = (options, clock, faults);
        Security = new TestSecurity(options.Tls, options.Users);
        IFileSystem disk = options.DataDirectory is null ? new MemoryFileSystem(clock) : new PhysicalFileSystem();
        addresses = [.. Enumerable.Range(0, options.Nodes).Select(_ => new NodeAddress("127.0.0.1", Reserve(), Reserve()))];
        clientPorts = [.. addresses.Select(node => Security.IsOn ? Reserve() : node.Port)];
        disks = [.. addresses.Select(_ => new LimitedFileSystem(disk))];
        store = options.Store == TestKafkaOptions.MemoryStore ? new MemoryObjectStore(clock, options.Store) : null;
        networks = new NodeNetwork?[options.Nodes];
        clocks = new NodeClock?[options.Nodes];
        pausedAt = new long[options.Nodes];
        endings = [.. addresses.Select(static _ => Task.CompletedTask)];
        nodes = new ClusterNodes(options.Nodes, Create, TestServices.Of(options));
    }

    /// <summary>Gets the addresses of all nodes for clients, running or not.</summary>
    public string BootstrapServers => string.Join(',', addresses.Zip(clientPorts, static (node, port) => $"{node.Host}:{port}"));

    /// <summary>Gets their addresses without TLS and SASL.</summary>
    public string PlaintextServers => string.Join(',', addresses.Select(static node => $"{node.Host}:{node.Port}"));

    /// <summary>Gets how clients connect to <see cref="BootstrapServers"/>.</summary>
    public TestSecurity Security { get; }

    /// <summary>Gets the nodes that are running.</summary>
    public IEnumerable<BrokerNode> Running => nodes.Running;

    /// <summary>Gets the address of the schema registry; null if there is none.</summary>
    public string? RegistryUrl => nodes.ServiceAddresses.FirstOrDefault(static each => each.Name == BuiltInServices.Registry.Name).Address;

    /// <summary>Starts all nodes and their services.</summary>
    /// <exception cref="TimeoutException">They are not ready in time, and have been stopped.</exception>
    public Task StartAllAsync() =>
        StartInTimeAsync(
            async cancellation =>
            {
                if (nodes.Count > 1)
                    await FormatAsync();
                await nodes.StartAllAsync(cancellation);
            },
            "the nodes are"
        );

    /// <summary>Starts a node that was stopped or killed, with its data. Does nothing if it is running.</summary>
    /// <exception cref="TimeoutException">It is not ready in time, and has been stopped.</exception>
    public async Task StartAsync(int node)
    {
        await endings[Index(node)];
        if (!nodes.IsRunning(node))
            await StartInTimeAsync(cancellation => nodes.StartAsync(node, cancellation), $"node {node} is");
    }

    /// <summary>Stops a node in order: it hands over its partitions first.</summary>
    public async Task StopAsync(int node)
    {
        networks[Index(node)]?.Resume();
        await nodes.StopAsync(node);
        clocks[node - 1]?.End();
    }

    /// <summary>
    /// Ends a node as the end of its process does. Its clients notice that before this method returns. If the others do not replace it in
    /// time, its next start or the end of the cluster throws.
    /// </summary>
    public void Kill(int node)
    {
        if (networks[Index(node)] is not { } network || nodes.Find(node) is not { } killed || !endings[node - 1].IsCompleted)
            return;
        Task replaced = IsolateAsync(node, killed, network);
        network.Resume();
        endings[node - 1] = Task.WhenAll(replaced, CrashAsync());

        async Task CrashAsync()
        {
            await nodes.CrashAsync(node);
            clocks[node - 1]?.End();
        }
    }

    /// <summary>Closes the connections of a node, and refuses others. The node goes on.</summary>
    /// <exception cref="TimeoutException">The others have a majority, but have not replaced the node in time.</exception>
    public Task CutAsync(int node) =>
        networks[Index(node)] is { } network && nodes.Find(node) is { } cut ? IsolateAsync(node, cut, network) : Task.CompletedTask;

    /// <summary>Allows a node that was cut off to connect again.</summary>
    public void Reconnect(int node) => networks[Index(node)]?.Reconnect();

    /// <summary>Holds back everything that a node sends and receives.</summary>
    public void Pause(int node)
    {
        if (networks[Index(node)] is not { Paused: null } network)
            return;
        pausedAt[node - 1] = clock.GetTimestamp();
        network.Pause();
    }

    /// <summary>
    /// Has the others replace each node whose pause has outlasted an election and a session. On a busy machine the clock moves faster than
    /// they can act, and a controller that is elected late would restart the session.
    /// </summary>
    /// <exception cref="TimeoutException">The others have a majority, but have not replaced such a node in time.</exception>
    public async Task ReplaceOverdueAsync()
    {
        for (int node = 1; node <= nodes.Count; node++)
        {
            if (networks[node - 1]?.Paused is not { } pause || nodes.Find(node) is not { } paused)
                continue;
            NodeOptions configured = paused.Context.Options;
            long limitMs =
                (long)configured.Values.Get(QuorumKeys.ControllerQuorumFetchTimeoutMs)
                + configured.Values.Get(NodeKeys.BrokerSessionTimeoutMs);
            if (
                clock.GetElapsedTime(pausedAt[node - 1]).TotalMilliseconds >= limitMs
                && Reachable().Any(other => other.Context.Metadata.Image.Cluster.IsActive(configured.NodeId))
            )
                await new Failover(paused, nodes, Reachable).RunAsync(isObsolete: () => pause.IsCompleted, options.Timeout);
        }
    }

    /// <summary>Ends a pause.</summary>
    public void Resume(int node) => networks[Index(node)]?.Resume();

    /// <summary>Sets whether the disk of a node is full.</summary>
    public void SetDiskFull(int node, bool isFull) => disks[Index(node)].IsFull = isFull;

    /// <summary>
    /// Returns whether all running nodes serve clients and all partitions have a leader, as far as the nodes that can be reached know.
    /// </summary>
    public bool AreReady() => AreReady([.. Reachable()]);

    /// <summary>Returns whether these nodes serve clients and all partitions have a leader, as far as they know.</summary>
    public static bool AreReady(IReadOnlyList<BrokerNode> nodes) =>
        nodes.All(node =>
        {
            MetadataImage image = node.Context.Metadata.Image;
            return nodes.All(other => image.Cluster.IsActive(other.Context.Options.NodeId))
                && image.Topics.All.All(static topic => topic.Partitions.All(static partition => partition.Value.HasLeader));
        });

    /// <summary>Returns whether a node that can be reached knows no leader of the quorum.</summary>
    public bool AreElecting() => Reachable().Any(static node => node.Part<QuorumPart>().Raft.Status.LeaderId < 0);

    /// <summary>Ends all nodes. Data in memory needs no orderly end.</summary>
    public async ValueTask DisposeAsync()
    {
        disposed.Cancel();
        foreach (NodeNetwork? network in networks)
            network?.Resume();
        await nodes.StopServicesAsync();
        Task ended = Task.WhenAll(endings);
        await Task.WhenAny(ended);
        if (options.DataDirectory is null)
            await Task.WhenAll(Enumerable.Range(1, nodes.Count).Select(nodes.CrashAsync));
        else
            await nodes.StopAllAsync();
        foreach (NodeClock? time in clocks)
            time?.End();
        ports.ForEach(static port => port.Dispose());
        await ended;
    }

    private IEnumerable<BrokerNode> Reachable() =>
        nodes.Running.Where(node => networks[node.Context.Options.NodeId - 1] is { IsReachable: true });

    // A start that takes too long is cancelled, because the cluster could not end a node that is not running yet.
    private async Task StartInTimeAsync(Func<CancellationToken, Task> start, string what)
    {
        using var late = new CancellationTokenSource(options.StartTimeout, TestClock.Real);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, disposed.Token);
        try
        {
            await start(either.Token);
        }
        catch (Exception e) when (late.IsCancellationRequested)
        {
            throw new TimeoutException($"{what} not ready after {options.StartTimeout.TotalSeconds:0.#} s", e);
        }
        catch (Exception e) when (e is ConfigException or NodeStartException)
        {
            throw new KafkaServerException(e.Message, e);
        }
    }

    private BrokerNode Create(int node)
    {
        BrokerNode? created = null;
        NodeOptions configured = NodeSettings.Of(node, addresses, options, (Security, clientPorts[node - 1]));
        if (node == 1)
            TestServices.WarnOfOthers(configured, options);
        // A run that has failed has not ended its timers.
        clocks[node - 1]?.End();
        var time = new NodeClock(clock);
        clocks[node - 1] = time;
        var scheduler = new PoolScheduler(time, (loop, failure) =>
            created!.Fail(new InvalidOperationException($"{loop}: {failure.Message}", failure))
        );
        var network = new NodeNetwork(NodeHost.NewTransport(configured, null, scheduler));
        networks[node - 1] = network;
        return created = new BrokerNode(
            configured,
            network,
            disks[node - 1],
            scheduler,
            nodes.Count == 1 ? options.LoggerFactory : new NodeLog(options.LoggerFactory, node)
        )
        {
            RequestFilter = faults,
            ServeMonitor = MonitoringServer.Start,
            Store = store,
            StoreProviders = options.StoreProviders,
        };
    }

    // The nodes of a new cluster would otherwise first agree on its id.
    private async Task FormatAsync()
    {
        string? cluster = null;
        for (int node = 1; node <= nodes.Count; node++)
        {
            NodeOptions configured = NodeSettings.Of(node, addresses, options, (Security, clientPorts[node - 1]));
            var formatter = new StorageFormatter(disks[node - 1], new PoolScheduler(clock, static (_, _) => { }));
            cluster ??= formatter.NewId().ToString();
            await formatter.EnsureFormattedAsync(
                new FormatOptions
                {
                    ClusterId = "",
                    NewClusterId = cluster,
                    NodeId = (BrokerId)node,
                    Directories = configured.LogDirs,
                    MetadataDirectory = configured.MetadataLogDir,
                    IsController = node <= ClusterSettings.VotersMax,
                    HasConfiguredVoters = true,
                }
            );
        }
    }

    private Task IsolateAsync(int node, BrokerNode gone, NodeNetwork network)
    {
        network.Cut();
        return new Failover(gone, nodes, Reachable).RunAsync(
            isObsolete: () => disposed.IsCancellationRequested || networks[node - 1] != network || !network.IsCut,
            options.Timeout
        );
    }

    private int Index(int node) =>
        node >= 1 && node <= addresses.Length
            ? node - 1
            : throw new ArgumentOutOfRangeException(nameof(node), node, $"expected a node from 1 to {addresses.Length}");

    private int Reserve()
    {
        var port = new PortReservation();
        ports.Add(port);
        return port.Port;
    }
}
