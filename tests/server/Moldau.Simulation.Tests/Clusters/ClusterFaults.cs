using Moldau.Runtime.Files;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Checkpoints;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>What goes wrong in a cluster, drawn from the seed, one thing after the other; some of it lasts while the next begins.</summary>
internal sealed class ClusterFaults(SimulatedWorld world, SimulatedCluster cluster, IReadOnlyList<SimulatedHost> clients, AimedFaults aimed)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(3),
        LongestCut = TimeSpan.FromSeconds(10);

    private readonly SeededRandom random = world.Random.Fork();
    private int untilCut; // acknowledgements until the power goes out; 0: none is counted
    private bool cutsAll;

    /// <summary>
    /// Gets whether machines keep their power and their disks, as a cluster needs that does not flush what it acknowledges.
    /// </summary>
    public bool KeepsPower { get; init; }

    /// <summary>Gets whether no disk is replaced by an empty one, because it may have the only intact copy of a batch.</summary>
    public bool KeepsDisks { get; init; }

    /// <summary>Gets the faults of a scenario's own, which take half of the turns.</summary>
    public Func<ClusterFaults, Task>? Own { get; init; }

    /// <summary>Lets so many things go wrong, with pauses between them. When it completes, nothing goes wrong any more.</summary>
    public async Task RunAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            Memory.MemoryFaults.Current?.Arm(world, cluster.Nodes);
            await PauseAsync(LongestPause);
            if (Own is not null && random.Chance(500))
                await Own(this);
            else
                await (KeepsPower ? NextWithPowerAsync() : NextAsync());
        }

        Disarm();
        world.Network.Heal();
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Host.Resume();
            node.Host.Disk.Faults.Clear();
            // A directory that has failed comes back with the next start only.
            if (node.DirectoryMayFail)
                node.Host.PowerCut();
        }
    }

    /// <summary>Withdraws the faults that wait for an acknowledgement, an allocation or an operation of a disk.</summary>
    public void Disarm()
    {
        Memory.MemoryFaults.Current?.Disarm();
        untilCut = 0;
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.Disk.CutAt(long.MaxValue);
    }

    /// <summary>Something was acknowledged: the power may go out at that.</summary>
    public void CountDown()
    {
        if (untilCut == 0 || --untilCut > 0)
            return;
        if (cutsAll)
            CutAll();
        else
            (random.Chance(200) ? random.Pick(cluster.Nodes) : aimed.FindLeader()).Host.PowerCut();
    }

    // One hidden failure rarely shows: the next append writes the same page again, and the other replicas have the records.
    private void FailHiddenFlushes()
    {
        foreach (SimulatedNode node in cluster.Nodes.Where(static each => each.Host.Disk.Lie.HidesFailedFlush))
        {
            for (int i = 0; i < 50; i++)
                node.Host.Disk.Faults.FailFlush(pathContains: i % 2 == 0 ? "/numbers-" : "/moldau.journal-");
        }
    }

    private async Task NextAsync()
    {
        SimulatedNode node = random.Pick(cluster.Nodes);
        FailHiddenFlushes();
        switch (random.Below(31))
        {
            case < 3:
                node.Host.Kill();
                break;
            case 3:
                KillSome();
                break;
            case 4:
                node.Host.PowerCut();
                break;
            case 5:
                CutAll();
                break;
            case < 8:
                (untilCut, cutsAll) = (1 + random.Below(20), random.Chance(500));
                break;
            case < 10:
                node.Host.Disk.CutAt(node.Host.Disk.OperationCount + 1 + random.Below(60));
                break;
            case 10:
                node.Stop();
                break;
            case 11:
                for (int i = random.Below(4); i >= 0; i--)
                    world.Network.CutOne(node.Host);
                break;
            case < 14:
                await DivideAsync();
                break;
            case < 16:
                await BlockAsync(node.Host);
                break;
            case 16:
                world.Network.Slow(node.Host, random.Pick(cluster.Nodes).Host, random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
                break;
            case 17:
                random.Pick([node.Host, .. clients]).MoveClock(random.Between(TimeSpan.FromHours(-1), TimeSpan.FromHours(1)));
                break;
            case < 20 when KeepsDisks:
                CutAll();
                break;
            case < 20:
                await ReplaceDiskAsync(node);
                break;
            case 20:
                await SuspendAsync(node.Host);
                break;
            case 21:
                FailDisk(node);
                break;
            case < 24:
                FailFlush(aimed.FindLeader());
                break;
            default:
                await aimed.NextAsync();
                break;
        }
    }

    private async Task NextWithPowerAsync()
    {
        SimulatedNode node = random.Pick(cluster.Nodes);
        switch (random.Below(6))
        {
            case 0:
                KillSome();
                break;
            case 1:
                node.Stop();
                break;
            case 2:
                await DivideAsync();
                break;
            case 3:
                await BlockAsync(node.Host);
                break;
            case 4:
                await aimed.SuspectWronglyAsync();
                break;
            default:
                await SuspendAsync(node.Host);
                break;
        }
    }

    private void KillSome()
    {
        foreach (SimulatedNode node in cluster.Nodes)
        {
            if (random.Chance(700))
                node.Host.Kill();
        }
    }

    private void CutAll()
    {
        foreach (SimulatedNode node in cluster.Nodes)
            node.Host.PowerCut();
    }

    // Every machine is on one side or the other; clients too.
    private async Task DivideAsync()
    {
        SimulatedHost[] all = [.. cluster.Nodes.Select(static node => node.Host), .. clients];
        bool[] side = [.. all.Select(_ => random.Chance(500))];
        ForEachPair((i, j) => side[i] != side[j], world.Network.Block);
        await PauseAsync(LongestCut);
        ForEachPair((i, j) => side[i] != side[j], world.Network.Unblock);

        void ForEachPair(Func<int, int, bool> applies, Action<SimulatedHost, SimulatedHost> change)
        {
            for (int i = 0; i < all.Length; i++)
            {
                for (int j = 0; j < all.Length; j++)
                {
                    if (applies(i, j))
                        change(all[i], all[j]);
                }
            }
        }
    }

    // One machine does not hear another, or all others; it may still be heard.
    private async Task BlockAsync(SimulatedHost host)
    {
        SimulatedHost[] others = [.. cluster.Nodes.Select(static node => node.Host).Where(other => other != host)];
        if (random.Chance(500))
            others = [random.Pick(others)];
        bool hears = random.Chance(500);
        foreach (SimulatedHost other in others)
            world.Network.Block(hears ? host : other, hears ? other : host);
        await PauseAsync(LongestCut);
        foreach (SimulatedHost other in others)
            world.Network.Unblock(hears ? host : other, hears ? other : host);
    }

    private async Task SuspendAsync(SimulatedHost host)
    {
        host.Pause();
        await PauseAsync(LongestCut);
        host.Resume();
    }

    // Only when every partition has all its replicas: otherwise this may be the last one that has everything.
    private async Task ReplaceDiskAsync(SimulatedNode node)
    {
        for (int i = 0; cluster.FindTrouble() is not null; i++)
        {
            if (i == 50)
                return;
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
        }

        node.Host.Kill();
        world.Driver.Note($"gives {node.Host.Name} an empty disk for {SimulatedCluster.Removable}");
        // Pending failures are those of the old disk. Here they would fail the test's own deletion instead of an operation of the node.
        node.Host.Disk.Faults.Clear();
        node.Host.Disk.DeleteDirectory(SimulatedCluster.Removable);
        node.Host.Disk.FlushDirectory("/");
        // Before the others have given it anything.
        if (random.Chance(400))
            CutAll();
    }

    private void FailDisk(SimulatedNode node)
    {
        // A machine that is off has no disk to fail.
        if (node.Host.Process is null)
            return;
        node.DiskMayFail = node.DirectoryMayFail = true;
        int nth = 1 + random.Below(30);
        if (random.Chance(500))
            node.Host.Disk.Faults.FailFlush(nth);
        else
            node.Host.Disk.Faults.FailWrite(nth, random.Chance(500) ? DiskFailure.Io : DiskFailure.Full);
    }

    // A flush that fails matters if the power goes out before the next one, and everywhere: otherwise other replicas have the records.
    private void FailFlush(SimulatedNode node)
    {
        if (node.Host.Process is null)
            return;
        node.DiskMayFail = node.DirectoryMayFail = true;
        node.Host.Disk.Faults.FailFlush(1 + random.Below(3), ".log");
        // As if the process were killed before it could record the failure.
        node.Host.Disk.Faults.FailWrite(pathContains: MarkerFile.FailedFlush.Name);
        (untilCut, cutsAll) = (1 + random.Below(3), true);
    }

    private Task PauseAsync(TimeSpan most) => world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, most));
}
