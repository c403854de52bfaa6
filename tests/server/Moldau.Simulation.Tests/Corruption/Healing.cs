using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;
using Moldau.Storage.Scrubbing;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>
/// Waits for a cluster to heal by itself. The operator only starts a scrub pass, gives up records that were never replicated, and consents
/// where a repair asks for it.
/// </summary>
internal sealed class Healing(SimulatedWorld world, SimulatedCluster cluster, RecordChecks checks)
{
    // More offsets than the clients of a seed write.
    private const int UnreplicatedMax = 1000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2),
        ConsentAfter = TimeSpan.FromSeconds(60);

    private readonly HashSet<(SimulatedNode, int, Uuid, long)> accepted = [];

    /// <summary>Gets whether the operator has let a leader take a copy without proof.</summary>
    public bool HasForced { get; private set; }

    /// <summary>Returns the replicas on the nodes that serve.</summary>
    public static IEnumerable<(SimulatedNode Node, HostedPartition Replica)> Replicas(SimulatedCluster cluster) =>
        from node in cluster.Nodes
        where node is { IsServing: true, Running: not null }
        from replica in node.Running!.Part<StoragePart>().Partitions.All.OrderBy(static each => $"{each.Name}", StringComparer.Ordinal)
        select (node, replica);

    /// <summary>Completes when each node has finished a scrub pass, and the cluster is whole and knows of no damage.</summary>
    public async Task RunAsync()
    {
        await UntilAsync(() =>
            cluster.Nodes.FirstOrDefault(static node => !IsUp(node)) is { } down ? $"{down.Host.Name} does not serve" : null
        );
        world.Driver.Note("starts a scrub pass");
        Dictionary<SimulatedNode, int> asked = [];
        await UntilAsync(() => cluster.Nodes.Select(node => Scrub(node, asked)).ToList().Find(static trouble => trouble is not null));
        await UntilAsync(FindTrouble);
    }

    /// <summary>Returns what is wrong, as far as the nodes know; null if nothing is.</summary>
    public string? FindTrouble() =>
        Replicas(cluster).FirstOrDefault(static each => each.Replica.Log.NeedsRepair()) is ({ } node, { } replica)
            ? $"{replica.Name} on {node.Host.Name} is not repaired: {string.Join("; ", replica.Log.Damage)}"
            : cluster.FindTrouble();

    /// <summary>Returns for each log that stays on all nodes the offset below which all of them have committed records.</summary>
    public Dictionary<string, long> FindCommonEnds()
    {
        Dictionary<string, long> ends = Replicas(cluster)
            .Select(static each => each.Replica)
            .Where(static replica =>
                replica.Name.Topic != CorruptionPlan.Moving.Topic && replica.Name.Topic != CorruptionPlan.Passing.Topic
            )
            .GroupBy(static replica => replica.Name.ToString())
            .Where(log => log.Count() == cluster.Nodes.Count)
            .ToDictionary(
                static log => log.Key,
                static log => log.Min(static each => Math.Min(each.HighWatermark, each.Log.FlushedOffset.Value))
            );
        ends[CorruptionPlan.MetadataLog] = cluster.Nodes.Min(static node =>
            node.Running!.Context.Metadata.Image.Provenance.LastContainedOffset
        );
        return ends;
    }

    /// <summary>Waits until nothing is wrong, and fails if that takes too long.</summary>
    public async Task UntilAsync(Func<string?> findTrouble, TimeSpan? limit = null)
    {
        long end = world.NowTicks + (limit ?? Limit).Ticks,
            consentAt = world.NowTicks + ConsentAfter.Ticks;
        while (findTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"{(limit ?? Limit).TotalMinutes} minutes after the last fault, {trouble}");
            AcceptUnreplicated();
            if (world.NowTicks > consentAt && cluster.Nodes.All(IsUp))
            {
                ForceUnproven();
                consentAt = world.NowTicks + ConsentAfter.Ticks / 6;
            }

            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    // Followers cannot fetch past such records of a leader that is alone in the ISR. The ledger would miss any that were acknowledged.
    private void AcceptUnreplicated()
    {
        foreach (
            (SimulatedNode node, HostedPartition replica) in Replicas(cluster).Where(static each => each.Replica.Damage.Lost.Length > 0)
        )
        {
            DamagedRange lost = replica.Damage.Lost[0];
            if (
                Replicas(cluster)
                    .Any(other =>
                        other.Node != node && other.Replica.TopicId == replica.TopicId && other.Replica.Log.LogEndOffset > lost.From
                    )
            )
                continue;
            if (lost.To - lost.From > UnreplicatedMax || !accepted.Add((node, node.Boots, replica.TopicId, lost.From)))
                continue;
            checks.Accepted.Add((replica.Name.Topic, lost.From, lost.To));
            _ = node.Running!.Part<RepairPart>().Repair.AcceptAsync(replica.Name, new AcceptedGap(lost.From, lost.To, IsForced: false));
        }
    }

    // Followers get the order too. The checks are not told of it, so that the repair has to get every record.
    private void ForceUnproven()
    {
        foreach ((SimulatedNode node, HostedPartition replica) in Replicas(cluster))
        foreach (DamageStatus damage in node.Running!.Context.Damage.Open.Where(each => each.Partition == replica.Name))
        {
            if (!damage.Reason.Contains("accept-gap --force", StringComparison.Ordinal))
                continue;
            long copied = Replicas(cluster)
                .Where(other => other.Node != node && other.Replica.TopicId == replica.TopicId)
                .Max(static other => other.Replica.Log.LogEndOffset.Value);
            var gap = new AcceptedGap(damage.Range.From, Math.Min(damage.Range.To, copied), IsForced: true);
            _ = node.Running.Part<RepairPart>().Repair.AcceptAsync(replica.Name, gap);
            HasForced = true;
        }
    }

    private static bool IsUp(SimulatedNode node) => node is { IsServing: true, IsStopping: false, Running: not null };

    // A node that has restarted is asked again.
    private static string? Scrub(SimulatedNode node, Dictionary<SimulatedNode, int> askedInBoot)
    {
        if (!IsUp(node))
            return $"{node.Host.Name} does not serve";
        Scrubber scrubber = node.Running!.Part<StoragePart>().Store.Scrubber;
        if (askedInBoot.GetValueOrDefault(node) != node.Boots)
        {
            askedInBoot[node] = node.Boots;
            scrubber.StartPass();
        }

        return scrubber.Progress.Any(static each => each.IsRunning) ? $"{node.Host.Name} has not finished its scrub pass" : null;
    }
}
