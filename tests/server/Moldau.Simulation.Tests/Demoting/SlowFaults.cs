using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Makes nodes and disks slow beside the other faults of a cluster, and knows which of them may be demoted for that.</summary>
internal sealed class SlowFaults(SimulatedWorld world, SimulatedCluster cluster, AimedFaults aimed)
{
    /// <summary>How long the samples of a broker, and a heartbeat that is held up, can show a delay that has ended.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(30);

    private readonly SeededRandom random = world.Random.Fork();
    private readonly SortedDictionary<string, long> slowUntil = new(StringComparer.Ordinal);
    private readonly List<Slowness> begun = [];

    /// <summary>Returns whether a node is slower than the others, or was a moment ago.</summary>
    public bool IsSuspect(SimulatedNode node) =>
        world.NowTicks < slowUntil.GetValueOrDefault(node.Host.Name, long.MinValue / 2) + Aftermath.Ticks;

    /// <summary>Lets one thing go wrong. The slowness of a single node outlasts the call.</summary>
    public async Task NextAsync()
    {
        switch (random.Below(12))
        {
            case < 7:
                SlowDown(random.Chance(300) ? FindController() : random.Pick(cluster.Nodes));
                await PauseAsync(5, 20);
                break;
            case 7:
                await SlowDownAllAsync();
                break;
            case 8:
                await MoveAwayAsync(random.Pick(cluster.Nodes));
                break;
            case 9:
                random.Pick(cluster.Nodes).Stop();
                break;
            default:
                await aimed.SuspectWronglyAsync();
                break;
        }
    }

    /// <summary>Makes all nodes quick again.</summary>
    public void End() => begun.ForEach(static slowness => slowness.Dispose());

    private SimulatedNode FindController() =>
        random.Pick(cluster.Nodes).Running?.Context.Metadata.ControllerId is > 0 and var id ? cluster.Nodes[id - 1] : cluster.Nodes[0];

    private void SlowDown(SimulatedNode node)
    {
        if (world.NowTicks < slowUntil.GetValueOrDefault(node.Host.Name))
            return;
        Slowness slowness =
            random.Chance(300)
                ? Slowness.OfStall(
                    world,
                    node.Host,
                    random.Pick([0.3, 0.7, 3, 12]),
                    random.Pick([null, SimulatedCluster.Data, SimulatedCluster.Removable])
                )
            : random.Chance(400) ? Slowness.OfProcess(world, node.Host, random.Pick([200, 400, 1500]))
            : Slowness.OfDisk(
                world,
                node.Host,
                random.Pick([80, 200, 600]),
                random.Pick([null, null, SimulatedCluster.Data, SimulatedCluster.Removable])
            );
        TimeSpan time = random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(50));
        slowUntil[node.Host.Name] = world.NowTicks + time.Ticks;
        begun.Add(slowness);
        _ = world.Driver.Scheduler.Start("slowness", async () =>
        {
            await world.Driver.Scheduler.Delay(time);
            slowness.Dispose();
        });
    }

    // Nobody becomes a suspect by this. Other faults wait until its samples are gone: they could leave stale reports.
    private async Task SlowDownAllAsync()
    {
        if (cluster.Nodes.Any(node => IsSuspect(node) || !node.IsServing || node.IsStopping || node.DirectoryMayFail))
            return;
        world.Network.Heal();
        bool isDisk = random.Chance(500),
            isStall = random.Chance(300);
        Slowness[] all =
        [
            .. cluster.Nodes.Select(node =>
                isStall ? Slowness.OfStall(world, node.Host, 3)
                : isDisk ? Slowness.OfDisk(world, node.Host)
                : Slowness.OfProcess(world, node.Host)
            ),
        ];
        await PauseAsync(12, 20);
        Array.ForEach(all, static slowness => slowness.Dispose());
        await PauseAsync(10, 11);
    }

    // The distance stays until the faults end.
    private Task MoveAwayAsync(SimulatedNode far)
    {
        TimeSpan distance = random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(150));
        foreach (SimulatedNode other in cluster.Nodes.Where(node => node != far))
        {
            world.Network.Slow(far.Host, other.Host, distance);
            world.Network.Slow(other.Host, far.Host, distance);
        }

        return PauseAsync(1, 15);
    }

    private Task PauseAsync(int fromSeconds, int toSeconds) =>
        world.Driver.Scheduler.Delay(random.Between(TimeSpan.FromSeconds(fromSeconds), TimeSpan.FromSeconds(toSeconds)));
}
