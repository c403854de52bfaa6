using Moldau.Client.Admin;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Causes the faults of one broker's disks. Each method completes when its fault has ended.</summary>
internal sealed class VolumeFaults(FaultScenario run, int broker)
{
    private readonly OperatedCluster cluster = run.Cluster;
    private readonly SimulatedNode node = run.Cluster[broker];

    public async Task FailFlushAsync()
    {
        node.DirectoryMayFail = true;
        node.Host.Disk.Faults.FailFlush(1 + run.Random.Below(3), SimulatedCluster.Removable);
        await run.UnderLoadAsync();
        await run.PauseAsync(mostSeconds: 20);
        node.Host.PowerCut();
    }

    public async Task FillAsync()
    {
        await run.UnderLoadAsync();
        node.Host.Disk.Faults.Rule = static each =>
            each.Kind == DiskOperationKind.Write
            && each.Path.StartsWith(SimulatedCluster.Removable, StringComparison.Ordinal)
            && each.Path.EndsWith(".log", StringComparison.Ordinal)
                ? DiskFailure.Full
                : null;
        await run.PauseAsync(mostSeconds: 20);
        node.Host.Disk.Faults.Clear();
    }

    public Task ReplaceAsync() => WhileDownAsync(() => DiskCopy.Remove(node.Host.Disk, SimulatedCluster.Removable));

    public Task FlipAsync() =>
        WhileDownAsync(() =>
        {
            DiskDamage damage = node.Host.Disk.Damage;
            string[] segments =
            [
                .. damage.ListFiles().Where(path => path.EndsWith(".log", StringComparison.Ordinal) && damage.Read(path).Length > 0),
            ];
            string segment = run.Random.Pick(segments);
            damage.FlipBit(segment, damage.Read(segment).Length - 1 - run.Random.Below(30), run.Random.Below(8));
            damage.Evict(segment);
        });

    public async Task RollBackAsync()
    {
        var copy = new DiskCopy(node.Host.Disk);
        await cluster.BackUpAsync(broker);
        await run.Business.WorkAsync();
        await cluster.WholeAsync();
        await WhileDownAsync(() => cluster.PutBack(broker, copy));
    }

    public async Task RollBackOnlyReplicaAsync()
    {
        await TopicKeeper.CreateAsync(
            run.World.Driver,
            cluster.Client,
            new NewTopic("single", -1, -1)
            {
                Assignment =
                [
                    [broker],
                ],
            }
        );
        await cluster.PauseAsync(TimeSpan.FromSeconds(2));
        await RollBackAsync();
        // All other partitions are in sync again.
        await cluster.WholeAsync();
        Assert.EndsWith("/single-0", Assert.Single(cluster.HeldBy(broker)).Path, StringComparison.Ordinal);
        Assert.NotNull(Availability.FindOutage(cluster.Cluster));
        await cluster.AcceptLossAsync(broker, cluster.HeldBy(broker));
    }

    private async Task WhileDownAsync(Action change)
    {
        await run.UnderLoadAsync();
        await cluster.KillAsync(broker);
        node.MayBeDamaged = true;
        change();
        // Until the other voters have a leader: a rolled-back voter could otherwise elect one that lags.
        await cluster.PauseAsync(TimeSpan.FromSeconds(5));
        cluster.Launch(broker);
    }
}
