using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Health;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>A cluster whose brokers have one listener for clients and another one for each other. Called from the driver.</summary>
internal sealed class OutageCluster
{
    /// <summary>The port of the listener between brokers.</summary>
    public const int BrokerPort = 9094;

    private const string Broker = SimulatedCluster.Broker,
        Controller = SimulatedCluster.Controller,
        Both = SimulatedCluster.Both;

    private readonly SimulatedWorld world;

    /// <summary>Prepares nodes that have yet to be started.</summary>
    /// <param name="world">The world.</param>
    /// <param name="roles">The <c>process.roles</c> of each node.</param>
    public OutageCluster(SimulatedWorld world, IReadOnlyList<string> roles)
    {
        this.world = world;
        int brokers = roles.Count(static role => role != Controller);
        // Clusters whose only controller is a broker too are built to go on without that node.
        Replicas = (short)Math.Min(brokers, roles is [Both, Broker, ..] ? 2 : 3);
        string replicas = Replicas.ToString(CultureInfo.InvariantCulture),
            minIsr = Replicas == 3 ? "2" : "1";
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = minIsr,
            ["offsets.topic.num.partitions"] = "3",
            ["offsets.topic.replication.factor"] = replicas,
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.state.log.replication.factor"] = replicas,
            ["transaction.state.log.min.isr"] = minIsr,
            ["group.initial.rebalance.delay.ms"] = "0",
            ["metadata.max.idle.interval.ms"] = world.Random.Pick(["500", "0"]),
            ["replica.lag.time.max.ms"] = world.Random.Pick(["10000", "30000"]),
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
            ["inter.broker.listener.name"] = "INTERNAL",
        };
        // A session timeout that is set turns fast failover off.
        if (world.Random.Chance(300))
            properties["broker.session.timeout.ms"] = "9000";
        // The brokers of a single voter do not learn the cluster id, and have to be formatted.
        HasChangingVoters = roles.Count(static role => role != Broker) == 1 || world.Random.Chance(500);
        Nodes = new SimulatedCluster(world, roles, properties, HasChangingVoters);
        foreach (SimulatedNode broker in Nodes.Brokers)
            broker.Properties["listeners"] += $",INTERNAL://{broker.Host.Name}:{BrokerPort}";
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
    }

    /// <summary>Gets the roles that the nodes of a cluster may have.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> Layouts { get; } =
    [
        [Both, Both, Both],
        [Both, Both, Both],
        [Controller, Broker, Broker, Broker],
        [Controller, Broker],
        [Both, Broker, Broker],
        [Controller, Controller, Controller, Broker, Broker, Broker],
        [Both, Both, Both, Both, Both],
    ];

    public SimulatedCluster Nodes { get; }

    /// <summary>Gets the replication factor of all topics.</summary>
    public short Replicas { get; }

    /// <summary>Gets whether the voters are in the metadata log, so that an operator can change them.</summary>
    public bool HasChangingVoters { get; }

    /// <summary>Gets the nodes that may vote.</summary>
    public IReadOnlyList<SimulatedNode> Controllers => [.. Nodes.ControllerIds.Select(id => Nodes.Nodes[id - 1])];

    /// <summary>Starts the nodes, and waits until they are whole.</summary>
    public async Task StartAsync()
    {
        if (HasChangingVoters)
            await ChangingVoters.FormatAsync(world.Driver, Nodes);
        _ = Nodes.SuperviseAsync();
        await WithinHealingTimeAsync(Nodes.FindTrouble);
    }

    /// <summary>Waits until a function finds nothing wrong.</summary>
    public async Task WithinHealingTimeAsync(Func<string?> findTrouble)
    {
        long end = world.NowTicks + TimeSpan.FromMinutes(2).Ticks;
        while (findTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"two minutes after the last fault, {trouble}");
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Returns whether <c>moldau cluster status</c> finds the cluster healthy. Called from the process that asks.</summary>
    public async Task<bool> IsHealthyAsync(SimulatedProcess process)
    {
        await using var access = new OperatorAccess(process, Nodes.Servers);
        try
        {
            IReadOnlyList<string> problems = (await ClusterStatus.ReadAsync(access)).Problems;
            process.Note($"finds {problems.Count} problems: {string.Join("; ", problems)}");
            return problems.Count == 0;
        }
        catch (KafkaException failure)
        {
            process.Note($"gets no status: {failure.Message}");
            return false;
        }
    }

    private sealed class OperatorAccess(SimulatedProcess process, IReadOnlyList<string> servers) : IClusterAccess, IAsyncDisposable
    {
        public KafkaClient Client => field ??= CreateClient();

        public AdminClient Admin => Client.Admin;

        public TimeSpan Timeout => TimeSpan.FromSeconds(5);

        public CancellationToken Cancellation => CancellationToken.None;

        public TimeProvider Time => process.Scheduler.Time;

        public KafkaClient CreateClient() =>
            new(new ClientOptions { BootstrapServers = servers, OperationTimeout = Timeout }, process.Transport, process.Scheduler);

        public ValueTask DisposeAsync() => Client.DisposeAsync();
    }
}
