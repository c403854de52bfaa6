using Moldau.Load.Cloud.Rig;
using Moldau.Load.Startup;

namespace Moldau.Load.Cloud.Cells;

/// <summary>The cells in the order in which they run. Neighbours with the same nodes and volumes share a cluster.</summary>
internal static class CloudCatalog
{
    public static IReadOnlyList<CloudCell> All { get; } =
    [
        new("single", "One record at a time", SteadyCells.SingleAsync),
        new("paced_1", "2 MB/s to one partition", static cluster => SteadyCells.PacedAsync(cluster, "one", 2, 12)) { IsDefault = false },
        new("paced_48", "5 MB/s to 48 partitions", static cluster => SteadyCells.PacedAsync(cluster, "many", 5, 12)) { IsDefault = false },
        new("full_1", "Full speed to one partition", static cluster => SteadyCells.FullAsync(cluster, "one", "buffer.memory=1000000"))
        {
            IsDefault = false,
        },
        new("full_48", "Full speed to 48 partitions, default batches", static cluster => SteadyCells.FullAsync(cluster, "many", "")),
        new("json_48", "The same with JSON", static cluster => SteadyCells.FullAsync(cluster, "many", "json=1")),
        new("large_48", "Full speed to 48 partitions, batches of 256 KiB", static cluster =>
            SteadyCells.FullAsync(cluster, "many", "batch.size=262144")
        ),
        new("far", "A consumer 30 ms away", SteadyCells.FarAsync),
        new("stall", "One volume stops for 3 s", static cluster => FaultCells.StallAsync(cluster, isController: false)),
        new("stall_controller", "The active controller's volume stops for 3 s", static cluster =>
            FaultCells.StallAsync(cluster, isController: true)
        ),
        new("stall_all", "All volumes stop for 3 s", FaultCells.StallAllAsync) { IsDefault = false },
        new("slow", "One volume takes 200 ms for an operation", static cluster => FaultCells.SlowAsync(cluster, isController: false))
        {
            IsDefault = false,
        },
        new("slow_controller", "The active controller's volume takes 200 ms for an operation", static cluster =>
            FaultCells.SlowAsync(cluster, isController: true)
        )
        {
            IsDefault = false,
        },
        new("journal_48", "`full_48` with a second volume for the journal", static cluster => SteadyCells.FullAsync(cluster, "many", ""))
        {
            HasJournalVolume = true,
        },
        Overload("ext4"),
        Overload("xfs"),
        Steps("xfs"),
        Steps("ext4"),
        new("cold", "One broker, one record at a time", NeighbourCells.ColdAsync) { Nodes = 1 },
        new("wide", "One broker, 30 MB/s to 2,000 partitions", SteadyCells.WideAsync) { Nodes = 1 },
        Tail("wide", "one broker, 30 MB/s to 2,000 partitions", 1, new(2, 3000, 125), SteadyCells.WideAsync),
        Tail("lagging", "one broker, 10 MB/s to 1,000 partitions, one lagging consumer", 1, new(4, 3000, 125), TailCells.LaggingAsync),
        Tail("iops", "one broker, 30 MB/s to 48 partitions", 1, new(1, 500, 100), static cluster =>
            SteadyCells.PacedAsync(cluster, "many", 30, 40)
        ),
        Tail("roll", "one broker, 1,000 partitions reach `segment.ms` together", 1, new(1, 500, 100), TailCells.RollAsync),
        Tail("failover", "the leader of 300 partitions dies, and a follower truncates", 3, new(4, 3000, 125), TailCells.FailoverAsync),
        Tail("restart", "a rolling restart with 900 partitions", 3, new(4, 500, 100), TailCells.RestartAsync),
        Tail("evicted", "one broker, one request to 500 partitions that have left the cache", 1, new(4, 3000, 125), TailCells.EvictedAsync),
    ];

    /// <summary>Gets the soak, which has a run of its own.</summary>
    public static CloudCell Soak { get; } =
        new("soak", "40 % of the bandwidth, with retention, compaction, a lagging consumer and a reassignment", static cluster =>
            new SoakRun(cluster).MeasureAsync()
        )
        {
            NeedsWarmup = false,
        };

    /// <summary>Returns the cells with some names. A name that no cell has stands for those that begin with it.</summary>
    /// <exception cref="LoadUsageException">A name selects nothing.</exception>
    public static IReadOnlyList<CloudCell> Chosen(IEnumerable<string> names) => [.. All.Intersect(names.SelectMany(Named))];

    private static CloudCell[] Named(string name)
    {
        CloudCell[] alike = [.. All.Where(cell => cell.Name.StartsWith(name, StringComparison.OrdinalIgnoreCase))];
        if (alike.Length == 0)
            throw new LoadUsageException($"no cell \"{name}\"; there are {string.Join(", ", All.Select(static cell => cell.Name))}");
        return Array.Find(alike, cell => cell.Name.Length == name.Length) is { } exact ? [exact] : alike;
    }

    private static CloudCell Tail(string name, string load, int nodes, VolumeLimits volume, Func<CloudCluster, Task<Reading[]>> measure) =>
        new($"tail_{name}", $"{volume.LatencyMs} ms, {volume.Iops:#,0} IOPS, {volume.MegabytesPerSecond} MB/s: {load}", measure)
        {
            Nodes = nodes,
            Volume = volume,
            IsDefault = false,
        };

    private static CloudCell Overload(string fileSystem) =>
        new($"overload_{fileSystem}", "`acks=1` at three times the bandwidth", FaultCells.OverloadAsync)
        {
            FileSystem = fileSystem,
            NeedsWarmup = false,
        };

    private static CloudCell Steps(string fileSystem) =>
        new($"steps_{fileSystem}", "One broker, sequential device writes before an acknowledgement", NeighbourCells.StepsAsync)
        {
            Nodes = 1,
            FileSystem = fileSystem,
            NeedsWarmup = false,
        };
}
