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
