using Moldau.Broker.Partitions;
using Moldau.ObjectStores;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Objects;

namespace Moldau.Simulation.Tests.Tiers;

/// <summary>
/// Lets the store fail, and aims faults at the tier: replicas fall behind it or lose their logs, leaders end amid a request.
/// </summary>
internal sealed class TierFaults(SimulatedWorld world, SimulatedCluster cluster, SimulatedObjectStore store, TierPlan plan, TierWatch watch)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(12);

    private readonly SeededRandom random = world.Random.Fork();

    /// <summary>Changes the store's behaviour from time to time, until it is cancelled. The store then works.</summary>
    public async Task TroubleStoreAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                bool isFlaky = random.Chance(400);
                int Draw() => isFlaky ? random.Pick([0, 50, 200]) : 0;
                (store.FailurePermille, store.ThrottlePermille, store.LostAnswerPermille) = (Draw(), Draw(), Draw());
                store.Jitter = TimeSpan.FromMilliseconds(random.Pick([0, 20, 20, 100, 1500]));
                store.IsDown = random.Chance(150);
                Note();
                int seconds = store.IsDown && random.Chance(300) ? 60 : 6;
                await world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(seconds)), cancellation);
            }
        }
        catch (OperationCanceledException)
        {
            (store.FailurePermille, store.ThrottlePermille, store.LostAnswerPermille) = (0, 0, 0);
            (store.IsDown, store.Jitter) = (false, TimeSpan.FromMilliseconds(10));
            Note();
        }
    }

    /// <summary>Lets one fault happen to a node. When it completes, the network is as before.</summary>
    public Task NextAsync(ClusterFaults others) =>
        random.Below(plan.IsUnclean ? 6 : 3) switch
        {
            0 => WipeAsync(others),
            1 => InterruptAsync(),
            2 => LeaveBehindAsync(random.Pick(plan.Lasting)),
            _ => LeaveBehindAsync(new Partition(TierPlan.Events, random.Below(plan.Partitions))),
        };

    private void Note() =>
        world.Driver.Note(
            $"sets the object store: down {store.IsDown}, jitter {store.Jitter.Ticks / TimeSpan.TicksPerMillisecond} ms, "
                + $"of 1000 {store.FailurePermille} fail, {store.ThrottlePermille} are throttled, {store.LostAnswerPermille} lose the answer"
        );

    // Only while every partition has all its replicas, and no other fault follows before the controller knows of the restart.
    private async Task WipeAsync(ClusterFaults others)
    {
        if (!await UntilAsync(() => cluster.FindTrouble() is null))
            return;
        SimulatedNode node = random.Pick(cluster.Brokers);
        int boots = node.Boots;
        node.Host.Kill();
        node.Host.Disk.Faults.Clear();
        others.Disarm();
        world.Driver.Note($"wipes the tiered logs of {node.Host.Name}");
        node.MayBeDamaged = true;
        foreach (string directory in node.Directories.Where(node.Host.Disk.DirectoryExists))
        {
            foreach (string folder in node.Host.Disk.ListDirectories(directory).ToList())
            {
                if (plan.Lasting.Any(each => folder.Split('.')[0] == each.ToString()))
                    node.Host.Disk.DeleteDirectory($"{directory}/{folder}");
            }

            node.Host.Disk.FlushDirectory(directory);
        }

        await UntilAsync(() => node.Boots > boots && node.IsServing);
    }

    // A write or a deletion waits on its way to the store, while the leader of its partition ends or is replaced.
    private async Task InterruptAsync()
    {
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Partition? held = null;
        int passing = random.Below(6);
        store.BeforeRequest = request =>
        {
            if (
                request.Kind is StoreRequestKind.Read or StoreRequestKind.Get
                || !SegmentKey.TryParse(request.Key, out SegmentKey key)
                || passing-- != 0
            )
                return Task.CompletedTask;
            held = new Partition(key.Partition.Topic, key.Partition.Partition);
            world.Driver.Note($"holds {request.Kind} of {request.Key}");
            return released.Task;
        };
        if (await UntilAsync(() => held is not null, LongestWait / 3) && watch.LeaderOf(held!.Value) is var (leader, _))
        {
            if (random.Chance(500))
                leader.Host.Kill();
            else
                await ReplaceAsync(leader, held.Value);
        }

        store.BeforeRequest = null;
        released.SetResult();
    }

    // A follower misses records until they have left the leader's disk. Where that is allowed, it then becomes the leader without them.
    private async Task LeaveBehindAsync(Partition partition)
    {
        if (watch.LeaderOf(partition) is not var (leader, led))
            return;
        if (watch.ReplicasOf(partition).Where(each => each.Node != leader).ToList() is not { Count: > 0 } followers)
            return;
        (SimulatedNode follower, HostedPartition behind) = random.Pick(followers);
        world.Network.Block(leader.Host, follower.Host);
        await UntilAsync(() => led.Log.LocalStartOffset > behind.LogEndOffset);
        if (plan.MayLoseRecords(partition.Topic))
            await ReplaceAsync(leader, partition);
        world.Network.Unblock(leader.Host, follower.Host);
    }

    // The leader still reaches the store and its clients.
    private async Task ReplaceAsync(SimulatedNode leader, Partition partition)
    {
        SimulatedHost[] others = [.. cluster.Nodes.Where(node => node != leader).Select(static node => node.Host)];
        foreach (SimulatedHost other in others)
            world.Network.Block(leader.Host, other);
        await UntilAsync(() => watch.LeaderOf(partition) is var (now, _) && now != leader, 2 * LongestWait);
        await world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, LongestWait / 3));
        foreach (SimulatedHost other in others)
            world.Network.Unblock(leader.Host, other);
    }

    private Task<bool> UntilAsync(Func<bool> condition, TimeSpan? limit = null) => watch.UntilAsync(condition, limit ?? LongestWait);
}
