using Moldau.Client;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Transactions;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Runs the clients of <see cref="CorruptionScenario"/>, and in the end compares the cluster with what they were told.</summary>
internal sealed class Workload
{
    private const string Group = "offsets",
        Payer = "payer";

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly CorruptionPlan plan;
    private readonly RecordChecks checks;
    private readonly GroupLedger offsets = new();
    private readonly List<(string Name, Task Task)> working = [];
    private KeyWriter? recreator;

    public Workload(SimulatedWorld world, SimulatedCluster cluster, CorruptionPlan plan)
    {
        (this.world, this.cluster, this.plan) = (world, cluster, plan);
        Ledger = new ClusterLedger { Servers = cluster.Servers };
        checks = new RecordChecks(plan, Ledger);
    }

    public ClusterLedger Ledger { get; }

    public RecordChecks Checks => checks;

    public List<SimulatedHost> Clients { get; } = [];

    /// <summary>Gets or sets whether the clients are to come to their end.</summary>
    public bool IsEnding { get; set; }

    /// <summary>Starts all clients.</summary>
    public void Start(Exposure exposure)
    {
        Start("producer", process => ProduceAsync(process, CorruptionPlan.Events));
        Start("traveller", process => ProduceAsync(process, CorruptionPlan.Moving));
        Start("writer", process => new KeyWriter(process, cluster, plan).OverwriteAsync(checks.Table, () => !IsEnding));
        Start("recreator", process => (recreator = new KeyWriter(process, cluster, plan)).RecreateAsync(process.Random.Below(4)));
        Start("committer", process => Committer(process).RunAsync(CorruptionPlan.Lasting, 5 + process.Random.Below(25)));
        TopicPartition[] moving = [new(CorruptionPlan.Moving.Topic, 0)];
        Start("mover", process => new ReplicaMover(process, cluster, moving, replicas: 2).RunAsync(process.Random.Below(10)));
        Start(Payer, process =>
            new TransactionalClient(process, cluster, checks.Transactions, CorruptionPlan.Payments.Topic, 1, process.Random.Chance(500))
            {
                TimeoutMs = process.Random.Pick([2000, 10_000]),
                StallPermille = 100,
            }.RunAsync(8 + process.Random.Below(15))
        );
        foreach (SimulatedNode node in cluster.Nodes)
        {
            SimulatedProcess process = AddClient($"reader-of-{node.Host.Name}");
            var reader = new ReplicaReader(process, Ledger, checks)
            {
                LongestPause = TimeSpan.FromMilliseconds(world.Random.Pick([300, 3000])),
                Route = () => Task.FromResult(node.Host.Name),
                Watch = partition => exposure.Watch(node, partition),
            };
            process.Scheduler.Start("read", reader.RunAsync);
        }
    }

    /// <summary>Returns which client still works; null if none does.</summary>
    public string? FindUnfinished() => working.Find(static each => !each.Task.IsCompleted).Name is { } name ? $"{name} is not done" : null;

    /// <summary>Ends the clients, and checks every replica and the committed offsets.</summary>
    public async Task CompareAsync()
    {
        Clients.ForEach(static client => client.Kill());
        checks.Passing = recreator!.Life;
        foreach (
            Partition partition in checks.Passing is null ? CorruptionPlan.Lasting : [.. CorruptionPlan.Lasting, CorruptionPlan.Passing]
        )
        {
            var replicas = Healing.Replicas(cluster).Where(each => each.Replica.Name.Topic == partition.Topic).ToList();
            long end = replicas.Max(static each => each.Replica.HighWatermark);
            foreach (string node in replicas.Select(static each => each.Node.Host.Name))
            {
                var reader = new ReplicaReader(world.Driver, Ledger, checks) { Route = () => Task.FromResult(node) };
                checks.Compare(partition, node, await reader.ReadAllAsync(partition, end));
            }
        }

        await Committer(world.Driver).CheckAsync(CorruptionPlan.Lasting);
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        var paid = await client.Admin.Groups.OffsetsAsync(TransactionalClient.GroupOf(Payer));
        checks.Transactions.CompareOffset(Payer, paid.Select(static offset => offset.Offset).DefaultIfEmpty(-1).First());
    }

    // Short-lived producers, so that snapshots have some that the latest batches do not show.
    private async Task ProduceAsync(SimulatedProcess process, Partition partition)
    {
        for (int round = 0; round < 6 && !IsEnding; round++)
        {
            await new IdempotentProducer(process, Ledger, partition.Topic)
            {
                Name = $"{process.Host.Name}-{round}",
                IsTiered = plan.IsTiered,
                Only = partition.Index,
                KeySizes = [0, 20, 100],
                LongestPause = TimeSpan.FromSeconds(3),
                Route = () => new ClusterRoutes(process, cluster).LeaderOfAsync(partition),
            }.RunAsync(5 + process.Random.Below(25));
        }
    }

    private OffsetKeeper Committer(SimulatedProcess process) =>
        new(process, Ledger, offsets, Group)
        {
            LongestPause = TimeSpan.FromSeconds(2),
            Route = () => new ClusterRoutes(process, cluster).CoordinatorOfAsync(Group),
        };

    private void Start(string name, Func<SimulatedProcess, Task> work)
    {
        SimulatedProcess process = AddClient(name);
        working.Add((name, process.Scheduler.Start(name, () => work(process))));
    }

    private SimulatedProcess AddClient(string name)
    {
        SimulatedHost host = world.AddHost(name);
        Clients.Add(host);
        return host.Start();
    }
}
