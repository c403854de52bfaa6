using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Demoting;
using Moldau.Simulation.Tests.Faults;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// A whole cluster while machines, disks, clocks and the network fail: producers, members of a group, an administrator. Then quiet: the
/// cluster becomes whole in bounded time, everything that was promised is kept, and all replicas have the same.
/// </summary>
internal sealed class ClusterScenario
{
    private const string Topic = "numbers",
        Group = "workers",
        OffsetGroup = "offsets",
        Both = SimulatedCluster.Both;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500),
        HealingTime = TimeSpan.FromMinutes(2),
        LongestProbation = TimeSpan.FromMinutes(9);

    // Most often the smallest cluster, which is also the quickest to play.
    private static readonly IReadOnlyList<IReadOnlyList<string>> Layouts =
    [
        [Both, Both, Both],
        [Both, Both, Both],
        [Both, Both, Both],
        [Both, Both, Both],
        [Both, Both, Both, SimulatedCluster.Broker],
        [SimulatedCluster.Controller, Both, Both, SimulatedCluster.Broker],
        [Both, Both, Both, Both, Both],
    ];

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly ClusterFaults faults;
    private readonly ClusterLedger ledger;
    private readonly SlowFaults? slowFaults;
    private readonly DemotionWatch? demotions;
    private readonly List<SimulatedHost> clients = [],
        producers = [];
    private readonly List<Task> producing = [];
    private readonly List<ManagedMember> members = [];
    private readonly GroupLedger offsets = new();
    private TopicKeeper? keeper;
    private const short Replicas = 3;
    private readonly int partitions;
    private readonly bool hasChangingVoters;
    private readonly TimeSpan longestPause;
    private bool isQuiet;

    private ClusterScenario(SimulatedWorld world, Lie lie, bool hasSlowDisks, bool hasSlowNodes = false)
    {
        this.world = world;
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal) { ["min.insync.replicas"] = "2" };
        NodeProperties.DrawCluster(properties, world.Random);
        hasChangingVoters = world.Random.Chance(400);
        cluster = new SimulatedCluster(world, world.Random.Pick(Layouts), properties, hasChangingVoters);
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Host.Disk.Lie = lie.Disk;
            node.BrokerStarted = lie.Broker;
        }

        SeededVolumes.AttachForJournals(world, lie, cluster.Nodes);
        if (!hasSlowNodes)
            SeededVolumes.Attach(world, cluster.Nodes);
        if (hasSlowDisks)
            SlowDown(world.Random.Fork());
        if (lie.Messages?.Invoke() is { } messages)
            world.Network.Seam = transport => new LyingTransport(transport, messages);
        partitions = 1 + world.Random.Below(3);
        ledger = new ClusterLedger { Servers = cluster.Servers };
        var aimed = new AimedFaults(world, cluster, producers, Topic, world.Random.Fork());
        if (hasSlowNodes)
        {
            AllowDemotion();
            slowFaults = new SlowFaults(world, cluster, aimed);
            demotions = new DemotionWatch(world, cluster, slowFaults.IsSuspect);
        }

        faults = new ClusterFaults(world, cluster, clients, aimed) { Own = slowFaults is null ? null : _ => slowFaults.NextAsync() };
        // Some are done before much has gone wrong, others write all the time.
        longestPause = world.Random.Pick([TimeSpan.FromMilliseconds(hasSlowNodes ? 700 : 100), TimeSpan.FromSeconds(2)]);
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null) => Play(seed, Lie.None, lines);

    /// <summary>Plays it with some nodes whose flushes take long, and with small fetches, so that followers take many of them.</summary>
    public static ulong PlayWithSlowDisks(ulong seed, Action<string>? lines = null) => Play(seed, Lie.None, lines, hasSlowDisks: true);

    /// <summary>Plays it on disks that lie.</summary>
    public static ulong Play(ulong seed, Lie lie, Action<string>? lines = null, bool hasSlowDisks = false)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        ClusterScenario scenario = new(world, lie, hasSlowDisks);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(30));
        return world.Trace.Hash;
    }

    /// <summary>Plays it with nodes and disks that are slow for a while. Returns the trace hash, and what demotion has done.</summary>
    public static (ulong Hash, IReadOnlyList<string> Seen) PlayWithSlowNodes(ulong seed, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        ClusterScenario scenario = new(world, Lie.None, hasSlowDisks: false, hasSlowNodes: true);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(30));
        return (world.Trace.Hash, scenario.demotions!.Seen);
    }

    private void AllowDemotion()
    {
        bool hasRacks = world.Random.Chance(500);
        // A flush sometimes takes twenty times as long. That must stay below a stall, for which a node is rightly demoted.
        world.Weather.FlushMax = TimeSpan.FromMilliseconds(Math.Min(world.Weather.FlushMax.TotalMilliseconds, 10));
        foreach ((int index, SimulatedNode node) in cluster.Nodes.Index())
        {
            node.Properties[SimulatedNode.Demotion] = "true";
            // These seeds last for minutes, in which frequent checkpoints would be most of the steps.
            node.Properties["log.flush.offset.checkpoint.interval.ms"] = "1000";
            node.Properties["replica.high.watermark.checkpoint.interval.ms"] = "5000";
            node.Properties["leader.imbalance.check.interval.seconds"] = "10";
            if (hasRacks)
                node.Properties["broker.rack"] = $"rack{index % 3}";
        }
    }

    private void SlowDown(SeededRandom random)
    {
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Host.DiskDelay = random.Pick([TimeSpan.Zero, TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(200)]);
            node.Properties["replica.fetch.max.bytes"] = "200";
        }
    }

    private async Task RunAsync()
    {
        if (hasChangingVoters)
            await ChangingVoters.FormatAsync(world.Driver, cluster);
        Task supervising = cluster.SuperviseAsync();
        _ = world.Driver.Scheduler.Start("watch", new ClusterWatch(world, cluster).RunAsync);
        if (demotions is not null)
            _ = world.Driver.Scheduler.Start("demotions", demotions.RunAsync);
        await CreateTopicAsync();
        await WithinAsync(HealingTime, cluster.FindTrouble);
        StartClients();
        StartOperators();
        ledger.Acknowledged += faults.CountDown;
        await faults.RunAsync(world.Random.Below(12) + (slowFaults is null ? 0 : 4));
        slowFaults?.End();
        isQuiet = true;
        _ = world.Driver.Scheduler.Start("elect", new LostLeaders(world, cluster).RunAsync);
        await WithinAsync(Availability.Limit, () => Availability.FindOutage(cluster));
        if (demotions is not null)
            await WithinAsync(LongestProbation, demotions.FindDemoted);
        await WithinAsync(HealingTime, cluster.FindTrouble);
        // With slow nodes the producer has four times the records, whose pauses alone can outlast the healing time.
        await WithinAsync(HealingTime * (slowFaults is null ? 1 : 4), FindUnfinished);
        // The last changes of the operators have to come to their end, too.
        await WithinAsync(HealingTime, cluster.FindTrouble);
        foreach (SimulatedHost client in clients)
            client.Kill();
        await CompareAsync();
        await Committer(world.Driver).CheckAsync(Partitions);
        foreach (SimulatedNode node in cluster.Nodes)
            keeper!.Check(node.Host.Name, node.Running!.Context.Metadata.Image);
        foreach (SimulatedNode node in cluster.Nodes)
            node.IsSupervised = false;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Kill();
        await supervising;
        LogComparison.Check(cluster);
    }

    private async Task CreateTopicAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, ledger.Servers);
        await cluster.ServingAsync();
        await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Topic, partitions, Replicas));
    }

    private void StartClients()
    {
        SimulatedProcess managed = AddClient("producer");
        producers.Add(managed.Host);
        // Slowness takes its time to be noticed, and the records have to last until then.
        int records = (10 + world.Random.Below(80)) * (slowFaults is null ? 1 : 4);
        producing.Add(
            managed.Scheduler.Start("produce", () =>
                new ManagedProducer(managed, ledger, Topic) { LongestPause = longestPause }.RunAsync(records, partitions)
            )
        );
        for (int i = world.Random.Below(2); i >= 0; i--)
        {
            SimulatedProcess process = AddClient($"pipeliner{i}");
            producers.Add(process.Host);
            var partition = new Partition(Topic, world.Random.Below(partitions));
            var routes = new ClusterRoutes(process, cluster);
            var producer = new IdempotentProducer(process, ledger, Topic)
            {
                Only = partition.Index,
                LongestPause = longestPause,
                Route = () => routes.LeaderOfAsync(partition),
            };
            int batches = 5 + world.Random.Below(30);
            producing.Add(process.Scheduler.Start("produce", () => producer.RunAsync(batches)));
        }

        for (int i = world.Random.Below(2); i >= 0; i--)
        {
            SimulatedProcess process = AddClient($"member{i}");
            ManagedMember member = new(process, ledger, Group, Topic) { MayLeave = () => !isQuiet };
            members.Add(member);
            process.Scheduler.Start("consume", member.RunAsync);
        }
    }

    private void StartOperators()
    {
        SimulatedProcess committing = AddClient("committer");
        int commits = world.Random.Below(30);
        producing.Add(committing.Scheduler.Start("commit", () => Committer(committing).RunAsync(Partitions, commits)));
        SimulatedProcess moving = AddClient("mover");
        int moves = world.Random.Below(6);
        producing.Add(
            moving.Scheduler.Start("move", () =>
                new ReplicaMover(
                    moving,
                    cluster,
                    [.. Partitions.Select(static each => new TopicPartition(each.Topic, each.Index))],
                    Replicas
                ).RunAsync(moves)
            )
        );
        SimulatedProcess keeping = AddClient("keeper");
        int changes = world.Random.Below(6);
        keeper = new TopicKeeper(keeping, cluster, Replicas);
        producing.Add(keeping.Scheduler.Start("keep", () => keeper.RunAsync(changes)));
        if (!hasChangingVoters)
            return;
        SimulatedProcess voting = AddClient("voting");
        int voterChanges = world.Random.Below(6);
        producing.Add(voting.Scheduler.Start("vote", () => new ChangingVoters(voting, cluster).RunAsync(voterChanges)));
    }

    private IReadOnlyList<Partition> Partitions => [.. Enumerable.Range(0, partitions).Select(static i => new Partition(Topic, i))];

    private OffsetKeeper Committer(SimulatedProcess process) =>
        new(process, ledger, offsets, OffsetGroup)
        {
            LongestPause = longestPause,
            Route = () => new ClusterRoutes(process, cluster).CoordinatorOfAsync(OffsetGroup),
        };

    private SimulatedProcess AddClient(string name)
    {
        SimulatedHost host = world.AddHost(name);
        clients.Add(host);
        return host.Start();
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

    private string? FindUnfinished()
    {
        if (producing.Exists(static task => !task.IsCompleted))
            return $"client {producing.FindIndex(static task => !task.IsCompleted)} has not done everything";
        foreach ((Partition partition, PartitionLedger known) in ledger.Partitions)
        {
            foreach (long offset in known.AcknowledgedOffsets)
            {
                if (!members.Exists(member => member.Seen.TryGetValue(partition, out SortedSet<long>? seen) && seen.Contains(offset)))
                    return $"no member has got offset {offset} of {partition}";
            }
        }

        return null;
    }

    private async Task CompareAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, ledger.Servers);
        for (int i = 0; i < partitions; i++)
        {
            var partition = new TopicPartition(Topic, i);
            long end = (await client.Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest)).Single().Offset;
            await using var consumer = new Consumer(client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
            consumer.Assign([partition]);
            List<(long, string)> content = [];
            while (content.Count < end)
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(Poll))
                    content.Add((record.Offset, Encoding.UTF8.GetString(record.Value.Span)));
            }

            ledger.Of(new Partition(Topic, i)).Compare(content);
        }
    }
}
