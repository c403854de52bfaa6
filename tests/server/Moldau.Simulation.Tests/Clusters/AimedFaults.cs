using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Metadata.Image;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Faults that wait for the moment at which a cluster can be wrong: a leader has a successor and does not know it, the ISR has changed, a
/// client does not know what became of its records. Faults that occur at random rarely meet such a moment.
/// </summary>
internal sealed class AimedFaults(
    SimulatedWorld world,
    SimulatedCluster cluster,
    IReadOnlyList<SimulatedHost> producers,
    string topic,
    SeededRandom random
)
{
    private const int SmallQuorum = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20),
        LongestWait = TimeSpan.FromSeconds(12),
        LongestSuspicion = TimeSpan.FromSeconds(5),
        LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>Lets one of them happen. When it completes, the network is as before.</summary>
    public Task NextAsync() =>
        random.Below(5) switch
        {
            0 => StrandLeaderAsync(),
            1 => LoseLeaderOfFewerAsync(),
            2 => RestartAllAsync(),
            _ => SuspectWronglyAsync(),
        };

    /// <summary>
    /// Makes a node seem to have failed for a moment, so that it may be replaced while it has a session. Either it pauses, or the other
    /// nodes find its ports closed while clients still reach it.
    /// </summary>
    public async Task SuspectWronglyAsync()
    {
        SimulatedNode suspect = random.Chance(600) ? FindLeader() : random.Pick(cluster.Nodes);
        TimeSpan time = random.Between(TimeSpan.FromMilliseconds(50), LongestSuspicion);
        if (random.Chance(300))
        {
            suspect.Host.Pause();
            await world.Driver.Scheduler.Delay(time);
            suspect.Host.Resume();
            return;
        }

        SimulatedNode[] others = [.. cluster.Nodes.Where(node => node != suspect && random.Chance(850))];
        Separate([suspect], others, world.Network.Reject);
        await world.Driver.Scheduler.Delay(time);
        Separate([suspect], others, world.Network.Admit);
    }

    /// <summary>
    /// Returns the node that leads a partition of the topic, as some node sees it; a node at random if that one knows none.
    /// </summary>
    public SimulatedNode FindLeader()
    {
        SimulatedNode any = random.Pick(cluster.Nodes);
        return FindPartition(any) is (_, { HasLeader: true } partition) ? cluster.Nodes[partition.Leader - 1] : any;
    }

    // The leader of a partition or of the metadata quorum does not reach the others, which elect another one. Clients still reach it, and
    // so may one node, but no majority. It may crash before it learns of its successor: what only it has is then in a log that is opened
    // again.
    private async Task StrandLeaderAsync()
    {
        bool isController = random.Chance(500);
        SimulatedNode any = random.Pick(cluster.Nodes);
        if (!any.IsServing || FindPartition(any) is not (int number, _) || LeaderSeenBy(any) is not (> 0 and int leader))
            return;
        SimulatedNode[] followers =
        [
            .. cluster.Nodes.Where(
                (_, index) =>
                    index != leader - 1 && (cluster.ControllerIds.Count > SmallQuorum || !cluster.ControllerIds.Contains(index + 1))
            ),
        ];
        List<SimulatedNode> stranded = [cluster.Nodes[leader - 1]];
        if (followers.Length > 0 && random.Chance(700))
            stranded.Add(random.Pick(followers));
        SimulatedNode[] others = [.. cluster.Nodes.Except(stranded)];
        Separate(stranded, others, world.Network.Block);
        await UntilAsync(() => others.Any(node => node.IsServing && LeaderSeenBy(node) is > 0 and int successor && successor != leader));
        await PauseAsync();
        if (random.Chance(500))
            stranded.ForEach(Crash);
        Separate(stranded, others, world.Network.Unblock);

        int? LeaderSeenBy(SimulatedNode node) =>
            isController
                ? node.Running?.Context.Metadata.ControllerId
                : node.Running?.Context.Metadata.Image.Topics.Find(topic)?.Partition(number)?.Leader;
    }

    // A follower does not reach its leader, which goes on without it, and crashes once it has acknowledged something that the follower does
    // not have.
    private async Task LoseLeaderOfFewerAsync()
    {
        if (FindPartition(random.Pick(cluster.Nodes)) is not (int number, { HasLeader: true } partition))
            return;
        SimulatedNode leader = cluster.Nodes[partition.Leader - 1];
        int follower = random.Pick([.. partition.Replicas.Where(id => id != partition.Leader)]);
        if (!leader.IsServing || !leader.Running!.Part<StoragePart>().Partitions.TryGet(topic, number, out HostedPartition? led))
            return;
        int boots = leader.Boots;
        SimulatedNode[] ends = [leader],
            others = [cluster.Nodes[follower - 1]];
        Separate(ends, others, world.Network.Block);
        await UntilAsync(() => leader.Boots != boots || !led.Replicas.IsInSync(follower));
        long committed = led.HighWatermark;
        await UntilAsync(() => leader.Boots != boots || led.HighWatermark > committed, LongestPause);
        Crash(leader);
        Separate(ends, others, world.Network.Unblock);
    }

    // All nodes start again, one after the other or all at once, while a producer does not hear what became of its records. It repeats them
    // to nodes that know of them from their disks only.
    private async Task RestartAllAsync()
    {
        SimulatedHost producer = random.Pick(producers);
        foreach (SimulatedNode node in cluster.Nodes)
            world.Network.Block(node.Host, producer);
        await PauseAsync();
        if (random.Chance(500))
            cluster.Nodes.ToList().ForEach(Crash);
        else
        {
            foreach (SimulatedNode node in cluster.Nodes.Where(static node => node.IsServing))
            {
                int boots = node.Boots;
                node.Stop();
                await UntilAsync(() => node.Boots > boots && node.IsServing);
            }
        }

        foreach (SimulatedNode node in cluster.Nodes)
            world.Network.Unblock(node.Host, producer);
    }

    private (int Number, PartitionRegistration Partition)? FindPartition(SimulatedNode node)
    {
        if (!node.IsServing || node.Running?.Context.Metadata.Image.Topics.Find(topic) is not { Partitions.Count: > 0 } found)
            return null;
        int number = random.Below(found.Partitions.Count);
        return (number, found.Partition(number)!);
    }

    private void Crash(SimulatedNode node)
    {
        if (random.Chance(500))
            node.Host.Kill();
        else
            node.Host.PowerCut();
    }

    private static void Separate(
        IReadOnlyList<SimulatedNode> some,
        IReadOnlyList<SimulatedNode> others,
        Action<SimulatedHost, SimulatedHost> change
    )
    {
        foreach (SimulatedNode one in some)
        {
            foreach (SimulatedNode other in others)
            {
                change(one.Host, other.Host);
                change(other.Host, one.Host);
            }
        }
    }

    private Task PauseAsync() => world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, LongestPause));

    private async Task UntilAsync(Func<bool> condition, TimeSpan? limit = null)
    {
        long end = world.NowTicks + (limit ?? LongestWait).Ticks;
        while (!condition() && world.NowTicks < end)
            await world.Driver.Scheduler.Delay(Interval);
    }
}
