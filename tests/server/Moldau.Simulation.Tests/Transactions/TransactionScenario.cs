using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Transactions;

/// <summary>
/// Transactions on a cluster while machines, disks, clocks and the network fail. In the end no transaction is open, and consumers see each
/// one as a whole or not at all, with the offsets that were committed in it.
/// </summary>
internal sealed class TransactionScenario
{
    private const string Topic = "payments",
        Both = SimulatedCluster.Both;
    private const short Replicas = 3;
    private static readonly TimeSpan HealingTime = TimeSpan.FromMinutes(2),
        ClientTime = TimeSpan.FromMinutes(10),
        Poll = TimeSpan.FromMilliseconds(500);

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly ClusterFaults faults;
    private readonly List<SimulatedHost> clients = [];
    private readonly TransactionLedger ledger = new();
    private readonly int partitions;

    private TransactionScenario(SimulatedWorld world)
    {
        this.world = world;
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal) { ["min.insync.replicas"] = "2" };
        NodeProperties.DrawQuietCluster(properties, world.Random);
        properties["transaction.state.log.num.partitions"] = world.Random.Pick(["1", "3"]);
        properties["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = world.Random.Pick(["1000", "10000"]);
        cluster = new SimulatedCluster(world, [Both, Both, Both], properties);
        SimulatedCluster.PreferWholeMessages(world);
        partitions = 1 + world.Random.Below(3);
        string aim = world.Random.Pick([Topic, "__transaction_state", "__consumer_offsets"]);
        faults = new ClusterFaults(world, cluster, clients, new AimedFaults(world, cluster, clients, aim, world.Random.Fork()));
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Run(new TransactionScenario(world).RunAsync, TimeSpan.FromMinutes(30));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        Task supervising = cluster.SuperviseAsync();
        await using (KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers))
        {
            await cluster.ServingAsync();
            await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Topic, partitions, Replicas));
        }

        await WithinAsync(HealingTime, cluster.FindTrouble);
        List<Task> producing = [];
        for (int i = 1 + world.Random.Below(3); i > 0; i--)
        {
            bool hasOwnEpochs = world.Random.Chance(500);
            string name = $"payer{i}";
            producing.Add(Start(name, name, hasOwnEpochs));
            // Somebody has started the application twice.
            if (world.Random.Chance(200))
                producing.Add(Start($"{name}-again", name, hasOwnEpochs));
        }

        await faults.RunAsync(world.Random.Below(10));
        _ = world.Driver.Scheduler.Start("elect", new LostLeaders(world, cluster).RunAsync);
        await WithinAsync(HealingTime, cluster.FindTrouble);
        await WithinAsync(ClientTime, () =>
            producing.TrueForAll(static task => task.IsCompleted) ? null : "a client has not done everything"
        );
        await WithinAsync(HealingTime, FindOpenTransaction);
        await CompareAsync();
        foreach (SimulatedNode node in cluster.Nodes)
            node.IsSupervised = false;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Kill();
        await supervising;
        LogComparison.Check(cluster);
    }

    private Task Start(string name, string transactionalId, bool hasOwnEpochs)
    {
        SimulatedHost host = world.AddHost(name);
        clients.Add(host);
        SimulatedProcess process = host.Start();
        int transactions = 5 + world.Random.Below(20);
        var client = new TransactionalClient(process, cluster, ledger, Topic, partitions, hasOwnEpochs)
        {
            TransactionalId = transactionalId,
            TimeoutMs = world.Random.Pick([2000, 20_000]),
            IsMember = world.Random.Chance(500),
        };
        return process.Scheduler.Start("pay", () => client.RunAsync(transactions));
    }

    private async Task WithinAsync(TimeSpan limit, Func<string?> findTrouble)
    {
        long end = world.NowTicks + limit.Ticks;
        while (findTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"{limit.TotalMinutes} minutes after the last fault, {trouble}");
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    // What a client has left open is aborted when its time is up.
    private string? FindOpenTransaction()
    {
        foreach (SimulatedNode node in cluster.Nodes)
        {
            foreach (HostedPartition partition in node.Running!.Part<StoragePart>().Partitions.All)
            {
                if (
                    partition.Leadership.Leader == node.Running.Context.Options.NodeId
                    && partition.LastStableOffset < partition.HighWatermark
                )
                    return $"a transaction is open in {partition.Name}";
            }
        }

        return null;
    }

    private async Task CompareAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        List<IReadOnlyList<string>> content = [];
        for (int i = 0; i < partitions; i++)
        {
            var partition = new TopicPartition(Topic, i);
            long end = (await client.Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest)).Single().Offset;
            await using var consumer = new Consumer(
                client,
                new ConsumerOptions { OffsetReset = OffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted }
            );
            consumer.Assign([partition]);
            List<string> values = [];
            while ((consumer.Position(partition) ?? 0) < end)
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(Poll))
                    values.Add(Encoding.UTF8.GetString(record.Value.Span));
            }

            content.Add(values);
        }

        ledger.Compare(content);
        foreach (SimulatedHost host in clients)
        {
            var offsets = await client.Admin.Groups.OffsetsAsync(TransactionalClient.GroupOf(host.Name));
            ledger.CompareOffset(host.Name, offsets.Select(static offset => offset.Offset).DefaultIfEmpty(-1).First());
        }
    }
}
