using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Node;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Ledgers;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>
/// A cluster of which only a part fails, for half a minute or more: the controllers, a listener, a link in one direction. Clients work
/// wherever docs/design/replication.md#no-controller or the status of the cluster promises it, and never get a stale stable offset or a
/// denial of a schema id.
/// </summary>
internal sealed class OutageScenario
{
    private const string Topic = "numbers",
        OffsetGroup = "offsets";

    /// <summary>The time after which all nodes have reacted to an outage, and the status may not miss it.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(13);

    private static readonly IReadOnlyList<Partition> Partitions = [new(Topic, 0), new(Topic, 1), new(Topic, 2)];

    private readonly SimulatedWorld world;
    private readonly OutageCluster cluster;
    private readonly OutageFaults faults;
    private readonly ClusterLedger ledger;

    // Asks for offsets and the status. Not the driver, whose connections no planted bug reaches.
    private readonly SimulatedProcess auditor;
    private readonly GroupLedger offsets = new();
    private readonly List<string> seen = [];
    private RegistryWatch registries = null!;
    private Newcomer newcomer = null!;

    private OutageScenario(SimulatedWorld world, IReadOnlyList<string>? roles)
    {
        this.world = world;
        cluster = new OutageCluster(world, roles ?? world.Random.Pick(OutageCluster.Layouts));
        faults = new OutageFaults(world, cluster);
        auditor = world.AddHost("auditor").Start();
        ledger = new ClusterLedger { Servers = cluster.Nodes.Servers };
    }

    /// <summary>Gets the partition of the committed offsets that are checked.</summary>
    public static Partition OfOffsets { get; } = new("__consumer_offsets", KeyPartitioner.Partition(OffsetGroup, 3));

    /// <summary>Gets the partition of the registries.</summary>
    public static Partition OfSchemas { get; } = new("_schemas", 0);

