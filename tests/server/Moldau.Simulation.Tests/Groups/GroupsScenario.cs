using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Groups.Watching;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Groups;

/// <summary>
/// Groups whose work the coordinator assigns, on a cluster of three nodes that fail in any way: consumer groups (KIP-848), also with members of
/// the classic protocol, share groups (KIP-932) and streams groups (KIP-1071). The seed decides which of them run. Then quiet: the groups settle within a few heartbeats, and
/// finish everything.
/// </summary>
internal sealed class GroupsScenario
{
    private const string Topic = "numbers",
        Consumers = "consumers",
        Sharers = "sharers",
        Application = "application",
        Both = SimulatedCluster.Both;
    private const short Replicas = 3;
    private const int SessionMs = 6000,
        HeartbeatMs = 1000,
        SettlingBeats = 20;
    private static readonly TimeSpan HealingTime = TimeSpan.FromMinutes(2),
        LongestPause = TimeSpan.FromSeconds(1);

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly ClusterFaults faults;
    private readonly ClusterLedger ledger;
    private readonly GroupsWatch watch;
    private readonly GroupClients clients;
    private readonly List<SimulatedHost> exposed = []; // clients that network and clocks may fail
    private readonly List<MembershipWatch> settling = [];
    private readonly List<Func<string?>> unsettled = [];
    private readonly SortedDictionary<Partition, SortedSet<long>> consumed = [];
    private readonly ShareLedger? shared;
    private readonly IReadOnlyList<IPartitionAssignor> assignors;
    private readonly bool hasConsumers,
        hasSharers,
        hasApplication,
        hasStaticMember,
        hasClassicMembers;
    private Task producing = Task.CompletedTask,
        growing = Task.CompletedTask;
    private int partitions;
    private bool isQuiet;

