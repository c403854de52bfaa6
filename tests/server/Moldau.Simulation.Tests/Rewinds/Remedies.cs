using Moldau.Client.Admin;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Runs the story of a remedy in a cluster that has had its first day.</summary>
internal static class Remedies
{
    public static readonly string[] One = [SimulatedCluster.Both],
        Three = [SimulatedCluster.Both, SimulatedCluster.Both, SimulatedCluster.Both];

    /// <summary>Plays a story, after which new writes have to be read back with all earlier ones.</summary>
    public static void Play(string[] roles, bool isDynamic, Func<OperatedCluster, Business, Task> story, params string[] settings)
    {
        using SimulatedWorld world = new(1);
        SortedDictionary<string, string> properties = new(
            settings.Select(static each => each.Split('=')).ToDictionary(static each => each[0], static each => each[1]),
            StringComparer.Ordinal
        )
        {
            ["metadata.max.idle.interval.ms"] = "2000",
        };
        if (Environment.GetEnvironmentVariable("MOLDAU_TRACES") is not null)
            world.Trace.Lines = Console.WriteLine;
        var cluster = new OperatedCluster(world, roles, isDynamic, properties);
        var business = new Business(world, cluster);
        world.Run(
            async () =>
            {
                await cluster.FoundAsync();
                await business.OpenAsync();
                foreach (int id in cluster.Ids)
                    cluster[id].MayBeDamaged = true;
                await story(cluster, business);
                await business.ContinueAsync();
            },
            TimeSpan.FromMinutes(20)
        );
    }

    /// <summary>
    /// Lets three nodes live through one history, and then nodes 2 and 3 through a longer one from the same copies, with the same epochs.
    /// Node 1 refuses to join them.
    /// </summary>
    public static async Task ForkAsync(this OperatedCluster cluster, Func<Task> first, Func<Task> second)
    {
        await cluster.KillAsync(cluster.Ids);
        DiskCopy[] copies = [new(cluster[2].Host.Disk), new(cluster[3].Host.Disk)];
        await cluster.StartAsync(2, 3);
        await FencedAsync();
        await cluster.StartAsync(1);
        await cluster.WholeAsync();
        await first();
        QuorumDescription lost = await cluster.QuorumAsync();
        await cluster.KillAsync(1);
        do
        {
            await cluster.KillAsync(2, 3);
            cluster.Empty(2, 3);
            Array.ForEach([2, 3], id => Array.ForEach([.. cluster[id].Directories], directory => copies[id - 2].PutBack(directory)));
            await cluster.StartAsync(2, 3);
        } while ((await cluster.QuorumAsync()).LeaderEpoch != lost.LeaderEpoch);
        await FencedAsync();
        await cluster.RestartClientAsync();
        await second();
        while (cluster.Image.Provenance.LastContainedOffset <= lost.HighWatermark + 10)
            await cluster.PauseAsync(TimeSpan.FromSeconds(1));
        await cluster.StopAsync(2, 3);
        await cluster.StartAsync(2, 3);
        Assert.Contains("the quorum has gone back in time", await cluster.RefusalAsync(1), StringComparison.Ordinal);

        Task FencedAsync() => cluster.UntilAsync(() => cluster.Image.Cluster.Broker(1)!.Fenced ? null : "broker 1 is not fenced");
    }

    /// <summary>Gives node 2 the metadata of node 1, and goes on from there with the logs that all three have.</summary>
    public static async Task ContinueWithMetadataOfFirstAsync(this OperatedCluster cluster)
    {
        DiskCopy.Remove(cluster[2].Host.Disk, OperatedCluster.MetadataFolder);
        new DiskCopy(cluster[1].Host.Disk).PutBack(OperatedCluster.MetadataFolder, cluster[2].Host.Disk);
        cluster.Agree(2, await cluster.PlanAsync(2));
        await cluster.StartAsync(2, 3);
        await cluster.StartAsync(1);
        await cluster.ResumeAsync();
        // Now only their own files tell the brokers that there may be two histories.
        await cluster.StopAsync(cluster.Ids);
        await cluster.StartAsync(cluster.Ids);
        await cluster.ElectAsync();
        await cluster.WholeAsync();
    }

    /// <summary>Copies the disk of a node as the manual says: while it is stopped.</summary>
    public static async Task<DiskCopy> BackUpAsync(this OperatedCluster cluster, int id)
    {
        await cluster.StopAsync(id);
        var copy = new DiskCopy(cluster[id].Host.Disk);
        await cluster.StartAsync(id);
        await cluster.WholeAsync();
        return copy;
    }
}
