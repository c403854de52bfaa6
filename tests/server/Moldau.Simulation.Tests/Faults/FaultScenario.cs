using Moldau.Runtime;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using static Moldau.Simulation.Tests.Clusters.SimulatedCluster;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>
/// Plays one row of the <see cref="FaultModel"/> on three brokers, with combined or dedicated controllers. When the fault has ended, nobody
/// helps the cluster: it has to take every kind of write within <see cref="Availability.Limit"/>, and must have lost nothing.
/// </summary>
internal sealed class FaultScenario
{
    private static readonly string[] Brokers = [.. Enumerable.Repeat(SimulatedCluster.Broker, 3)];

    private static readonly string[][] Layouts =
    [
        Remedies.Three,
        Remedies.Three,
        [Controller, .. Brokers],
        [Controller, Controller, Controller, .. Brokers],
    ];

    private Task working = Task.CompletedTask;

    private FaultScenario(SimulatedWorld world, string[]? roles, bool? isDynamic)
    {
        World = world;
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = Random.Pick(["1", "2"]),
            ["metadata.log.max.snapshot.interval.ms"] = Random.Pick(["3000", "3600000"]),
        };
        Cluster = new OperatedCluster(world, roles ?? Random.Pick(Layouts), isDynamic ?? Random.Chance(500), properties);
        Business = new Business(world, Cluster);
        SeededVolumes.Limit(world, Random.Chance(500) ? Cluster.Cluster.Nodes : []);
    }

    public SimulatedWorld World { get; }

    public OperatedCluster Cluster { get; }

    public Business Business { get; }

    public SeededRandom Random => World.Random;

    public MachineFaults Machines => new(this);

    public VolumeFaults Disks => new(this, Random.Pick(Cluster.Cluster.BrokerIds));

    public StaggeredSnapshots Snapshots => new(this, [.. Cluster.Ids.OrderBy(_ => Random.Next())]);

    /// <summary>Plays a seed, and returns its trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null)
    {
        Fault fault = FaultOf(seed);
        bool isCombined = seed / (ulong)FaultModel.Played.Count % 2 == 0;
        return Play(seed, fault.Play!, fault.NeedsThreeVoters ? Layouts[isCombined ? 0 : ^1] : null, lines);
    }

    /// <summary>Plays a given fault, on nodes with given roles.</summary>
    public static ulong Play(
        ulong seed,
        Func<FaultScenario, Task> fault,
        string[]? roles,
        Action<string>? lines = null,
        bool? isDynamic = null
    )
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        var scenario = new FaultScenario(world, roles, isDynamic);
        world.Run(() => scenario.RunAsync(fault), TimeSpan.FromMinutes(20));
        return world.Trace.Hash;
    }

    /// <summary>Returns the row that a seed plays.</summary>
    public static Fault FaultOf(ulong seed) => FaultModel.Played[(int)(seed % (ulong)FaultModel.Played.Count)];

    /// <summary>Starts the clients, and returns a random node while they work.</summary>
    public async Task<SimulatedNode> UnderLoadAsync()
    {
        working = World.Driver.Scheduler.Start("work", Business.WorkAsync);
        await PauseAsync(mostSeconds: 1);
        return Random.Pick(Cluster.Cluster.Nodes);
    }

    /// <summary>Waits for a random time.</summary>
    public Task PauseAsync(int mostSeconds) => Cluster.PauseAsync(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(mostSeconds)));

    private async Task RunAsync(Func<FaultScenario, Task> fault)
    {
        await Cluster.FoundAsync();
        await Business.OpenAsync();
        await Business.WorkAsync();
        await Cluster.WholeAsync();
        await fault(this);
        World.Driver.Note("ends the fault");
        Task served = World.Driver.Scheduler.Start("availability", ServeAsync);
        if (!await served.EndsWithinAsync(Availability.Limit, World.Driver.Scheduler))
            throw new BrokenPromiseException(
                $"{Availability.Limit.TotalSeconds} s after the fault, {Availability.FindOutage(Cluster.Cluster) ?? "clients still wait"}"
            );
        await served;
        await Business.ContinueAsync();
    }

    private async Task ServeAsync()
    {
        await working;
        await Business.WorkAsync();
        await Cluster.UntilAsync(() => Availability.FindOutage(Cluster.Cluster));
    }
}
