using Moldau.Client;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Contains the trace hash of a seed, the kinds of files that it has damaged, and how often nodes have reported damage.</summary>
internal readonly record struct CorruptionOutcome(ulong Hash, IReadOnlyList<string> Struck, int Reports)
{
    /// <summary>Gets whether the seed has ended early, because it has left the premise of the promise.</summary>
    public bool IsVoid { get; init; }

    /// <summary>Gets whether a repair has waited until the operator let it take a copy without proof.</summary>
    public bool WasForced { get; init; }
}

/// <summary>
/// Three nodes whose files are damaged at rest, while machines, disks, clocks and the network fail. After each round of faults the cluster
/// has to heal by itself. In the end every replica has all that was acknowledged, and no file is damaged.
/// </summary>
internal sealed class CorruptionScenario
{
    private const string Both = SimulatedCluster.Both;
    private static readonly TimeSpan ClientTime = TimeSpan.FromMinutes(5);

    private readonly SimulatedWorld world;
    private readonly CorruptionPlan plan;
    private readonly SimulatedCluster cluster;
    private readonly Workload workload;
    private readonly Damager damager;
    private readonly Healing healing;
    private readonly DoubtfulQuorum quorum;

    private CorruptionScenario(SimulatedWorld world, Lie lie, bool isStrict)
    {
        this.world = world;
        plan = new CorruptionPlan(world.Random);
        SortedDictionary<string, string> properties = plan.DrawProperties();
        if (isStrict)
            properties["moldau.recovery.strict.enable"] = "true";
        cluster = new SimulatedCluster(world, [Both, Both, Both], properties);
        SimulatedCluster.PreferWholeMessages(world);
        workload = new Workload(world, cluster, plan);
        damager = new Damager(world, cluster) { IsSecret = lie.HidesDamage };
        healing = new Healing(world, cluster, workload.Checks);
        quorum = new DoubtfulQuorum(cluster);
        SimulatedObjectStore? store = plan.IsTiered ? new(world.Driver.Scheduler, world.Random.Next()) : null;
        foreach (SimulatedNode node in cluster.Nodes)
            (node.Store, node.Host.Disk.Lie) = (store, lie.Disk);
        if (lie.Messages?.Invoke() is { } messages)
            world.Network.Seam = transport => new LyingTransport(transport, messages);
    }

    /// <summary>Plays a seed. With strict recovery no node leaves a replica out, so that no ambiguous tail ends it early.</summary>
    public static CorruptionOutcome Play(ulong seed, Lie lie, Action<string>? lines = null, bool isStrict = false)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        CorruptionScenario scenario = new(world, lie, isStrict);
        bool isVoid = false;
        try
        {
            world.Run(scenario.RunAsync, TimeSpan.FromMinutes(20));
        }
        catch (SimulationException failure)
            when (scenario.damager.Tails.Explain(failure) || scenario.IsRetryIntoGap(failure) || scenario.quorum.Explain(failure))
        {
            isVoid = true;
        }

        int reports = scenario.cluster.Nodes.Sum(static node => node.Reports.Count);
        return new(world.Trace.Hash, scenario.damager.Struck, reports) { IsVoid = isVoid, WasForced = scenario.healing.HasForced };
    }

    // A batch that was given up before it was acknowledged cannot be sent again once its successors are in the log.
    private bool IsRetryIntoGap(Exception failure) =>
        failure.GetBaseException() is BrokenPromiseException { Message: var message }
        && message.Contains("OUT_OF_ORDER_SEQUENCE_NUMBER", StringComparison.Ordinal)
        && workload.Checks.Accepted.Any(gap => message.StartsWith($"{gap.Topic}-0 refuses", StringComparison.Ordinal));

    private async Task RunAsync()
    {
        world.Driver.Note($"plans: {plan}");
        Task supervising = cluster.SuperviseAsync();
        _ = world.Driver.Scheduler.Start("watch", new ClusterWatch(world, cluster) { DamagesFiles = true }.RunAsync);
        await CreateTopicsAsync();
        workload.Start(damager.Exposure);
        string aim = world.Random.Pick(CorruptionPlan.Lasting).Topic;
        var aimed = new AimedFaults(world, cluster, workload.Clients, aim, world.Random.Fork());
        var faults = new ClusterFaults(world, cluster, workload.Clients, aimed) { KeepsDisks = true, Own = damager.NextAsync };
        workload.Ledger.Acknowledged += faults.CountDown;
        await world.Driver.Scheduler.Delay(world.Random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8)));
        for (int rounds = 1 + world.Random.Below(2); rounds > 0; rounds--)
            await RunRoundAsync(faults);
        workload.IsEnding = true;
        await healing.UntilAsync(workload.FindUnfinished, ClientTime);
        await healing.UntilAsync(() => healing.FindTrouble() ?? FindOpenTransaction());
        await workload.CompareAsync();
        // Before the stop, during which leaders of the quorum append what is never committed.
        LogComparison.Check(cluster, CorruptionPlan.Table.Topic);
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopForGoodAsync()));
        await supervising;
        Audit();
    }

    private async Task CreateTopicsAsync()
    {
        await using KafkaClient client = ManagedClient.On(world.Driver, cluster.Servers);
        await cluster.ServingAsync();
        foreach (Partition partition in CorruptionPlan.Lasting)
            await TopicKeeper.CreateAsync(world.Driver, client, plan.Topic(partition));
    }

    private async Task RunRoundAsync(ClusterFaults faults)
    {
        await healing.UntilAsync(healing.FindTrouble);
        damager.Premise.Reset(healing.FindCommonEnds());
        await damager.NextAsync(faults);
        await faults.RunAsync(1 + world.Random.Below(6));
        // Nodes that have just been stopped get their damage when they start.
        await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(3));
        damager.Disarm();
        await healing.RunAsync();
        if (healing.HasForced && !damager.Struck.Exists(static kind => kind.StartsWith("metadata", StringComparison.Ordinal)))
            throw new BrokenPromiseException("a repair has doubted a copy, although no metadata was damaged");
        damager.Exposure.Clear();
        quorum.Reset();
    }

    private string? FindOpenTransaction() =>
        Healing.Replicas(cluster).FirstOrDefault(static each => each.Replica.LastStableOffset < each.Replica.HighWatermark)
            is ({ } node, { } replica)
            ? $"a transaction is open in {replica.Name} on {node.Host.Name}"
            : null;

    // The page cache may hide damage that is still on the platter.
    private void Audit()
    {
        foreach (SimulatedNode node in cluster.Nodes)
        {
            foreach (string path in node.Host.Disk.Damage.ListFiles())
            {
                FileKind.Of(path);
                node.Host.Disk.Damage.Evict(path);
            }

            try
            {
                DiskAuditor.CheckStopped(node.Host.Disk, node.Directories);
            }
            catch (BrokenPromiseException broken)
            {
                throw new BrokenPromiseException($"{node.Host.Name}: {broken.Message}", broken);
            }
        }
    }
}
