using Moldau.Load.Cloud.Rig;
using Moldau.Processes;

namespace Moldau.Load.Cloud;

/// <summary>Represents nodes on new volumes, and what a cell does with them.</summary>
internal sealed class CloudCluster(Region region, CloudOptions options) : IAsyncDisposable
{
    public const int RecordBytes = 1000;

    private const long JournalVolumeBytes = 2L << 30;

    private const int Port = 9092,
        DefaultLingerMs = 5;

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-cloud-").FullName;
    private readonly List<NodeProcess> nodes = [];
    private readonly List<Volume> volumes = [],
        journalVolumes = [];
    private bool isWarm;

    public CloudOptions Options => options;

    /// <summary>Gets the volumes in the order of their nodes' ids, which begin at 1.</summary>
    public IReadOnlyList<Volume> Volumes => volumes;

    /// <summary>Gets the nodes in the same order.</summary>
    public IReadOnlyList<NodeProcess> Nodes => nodes;

    /// <summary>Gets how many times as long as in reality everything takes now.</summary>
    public double Slowness { get; private set; } = 1;

    /// <summary>Gets the mean counts of the volumes.</summary>
    public VolumeCounts Counts => MeanOf(volumes);

    /// <summary>Gets the mean counts of the volumes for journals; zeros if there are none.</summary>
    public VolumeCounts JournalCounts => journalVolumes.Count > 0 ? MeanOf(journalVolumes) : default;

    private IEnumerable<Volume> AllVolumes => volumes.Concat(journalVolumes);

    /// <summary>Starts a node of each program, and waits until all are brokers of one cluster.</summary>
    public async Task StartAsync(IReadOnlyList<NodeProgram> programs, string fileSystem)
    {
        Host[] hosts = [.. region.Hosts.Take(programs.Count)];
        foreach ((Host host, NodeProgram program) in hosts.Zip(programs))
        {
            var setup = new NodeSetup(Path.Combine(folder, $"{host.Id}"), Port) { Settings = options.Settings };
            volumes.Add(new Volume(host, setup.Folder));
            await volumes[^1].MountAsync(fileSystem, options.VolumeBytes);
            if (options.HasJournalVolume)
                setup = await AddJournalVolumeAsync(host, program, setup, fileSystem);
            nodes.Add(new NodeProcess(new HostedProgram(program, host, volumes[^1], hosts), setup));
            if (options.ShowsLogs)
                nodes[^1].Said += line => Console.Error.WriteLine($"node {host.Id}: {line}");
        }

        await Task.WhenAll(nodes.Select(static node => node.Program.PrepareAsync(node.Setup, CancellationToken.None)));
        await SlowDownAsync(1);
        nodes.ForEach(static node => node.Start());
        for (double end = Linux.Now + Limits.Join.TotalSeconds; !await HealAsync(Limits.JoinAnswer); )
        {
            if (nodes.Find(static node => !node.IsRunning) is { } ended)
                throw new ProgramFailedException($"{ended.Program.Name} exited before the cluster was complete:\n{ended.Log}");
            if (Linux.Now > end)
                throw new ProgramFailedException($"the nodes were no cluster after {Limits.Join}:\n{nodes[0].Log}");
        }
    }

    /// <summary>Creates the topics <c>one</c> and <c>many</c>, and gives the JIT compilers their work, once.</summary>
    public async Task WarmUpAsync()
    {
        if (isWarm)
            return;
        isWarm = true;
        await CreateAsync("one", 1);
        await CreateAsync("many", 48);
        double seconds = options.Seconds(2 + 3 * nodes.Count);
        await ProduceAsync("many", seconds, "serial=1 linger.ms=0");
        await ProduceAsync("many", seconds, $"rate={Math.Min(12_000, options.Volume.MegabytesPerSecond * 100)}");
    }

    /// <summary>Waits until all nodes are brokers, all replicas are in sync and the preferred ones lead. Returns whether they do.</summary>
    public async Task<bool> HealAsync(TimeSpan patience) =>
        (await RunAsync($"heal nodes={nodes.Count} seconds={patience.TotalSeconds}"))["whole"] > 0;

    /// <summary>Gives volumes and links their limits in slow motion, in which the processors count as that many times as fast.</summary>
    public Task SlowDownAsync(double times)
    {
        Slowness = times;
        SetVolumes(options.Volume.Slowed(times));
        SetRoundTrips(options.RoundTripMs * times, options.RoundTripMs * times);
        return Task.WhenAll(AllVolumes.Select(volume => volume.ScaleReadTargetAsync(times)));
    }

    public void SetVolumes(VolumeLimits limits)
    {
        foreach (Volume volume in AllVolumes)
            volume.Queue.Limits = limits;
    }

    public void SetRoundTrips(double betweenNodesMs, double toClientsMs) => region.Network.SetRoundTrips(betweenNodesMs, toClientsMs);

    /// <summary>Writes out the page caches, and returns the <see cref="Counts"/>.</summary>
    public async Task<VolumeCounts> DrainAsync()
    {
        await Task.WhenAll(volumes.Select(static volume => volume.DrainAsync()));
        return Counts;
    }

    /// <summary>Creates a topic with a replica on each node, and writes a record to each partition.</summary>
    public Task CreateAsync(string topic, int partitions, string arguments = "") =>
        RunAsync($"create topic={topic} partitions={partitions} replicas={nodes.Count} {arguments}");

    public Task<Dictionary<string, double>> ProduceAsync(string topic, double seconds, string arguments) =>
        RunAsync($"produce topic={topic} seconds={seconds} size={RecordBytes} linger.ms={DefaultLingerMs * Slowness:0} {arguments}");

    /// <summary>Carries out a command of <c>CloudClients.java</c>.</summary>
    public Task<Dictionary<string, double>> RunAsync(string command) =>
        region.Clients.RunAsync(
            $"{command} servers={string.Join(',', region.Hosts.Take(nodes.Count).Select(static host => $"{host.Address}:{Port}"))}"
        );

    public async ValueTask DisposeAsync()
    {
        SetVolumes(VolumeLimits.None);
        foreach (NodeProcess node in nodes)
            await node.DisposeAsync();
        await Task.WhenAll(AllVolumes.Select(static volume => volume.DisposeAsync().AsTask()));
        Directory.Delete(folder, recursive: true);
    }

    private static VolumeCounts MeanOf(List<Volume> some) =>
        new(
            some.Average(static each => each.Queue.Counts.Writes),
            some.Average(static each => each.Queue.Counts.WrittenBytes),
            some.Average(static each => each.Queue.Counts.ReadBytes)
        );

    // Apache Kafka has no use for it.
    private async Task<NodeSetup> AddJournalVolumeAsync(Host host, NodeProgram program, NodeSetup setup, string fileSystem)
    {
        var volume = new Volume(host, Path.Combine(setup.Folder, "journal"));
        journalVolumes.Add(volume);
        await volume.MountAsync(fileSystem, JournalVolumeBytes);
        return program is MoldauProgram
            ? setup with
            {
                Settings = options.Settings.SetItem("moldau.journal.dir", volume.MountPoint),
            }
            : setup;
    }
}
