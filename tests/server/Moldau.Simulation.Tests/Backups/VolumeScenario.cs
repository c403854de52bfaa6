using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Inspection;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// The brokers of a partition start without their volumes, and go on from the backup. Then the volumes return in any order, while brokers
/// crash and the store is down. The topic and its group must keep all that the backup had, and each other acknowledged record must be in the topic or in
/// a stray folder. Called from the driver.
/// </summary>
internal sealed class VolumeScenario(SimulatedWorld world, SimulatedObjectStore store)
{
    /// <summary>The numbers of the records that the backup has from the start.</summary>
    public static readonly int[] Saved = [.. Enumerable.Range(0, 30)];

    /// <summary>The numbers of the records that only the volumes have.</summary>
    public static readonly int[] Unsaved = [.. Enumerable.Range(30, 10)];

    /// <summary>The numbers of the records that are written while the volumes are away.</summary>
    public static readonly int[] Interim = [.. Enumerable.Range(100, 5)];

    private const string Unmounted = SavedCluster.Data + "-unmounted",
        Group = "readers";

    private readonly SeededRandom random = world.Random.Fork();

    public SavedCluster Cluster { get; private set; } = null!;

    /// <summary>Gets the brokers of the partition, which have no other role.</summary>
    public SimulatedNode[] Replicas { get; private set; } = [];

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        var store = new SimulatedObjectStore(world.Driver.Scheduler, seed) { Latency = TimeSpan.FromMilliseconds(20) };
        world.Run(new VolumeScenario(world, store).RunAsync, TimeSpan.FromMinutes(5));
        return world.Trace.Hash;
    }

    /// <summary>Returns the numbers of the records in the stray folders of a broker.</summary>
    public static SortedSet<int> StrayNumbers(SimulatedNode node, string directory = SavedCluster.Data)
    {
        IEnumerable<string> segments =
            from folder in node.Host.Disk.ListDirectories(directory)
            where folder.StartsWith("lines-0.", StringComparison.Ordinal) && folder.EndsWith("-stray", StringComparison.Ordinal)
            from file in node.Host.Disk.ListFiles($"{directory}/{folder}")
            where file.EndsWith(".log", StringComparison.Ordinal)
            select $"{directory}/{folder}/{file}";
        SortedSet<int> numbers = [];
        foreach (string segment in segments)
        {
            using var reader = new SegmentReader(node.Host.Disk, segment, verify: true);
            while (reader.MoveNext())
                numbers.UnionWith(reader.ReadRecords().Select(static each => NumberOf(each.Value!)));
        }

        return numbers;
    }

    /// <summary>Starts the cluster, and saves <see cref="Saved"/>.</summary>
    /// <param name="replicas">The number of brokers.</param>
    /// <param name="configs">The configs of the topic.</param>
    /// <param name="hasTierMetadata">Whether these brokers also have all replicas of <c>__remote_log_metadata</c>.</param>
    public async Task StartAsync(int replicas, string[]? configs = null, bool hasTierMetadata = false)
    {
        Cluster = await SavedCluster.StartAsync(world, store, 3);
        for (int i = 0; i < replicas; i++)
            await Cluster.AddBrokerAsync();
        Replicas = [.. Cluster.Nodes.Skip(3)];
        int[] ids = [.. Enumerable.Range(4, replicas)];
        await Cluster.CreateOnAsync(TopicNames.ConsumerOffsets, ids, "min.insync.replicas=1", "cleanup.policy=compact");
        if (hasTierMetadata)
            await Cluster.CreateOnAsync(TopicNames.RemoteLogMetadata, ids, "min.insync.replicas=1", "retention.ms=-1");
        await Cluster.CreateOnAsync("lines", ids, ["min.insync.replicas=1", .. configs ?? []]);
        await ProduceAsync(Saved);
        await CommitAsync(Saved.Length);
        if (configs?.SequenceEqual(SavedCluster.Tiered) == true)
            await Cluster.UntilAsync(() =>
                Replicas.All(static node => !node.Host.Disk.FileExists($"{SavedCluster.Data}/lines-0/{0:D20}.log"))
            );
        await Cluster.SavedAsync();
    }

    /// <summary>Writes <see cref="Unsaved"/> while the store is down, and starts the brokers with empty disks.</summary>
    /// <param name="unsaved">Does more that the backup does not get.</param>
    public async Task UnmountAsync(Func<Task>? unsaved = null)
    {
        store.IsDown = true;
        await ProduceAsync(Unsaved);
        await (unsaved?.Invoke() ?? Task.CompletedTask);
        foreach (SimulatedNode node in Replicas)
            await node.StopForGoodAsync();
        store.IsDown = false;
        Array.ForEach(Replicas, Unmount);
        await Task.WhenAll(Replicas.Select(Cluster.StartAgainAsync));
        await Cluster.OffsetAsync("lines", 0, OffsetSpec.Latest);
    }

    /// <summary>Writes <see cref="Interim"/>, and waits until the backup has it.</summary>
    public async Task GoOnAsync()
    {
        await ProduceAsync(Interim);
        await CommitAsync(Saved.Length + Interim.Length);
        await Cluster.SavedAsync();
    }

    /// <summary>Takes the volume from a stopped broker.</summary>
    public static void Unmount(SimulatedNode node)
    {
        node.Host.Disk.Rename(SavedCluster.Data, Unmounted);
        node.Host.Disk.FlushDirectory("/");
    }

    /// <summary>Gives a stopped broker its volume back, in place of the disk that it has used meanwhile.</summary>
    public static void Mount(SimulatedNode node)
    {
        node.Host.Disk.DeleteDirectory(SavedCluster.Data);
        node.Host.Disk.Rename(Unmounted, SavedCluster.Data);
        node.Host.Disk.FlushDirectory("/");
    }

    private static int NumberOf(byte[] value) => int.Parse(Encoding.UTF8.GetString(value), CultureInfo.InvariantCulture);

    private static bool HasMark(SimulatedNode node) =>
        node.Host.Disk.ListFiles(SavedCluster.Data).Any(static name => name.StartsWith("moldau.returned.", StringComparison.Ordinal));

    private Task ProduceAsync(int[] numbers) => Cluster.ProduceAsync("lines", numbers[0], numbers.Length);

    private async Task CommitAsync(long offset)
    {
        CommittedOffset[] position = [new(new TopicPartition("lines", 0), offset)];
        while (
            (await ManagedClient.AskAsync(world.Driver, () => Cluster.Client.Admin.Groups.AlterOffsetsAsync(Group, position)))[0].Error != 0
        )
            await Cluster.PauseAsync(TimeSpan.FromMilliseconds(200));
    }

    private async Task RunAsync()
    {
        await StartAsync(
            1 + random.Below(3),
            random.Pick([
                [],
                SavedCluster.Tiered,
                SavedCluster.Compacted,
            ]),
            random.Chance(500)
        );
        await UnmountAsync();
        bool hasInterim = random.Chance(800);
        if (hasInterim)
            await GoOnAsync();
        TimeSpan spread = TimeSpan.FromSeconds(random.Pick([0, 5, 20]));
        await Task.WhenAll([FailStoreAsync(), .. Replicas.Select(node => ReturnAsync(node, spread))]);
        await Cluster.ProduceAsync("lines", 200, 1);
        await Cluster.SavedAsync();
        await Cluster.UntilAsync(() => !Replicas.Any(HasMark));

        int[] served = [.. await BackupChecks.NumbersAsync(Cluster)],
            expected = [.. Saved, .. hasInterim ? Interim : Unsaved.Intersect(served), 200];
        if (!served.SequenceEqual(expected))
            throw new BrokenPromiseException($"the topic has {string.Join(' ', served)}");
        long committed = (await ManagedClient.AskAsync(world.Driver, () => Cluster.Client.Admin.Groups.OffsetsAsync(Group)))[0].Offset;
        if (committed != Saved.Length + (hasInterim ? Interim.Length : 0))
            throw new BrokenPromiseException($"the group is at offset {committed}");
        if (Array.Find(Replicas, node => Unsaved.Except(served).Except(StrayNumbers(node)).Any()) is { } loser)
            throw new BrokenPromiseException($"{loser.Host.Name} has lost records that only the volumes had");
    }

    private async Task FailStoreAsync()
    {
        await Cluster.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(10)));
        store.IsDown = random.Chance(400);
        await Cluster.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(20)));
        store.IsDown = false;
    }

    private async Task ReturnAsync(SimulatedNode node, TimeSpan spread)
    {
        await Cluster.PauseAsync(random.Between(TimeSpan.FromTicks(1), spread + TimeSpan.FromTicks(1)));
        await node.StopForGoodAsync();
        Mount(node);
        _ = world.Driver.Scheduler.Start("start", () => Cluster.StartAgainAsync(node));
        await Cluster.UntilAsync(() => node.IsSupervised);
        for (int crashes = random.Below(4); crashes > 0; crashes--)
        {
            if (random.Chance(500))
                await node.ServingAsync();
            await Cluster.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(random.Pick([0.1, 0.5, 3]))));
            if (random.Chance(500))
                node.Host.Kill();
            else
                node.Host.PowerCut();
            await Cluster.PauseAsync(TimeSpan.FromMilliseconds(10));
        }

        await node.ServingAsync();
    }
}
