using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Transactions;
using Moldau.Simulation.Tests.Upkeep;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>
/// Contains the trace hash of a seed of <see cref="TierScenario"/>, its requests to the store, and the records that elections replaced.
/// </summary>
internal readonly record struct TierOutcome(ulong Hash, long Writes, long Reads, int Replaced);

/// <summary>
/// A cluster with tiered topics, while its store, machines, disks, clocks and network fail. Then quiet: everything is copied, every replica
/// serves the whole log, and the store has nothing else.
/// </summary>
internal sealed class TierScenario
{
    private const string Both = SimulatedCluster.Both,
        Broker = SimulatedCluster.Broker;
    private static readonly TimeSpan HealingTime = TimeSpan.FromMinutes(2),
        ClientTime = TimeSpan.FromMinutes(10);

    private static readonly IReadOnlyList<IReadOnlyList<string>> Layouts =
    [
        [Both, Both, Both],
        [Both, Both, Both],
        [Both, Both, Both, Broker],
        [Both, Both, Both, Broker],
        [SimulatedCluster.Controller, Both, Both, Broker, Broker],
    ];

    private readonly SimulatedWorld world;
    private readonly TierPlan plan;
    private readonly SimulatedCluster cluster;
    private readonly SimulatedObjectStore store;
    private readonly ClusterLedger ledger;
    private readonly SortedDictionary<Partition, TieredLedger> logs = [];
    private readonly TransactionLedger transactions = new();
    private readonly TierWatch watch;
    private readonly StoreAuditor auditor;
    private readonly List<SimulatedHost> clients = [];
    private readonly List<Task> working = [];
    private TierOperator? recreator;
    private bool isQuiet;

    private TierScenario(SimulatedWorld world, Lie lie)
    {
        this.world = world;
        plan = new TierPlan(world.Random);
        cluster = new SimulatedCluster(world, world.Random.Pick(Layouts), plan.DrawProperties(world.Random));
        SimulatedCluster.PreferWholeMessages(world);
        ledger = new ClusterLedger { Servers = cluster.Servers };
        foreach (Partition partition in plan.Lasting)
        {
            ledger.Of(partition).MayLoseRecords = plan.MayLoseRecords(partition.Topic);
            logs.Add(partition, new TieredLedger(partition, plan, ledger.Of(partition)));
        }

        watch = new TierWatch(world, cluster, logs);
        store = new SimulatedObjectStore(world.Driver.Scheduler, world.Random.Next())
        {
            Latency = TimeSpan.FromMilliseconds(5),
            PartBytes = world.Random.Pick([300, 1 << 20]),
        };
        auditor = new StoreAuditor(store.Memory, cluster, plan, watch);
        store.AfterRequest = request =>
        {
            world.Driver.Note($"has the object store do {request.Kind} of {request.Key}");
            auditor.Note(request);
            return lie.Store?.Invoke(store.Memory, request) ?? Task.CompletedTask;
        };
        foreach (SimulatedNode node in cluster.Nodes)
            node.Store = store;
        if (lie.Messages?.Invoke() is { } messages)
            world.Network.Seam = transport => new LyingTransport(transport, messages);
    }

    private IEnumerable<Partition> Tiered =>
        recreator!.Life is null ? plan.Lasting : [.. plan.Lasting, .. plan.PartitionsOf(TierPlan.Passing)];