    /// <summary>Plays it. Returns the trace hash, and each outage with what was checked in it.</summary>
    /// <param name="seed">The seed.</param>
    /// <param name="lines">Receives the trace.</param>
    /// <param name="only">The roles of the nodes, and the one outage; null to let the seed decide.</param>
    /// <param name="lie">A planted bug; null for none.</param>
    /// <param name="aim">The partition whose leader is cut off, if a broker is; null to let the seed decide.</param>
    public static (ulong Hash, IReadOnlyList<string> Seen) Play(
        ulong seed,
        Action<string>? lines = null,
        (IReadOnlyList<string> Roles, OutageKind Kind)? only = null,
        MessageLie? lie = null,
        Partition? aim = null
    )
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        if (lie is not null)
            world.Network.Seam = transport => new LyingTransport(transport, lie);
        OutageScenario scenario = new(world, only?.Roles);
        OutageKind[] kinds = only is { } one
            ? [one.Kind]
            : [.. Enumerable.Range(0, 1 + world.Random.Below(3)).Select(_ => world.Random.Pick(Enum.GetValues<OutageKind>()))];
        world.Run(() => scenario.RunAsync(kinds, aim), TimeSpan.FromMinutes(30));
        return (world.Trace.Hash, scenario.seen);
    }

    private async Task RunAsync(OutageKind[] kinds, Partition? aim)
    {
        await PrepareAsync();
        List<Func<string?>> checks = StartClients();
        foreach (OutageKind kind in kinds)
        {
            await cluster.WithinHealingTimeAsync(cluster.Nodes.FindTrouble);
            await CheckAsync(await faults.BeginAsync(kind, aim ?? world.Random.Pick([OfOffsets, OfSchemas, Partitions[0]])));
            await faults.EndAsync();
        }

        foreach (Func<string?> findTrouble in checks.Prepend(cluster.Nodes.FindTrouble))
            await cluster.WithinHealingTimeAsync(findTrouble);
        await ExpectServiceAsync("after the last outage", Serving());
    }

    // Internal topics need a controller, as in Apache Kafka. The first client creates them.
    private async Task PrepareAsync()
    {
        await cluster.StartAsync();
        _ = world.Driver.Scheduler.Start("watch", new ClusterWatch(world, cluster.Nodes).RunAsync);
        await using (KafkaClient client = ManagedClient.On(world.Driver, ledger.Servers))
        {
            await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Topic, Partitions.Count, cluster.Replicas));
            await TopicKeeper.CreateAsync(world.Driver, client, new NewTopic(Newcomer.Topic, Newcomer.Partitions.Count, cluster.Replicas));
        }

        registries = new RegistryWatch(world, ledger.Servers, index => cluster.Nodes.Brokers[index].IsServing);
        newcomer = new Newcomer(world, registries);
        await ExpectServiceAsync("before the first outage", Serving());
    }

    // Starts what runs through all outages. Returns what has to hold after the last one: each function says what is wrong, or null.
    private List<Func<string?>> StartClients()
    {
        SimulatedProcess producing = world.AddHost("producer").Start(),
            consuming = world.AddHost("member").Start(),
            committing = world.AddHost("committer").Start();
        var producer = new ManagedProducer(producing, ledger, Topic) { LongestPause = TimeSpan.FromSeconds(3) };
        Task produced = producing.Scheduler.Start("produce", () => producer.RunAsync(80, Partitions.Count));
        var member = new ManagedMember(consuming, ledger, "workers", Topic) { MayLeave = () => !produced.IsCompleted };
        _ = consuming.Scheduler.Start("consume", member.RunAsync);
        var committer = new OffsetKeeper(committing, ledger, offsets, OffsetGroup)
        {
            LongestPause = TimeSpan.FromSeconds(1),
            Route = () => new ClusterRoutes(committing, cluster.Nodes).CoordinatorOfAsync(OffsetGroup),
        };
        _ = committing.Scheduler.Start("commit", () => committer.RunAsync(Partitions, int.MaxValue));
        return [() => produced.IsCompleted ? null : "the producer has not written everything", () => FindUnread(member)];
    }

    private string? FindUnread(ManagedMember member) =>
        (
            from each in ledger.Partitions
            from offset in each.Value.AcknowledgedOffsets
            where member.Seen.GetValueOrDefault(each.Key)?.Contains(offset) != true
            select $"the member has not got offset {offset} of {each.Key}"
        ).FirstOrDefault();

    private async Task CheckAsync(Outage outage)
    {
        Task hunting = HuntStaleAnswersAsync(world.NowTicks + Settled.Ticks);
        // Also at once, while the brokers still have their sessions.
        if (outage.MustServe && world.Random.Chance(500))
            await ExpectServiceAsync($"at the start of {outage.Kind}", outage.CutOff.Count > 0 ? outage.CutOff : Serving());
        await hunting;
        foreach (SimulatedNode broker in outage.CutOff)
            await ExpectNoClaimAsync(broker, outage.CutOff);
        bool isHealthy = false;
        await auditor.Scheduler.Start("status", async () => isHealthy = await cluster.IsHealthyAsync(auditor));
        if (outage.MustServe || isHealthy)
            await ExpectServiceAsync(
                isHealthy ? $"in {outage.Kind}, with a healthy status" : $"in {outage.Kind}",
                outage.CutOff.Count > 0 ? outage.CutOff : Serving()
            );
        if (outage.LeavesOneBroker)
            await ExpectWritesAsync(cluster.Nodes.Brokers.Except(outage.CutOff).Single());
        string other = outage.LeavesOneBroker ? "one broker left" : "not healthy";
        seen.Add($"{outage.Kind}, {(isHealthy ? "healthy" : outage.MustServe ? "serving" : other)}");
    }

    // Fenced brokers have to send their clients on.
    private async Task ExpectWritesAsync(SimulatedNode left)
    {
        NodeContext node = left.Running!.Context;
        TopicImage topic = node.Metadata.Image.Topics.Find(Newcomer.Topic)!;
        int[] held = [.. Newcomer.Partitions.Where(index => topic.Partition(index)!.Replicas.Contains(node.Options.NodeId))];
        string server = AddressOfAny(Serving());
        if (!await newcomer.CanProduceAsync(server, held))
            throw new BrokenPromiseException($"a new client of {server} cannot produce to the partitions of {left.Host.Name}");
    }

    private string AddressOfAny(IReadOnlyList<SimulatedNode> brokers) => $"{world.Random.Pick(brokers).Host.Name}:{SimulatedNode.Port}";

    private SimulatedNode[] Serving() => [.. cluster.Nodes.Brokers.Where(static broker => broker.IsServing)];

    private async Task ExpectServiceAsync(string when, IReadOnlyList<SimulatedNode> brokers)
    {
        string server = AddressOfAny(brokers);
        if (await newcomer.FindFailureAsync(server) is { } step)
            throw new BrokenPromiseException($"{when}, a new client of {server} cannot {step}");
    }

    // Commits and registers wherever that works, and then asks all brokers and registries. One that was replaced has the state of before.
    private async Task HuntStaleAnswersAsync(long endTicks)
    {
        Task registering = RepeatAsync(() => registries.RegisterAsync());
        foreach (
            Task fetching in Serving()
                .Select(broker => RepeatAsync(() => auditor.Scheduler.Start("fetch", () => FetchOffsetsAsync(broker))))
                .ToList()
        )
            await fetching;
        await registering;

        async Task RepeatAsync(Func<Task> work)
        {
            while (world.NowTicks < endTicks)
            {
                await work();
                await world.Driver.Scheduler.Delay(world.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
            }
        }
    }

    private async Task FetchOffsetsAsync(SimulatedNode broker)
    {
        try
        {
            await using WireConnection connection = await WireConnection.OpenAsync(auditor, broker.Host.Name, SimulatedNode.Port);
            await new Clients.GroupOffsets(offsets, OffsetGroup, static () => 0).FetchAsync(connection.AskAsync, Partitions);
        }
        catch (IOException)
        {
            // No answer is no stale one.
        }
    }

    // It may stay the leader where the other members of the ISR are cut off with it.
    private async Task ExpectNoClaimAsync(SimulatedNode broker, IReadOnlyList<SimulatedNode> cutOff)
    {
        int id = broker.Running!.Context.Options.NodeId;
        await using WireConnection connection = await WireConnection.OpenAsync(world.Driver, broker.Host.Name, SimulatedNode.Port);
        MetadataResponse response = await connection.AskAsync(Requests.Metadata(Topic), Requests.MetadataVersion);
        foreach (MetadataResponse.MetadataResponsePartition partition in response.Topics[0].Partitions)
        {
            int latest = Serving()
                .Max(each => each.Running!.Context.Metadata.Image.Topics.Find(Topic)!.Partition(partition.PartitionIndex)!.LeaderEpoch);
            bool isReplaceable = partition.IsrNodes.Any(member => !cutOff.Contains(cluster.Nodes.Nodes[member - 1]));
            if (partition.LeaderId == id && partition.LeaderEpoch < latest && isReplaceable)
                throw new BrokenPromiseException(
                    $"{broker.Host.Name} is cut off, and names itself leader of {Topic}-{partition.PartitionIndex}"
                );
        }
    }
}