    private GroupsScenario(SimulatedWorld world, Lie lie)
    {
        this.world = world;
        int kinds = world.Random.Pick([1, 1, 2, 2, 4, 4, 3, 5, 6]);
        (hasConsumers, hasSharers, hasApplication) = ((kinds & 1) > 0, (kinds & 2) > 0, (kinds & 4) > 0);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal) { ["min.insync.replicas"] = "2" };
        NodeProperties.DrawQuietCluster(properties, world.Random);
        int deliveryLimit = DrawGroups(properties, world.Random);
        cluster = new SimulatedCluster(world, [Both, Both, Both], properties);
        SimulatedCluster.PreferWholeMessages(world);
        partitions = 1 + world.Random.Below(4);
        hasStaticMember = world.Random.Chance(500);
        hasClassicMembers = world.Random.Chance(300);
        assignors = world.Random.Chance(500) ? [new RangeAssignor()] : [new CooperativeStickyAssignor()];
        ledger = new ClusterLedger { Servers = cluster.Servers };
        if (hasSharers)
            shared = new ShareLedger(Sharers, deliveryLimit);
        watch = new GroupsWatch(world.Trace.Lines, world.Driver.Scheduler.Time);
        MessageLie? messages = lie.Messages?.Invoke();
        clients = new GroupClients(world, watch, transport => messages is null ? transport : new LyingTransport(transport, messages));
        string aim = world.Random.Pick([Topic, "__consumer_offsets", hasSharers ? "__share_group_state" : "__consumer_offsets"]);
        faults = new ClusterFaults(world, cluster, exposed, new AimedFaults(world, cluster, exposed, aim, world.Random.Fork()));
        watch.Promised += faults.CountDown;
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null) => Play(seed, Lie.None, lines);

    /// <summary>Plays it with a bug in what nodes and clients tell each other.</summary>
    public static ulong Play(ulong seed, Lie lie, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Run(new GroupsScenario(world, lie).RunAsync, TimeSpan.FromMinutes(30));
        return world.Trace.Hash;
    }

    private static int DrawGroups(SortedDictionary<string, string> properties, SeededRandom random)
    {
        foreach (string kind in (ReadOnlySpan<string>)["consumer", "share", "streams"])
        {
            Set($"group.{kind}.heartbeat.interval.ms", HeartbeatMs);
            Set($"group.{kind}.min.heartbeat.interval.ms", HeartbeatMs);
            Set($"group.{kind}.session.timeout.ms", SessionMs);
            Set($"group.{kind}.min.session.timeout.ms", SessionMs);
            Set($"group.{kind}.assignment.interval.ms", random.Pick([0, 1000]));
        }

        Set("group.streams.initial.rebalance.delay.ms", random.Pick([0, 3000]));
        Set("group.streams.num.standby.replicas", random.Pick([0, 1]));
        Set("group.share.record.lock.duration.ms", random.Pick([2000, 10_000]));
        Set("group.share.min.record.lock.duration.ms", 1000);
        Set("share.coordinator.state.topic.num.partitions", random.Pick([1, 3]));
        Set("share.coordinator.snapshot.update.records.per.snapshot", random.Pick([0, 3, 500]));
        Set("share.coordinator.state.topic.prune.interval.ms", random.Pick([1000, 300_000]));
        int deliveryLimit = random.Pick([2, 5]);
        Set("group.share.delivery.count.limit", deliveryLimit);
        return deliveryLimit;

        void Set(string key, int value) => properties[key] = value.ToString(CultureInfo.InvariantCulture);
    }

    private async Task RunAsync()
    {
        Task supervising = cluster.SuperviseAsync();
        _ = world.Driver.Scheduler.Start("judge", JudgeAsync);
        await PrepareAsync();
        StartProducer();
        StartGroups();
        // The tasks of an application depend on the number of partitions, which must not change. Members of the classic protocol notice it with
        // their next metadata only, after minutes.
        if (!hasApplication && world.Random.Chance(300) && !hasClassicMembers)
            growing = world.Driver.Scheduler.Start("grow", GrowAsync);
        exposed.AddRange(clients.Hosts);
        Task coming = world.Driver.Scheduler.Start("come and go", () => clients.RunAsync(() => isQuiet));
        await faults.RunAsync(world.Random.Below(10));
        isQuiet = true;
        await coming;
        _ = world.Driver.Scheduler.Start("elect", new LostLeaders(world, cluster).RunAsync);
        await WithinAsync(HealingTime, () => growing.IsCompleted ? cluster.FindTrouble() : "the topic has not got its partitions");
        await SettleAsync();
        await WithinAsync(HealingTime, FindUnfinished);
        if (hasSharers)
            await FinishSharingAsync();
        foreach (SimulatedNode node in cluster.Nodes)
            node.IsSupervised = false;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Kill();
        await supervising;
        LogComparison.Check(cluster);
    }

    private async Task PrepareAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await cluster.ServingAsync();
        await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Topic, partitions, Replicas));
        if (hasSharers)
        {
            await ManagedClient.AskAsync(world.Driver, async () =>
            {
                await client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Group, Sharers),
                    [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
                );
                return true;
            });
        }

        await WithinAsync(HealingTime, cluster.FindTrouble);
    }

    private void StartProducer()
    {
        SimulatedHost host = world.AddHost("producer");
        exposed.Add(host);
        SimulatedProcess process = host.Start();
        int records = 10 + world.Random.Below(40);
        int known = partitions;
        producing = process.Scheduler.Start("produce", () =>
            new ManagedProducer(process, ledger, Topic) { LongestPause = LongestPause }.RunAsync(records, known)
        );
    }

    private async Task GrowAsync()
    {
        await world.Driver.Scheduler.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(10)));
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await TopicKeeper.GrowAsync(world.Driver, client, Topic, partitions + 1);
        partitions++;
    }

    private void StartGroups()
    {
        if (hasConsumers)
            Add(watch.AddExclusive(Consumers), "consumer", () => partitions, Consume);
        if (hasSharers)
            Add(watch.AddShared(Sharers, Topic, shared!, Leads), "sharer", () => partitions, Share);
        if (hasApplication)
            Add(watch.AddExclusive(Application), "thread", () => 2 * partitions, Stream);
    }

    private void Add(MembershipWatch group, string name, Func<int> items, Action<SimulatedProcess> live)
    {
        string[] names = [.. Enumerable.Range(0, 2 + world.Random.Below(2)).Select(i => $"{name}{i}")];
        foreach (string each in names)
            clients.Add(each, live);
        unsettled.Add(() =>
        {
            string? trouble = group.FindUnsettled(names, items());
            if (trouble is not null && group.Count > SettlingBeats)
                throw new BrokenPromiseException($"after {group.Count} heartbeats without a fault, {trouble}");
            return trouble;
        });
        settling.Add(group);
    }

    private void Consume(SimulatedProcess process)
    {
        // With each start a member may change to the other protocol, as in a migration that is not finished, or goes back.
        var member = new ManagedMember(process, ledger, Consumers, Topic)
        {
            Protocol = hasClassicMembers && process.Random.Chance(500) ? GroupProtocol.Classic : GroupProtocol.Consumer,
            Assignors = assignors,
            InstanceId = hasStaticMember && process.Host.Name.EndsWith('0') ? process.Host.Name : null,
            Seen = consumed,
            MayLeave = () => !isQuiet,
        };
        _ = process.Scheduler.Start("consume", member.RunAsync);
    }

    private void Share(SimulatedProcess process) =>
        _ = process.Scheduler.Start("share", new SharingMember(process, ledger, Sharers, Topic) { IsQuiet = () => isQuiet }.RunAsync);

    private void Stream(SimulatedProcess process)
    {
        var routes = new ClusterRoutes(process, cluster);
        var thread = new StreamsThread(process, ledger, Application, Topic)
        {
            IsQuiet = () => isQuiet,
            Route = () => routes.CoordinatorOfAsync(Application),
        };
        _ = process.Scheduler.Start("stream", thread.RunAsync);
    }

    private async Task JudgeAsync()
    {
        BrokenPromiseException broken = await watch.Failure;
        throw new BrokenPromiseException(broken.Message, broken);
    }

    // By the newest metadata that any node has.
    private bool Leads(string name, int partition)
    {
        MetadataImage? newest = cluster
            .Nodes.Where(static node => node is { Running: not null, IsServing: true })
            .Select(static node => node.Running!.Context.Metadata.Image)
            .MaxBy(static image => image.Provenance.LastContainedOffset);
        return newest?.Topics.Find(Topic)?.Partition(partition) is not { HasLeader: true } known
            || SimulatedCluster.NameOf(known.Leader) == name;
    }

    private async Task SettleAsync()
    {
        // Members that are gone are removed first.
        await world.Driver.Scheduler.Delay(hasClassicMembers ? ManagedMember.SessionTimeout : TimeSpan.FromMilliseconds(SessionMs));
        foreach (MembershipWatch group in settling)
            group.BeginCount(TimeSpan.FromMilliseconds(HeartbeatMs));
        foreach (Func<string?> find in unsettled)
            await WithinAsync(HealingTime, find);
    }

    private string? FindUnfinished()
    {
        if (!producing.IsCompleted)
            return "the producer has not done everything";
        if (!hasConsumers)
            return null;
        foreach ((Partition partition, PartitionLedger known) in ledger.Partitions)
        {
            foreach (long offset in known.AcknowledgedOffsets)
            {
                if (!consumed.TryGetValue(partition, out SortedSet<long>? seen) || !seen.Contains(offset))
                    return $"no consumer has got offset {offset} of {partition}";
            }
        }

        return null;
    }

    // Each record ends, and for a reason.
    private async Task FinishSharingAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(static i => new TopicPartition(Topic, i))];
        long limit = world.NowTicks + HealingTime.Ticks;
        while (true)
        {
            var ends = await client.Admin.Partitions.ListOffsetsAsync(all, OffsetSpec.Latest);
            var starts = await client.Admin.ShareGroups.OffsetsAsync(Sharers, all);
            var open = ends.Where(end =>
                    end.Offset > 0 && starts.Single(start => start.Partition == end.Partition).StartOffset < end.Offset
                )
                .ToList();
            if (open.Count == 0)
            {
                foreach (var end in ends)
                    shared!.CheckFinished(new Partition(Topic, end.Partition.Partition), end.Offset);
                return;
            }

            if (world.NowTicks > limit)
                throw new BrokenPromiseException(
                    $"{HealingTime.TotalMinutes} minutes after the last fault, group {Sharers} has not finished {open[0].Partition}"
                );
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(500));
        }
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
}