    /// <summary>Plays a seed.</summary>
    public static TierOutcome Play(ulong seed, Lie lie, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        TierScenario scenario = new(world, lie);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(30));
        Func<StoreRequestKind, long> count = scenario.store.RequestsOf;
        return new(
            world.Trace.Hash,
            count(StoreRequestKind.Put),
            count(StoreRequestKind.Read),
            scenario.logs.Values.Sum(static log => log.Replaced)
        );
    }

    private async Task RunAsync()
    {
        world.Driver.Note($"plans: {plan}");
        Task supervising = cluster.SuperviseAsync();
        _ = world.Driver.Scheduler.Start(
            "watch",
            new ClusterWatch(world, cluster) { UncleanTopic = plan.IsUnclean ? TierPlan.Events : null }.RunAsync
        );
        _ = world.Driver.Scheduler.Start("watch starts", () => watch.RunAsync(clients));
        await CreateTopicsAsync();
        await WithinAsync(HealingTime, cluster.FindTrouble);
        StartProducers();
        StartReaders();
        StartOperators();
        await FailAsync();
        _ = world.Driver.Scheduler.Start("elect", new LostLeaders(world, cluster).RunAsync);
        await WithinAsync(HealingTime, cluster.FindTrouble);
        await WithinAsync(ClientTime, () =>
            working.FindIndex(static task => !task.IsCompleted) is >= 0 and var i ? $"task {i} is not done" : null
        );
        foreach (SimulatedHost client in clients)
            client.Kill();
        await SettleAsync();
        await CompareAsync();
        foreach (SimulatedNode node in cluster.Nodes)
            node.IsSupervised = false;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Kill();
        await supervising;
        LogComparison.Check(cluster);
    }

    private async Task CreateTopicsAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await cluster.ServingAsync();
        await TopicKeeper.CreateAsync(world.Driver, client, plan.Topic(TierPlan.Events));
        await TopicKeeper.CreateAsync(world.Driver, client, plan.Topic(TierPlan.Payments));
    }

    private async Task FailAsync()
    {
        var own = new TierFaults(world, cluster, store, plan, watch);
        var aimed = new AimedFaults(
            world,
            cluster,
            clients,
            world.Random.Pick([TierPlan.Events, "__remote_log_metadata"]),
            world.Random.Fork()
        );
        var faults = new ClusterFaults(world, cluster, clients, aimed) { KeepsPower = !plan.IsFlushed, Own = own.NextAsync };
        ledger.Acknowledged += faults.CountDown;
        using var ending = new CancellationTokenSource();
        Task troubling = own.TroubleStoreAsync(ending.Token);
        await faults.RunAsync(2 + world.Random.Below(8));
        ending.Cancel();
        await troubling;
        isQuiet = true;
    }

    private void StartProducers()
    {
        foreach (Partition partition in plan.PartitionsOf(TierPlan.Events))
        {
            Start($"producer{partition.Index}", process => ProduceAsync(process, partition));
            if (plan.IsUnclean)
                continue;
            Start($"repeater{partition.Index}", process =>
                new LateRepeater(process, ledger, partition, logs[partition])
                {
                    LongestPause = TimeSpan.FromSeconds(3),
                    Route = () => new ClusterRoutes(process, cluster).LeaderOfAsync(partition),
                }.RunAsync(() => !isQuiet)
            );
        }

        for (int i = world.Random.Below(3); i > 0; i--)
        {
            Start($"payer{i}", process =>
                new TransactionalClient(process, cluster, transactions, TierPlan.Payments, plan.Partitions, process.Random.Chance(500))
                {
                    TimeoutMs = process.Random.Pick([2000, 10_000]),
                    StallPermille = 60,
                }.RunAsync(4 + process.Random.Below(10))
            );
        }
    }

    // Short-lived producers, one after the other until the faults end: the earlier ones are known from the tier only.
    private async Task ProduceAsync(SimulatedProcess process, Partition partition)
    {
        for (int round = 0; round < 10 && !isQuiet; round++)
        {
            await new IdempotentProducer(process, ledger, partition.Topic)
            {
                Name = $"{process.Host.Name}-{round}",
                IsTiered = true,
                Only = partition.Index,
                KeySizes = [0, 20, 100],
                LongestPause = TimeSpan.FromSeconds(2),
                Route = () => new ClusterRoutes(process, cluster).LeaderOfAsync(partition),
            }.RunAsync(5 + process.Random.Below(25));
        }
    }

    private void StartReaders()
    {
        for (int i = world.Random.Below(2); i >= 0; i--)
        {
            SimulatedProcess process = AddClient($"reader{i}");
            var reader = new TierReader(process, ledger, logs, transactions)
            {
                LongestPause = TimeSpan.FromSeconds(1),
                Route = () => AnyBroker(process),
            };
            process.Scheduler.Start("read", reader.RunAsync);
        }
    }

    private void StartOperators()
    {
        TopicPartition[] partitions = [.. plan.Lasting.Select(static each => new TopicPartition(each.Topic, each.Index))];
        Start("mover", process => new Clusters.ReplicaMover(process, cluster, partitions, plan.Replicas).RunAsync(process.Random.Below(8)));
        Start("shuffler", async process =>
        {
            for (int i = process.Random.Below(5); i > 0; i--)
            {
                await process.Scheduler.Delay(process.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(8)));
                await new ReplicaShuffler(process, ledger, plan.Lasting, cluster.Nodes[0].Directories, static () => { })
                {
                    Route = () => AnyBroker(process),
                }.RunAsync(1);
            }
        });
        Start("changer", process => new TierOperator(process, cluster, plan).ChangeAsync(logs, process.Random.Below(5)));
        Start("recreator", process => (recreator = new TierOperator(process, cluster, plan)).RecreateAsync(process.Random.Below(3)));
    }

    private Task<string> AnyBroker(SimulatedProcess process) => Task.FromResult(process.Random.Pick(cluster.Brokers).Host.Name);

    private void Start(string name, Func<SimulatedProcess, Task> work)
    {
        SimulatedProcess process = AddClient(name);
        working.Add(process.Scheduler.Start(name, () => work(process)));
    }

    private SimulatedProcess AddClient(string name)
    {
        SimulatedHost host = world.AddHost(name);
        clients.Add(host);
        return host.Start();
    }

    // Some work waits for minutes by the clock, or for a timestamp of a clock that was ahead. Moving the clocks saves playing that time.
    private async Task SettleAsync()
    {
        string? FindTrouble() => cluster.FindTrouble() ?? auditor.FindTrouble(Tiered);
        for (int i = 0; i < 2 && !await watch.UntilAsync(() => FindTrouble() is null, TimeSpan.FromSeconds(8)); i++)
        {
            world.Driver.Note($"moves the clocks, because {FindTrouble()}");
            DateTimeOffset later = watch.Latest.AddMinutes(11);
            foreach (SimulatedNode node in cluster.Nodes)
                node.Host.MoveClock(later - node.Host.Now);
        }

        // With slow disks, the backlog of a long outage takes more than a minute to copy.
        await WithinAsync(HealingTime, FindTrouble);
    }

    private async Task WithinAsync(TimeSpan limit, Func<string?> findTrouble)
    {
        if (!await watch.UntilAsync(() => findTrouble() is null, limit))
            throw new BrokenPromiseException($"{limit.TotalMinutes} minutes after the last fault, {findTrouble()}");
    }

    private async Task CompareAsync()
    {
        List<IReadOnlyList<string>> committed = [];
        foreach (Partition partition in Tiered)
        {
            bool isPassing = partition.Topic == TierPlan.Passing;
            TieredLedger log = isPassing ? new TieredLedger(partition, plan, new PartitionLedger($"{partition}")) : logs[partition];
            foreach ((SimulatedNode node, HostedPartition replica) in watch.ReplicasOf(partition).ToList())
            {
                var reader = new TierReader(
                    world.Driver,
                    ledger,
                    new Dictionary<Partition, TieredLedger> { [partition] = log },
                    transactions
                )
                {
                    Route = () => Task.FromResult(node.Host.Name),
                };
                var (start, content) = await reader.ReadAllAsync(partition, () => replica.LogStartOffset, replica.HighWatermark);
                FetchedRecord[] records = [.. content.Select(static each => each.Record)];
                ReplicaAuditor.Check($"{partition} on {node.Host.Name}", replica, records);
                if (!isPassing)
                    log.Compare(records, start);
                else if (Array.Find(records, each => each.Value?.TrimEnd() != recreator!.Life).Value is { } other)
                    throw new BrokenPromiseException($"{partition} in its {recreator!.Life} shows what was written in {other.TrimEnd()}");
                if (partition.Topic == TierPlan.Payments && start == 0 && committed.Count == partition.Index)
                    committed.Add([
                        .. content.Where(static each => !each.IsAborted).Select(static each => each.Record.Value).OfType<string>(),
                    ]);
            }
        }

        if (committed.Count == plan.Partitions)
            transactions.Compare(committed);
    }
}
