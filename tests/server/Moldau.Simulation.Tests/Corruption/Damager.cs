using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Damages the files of a cluster within the <see cref="Premise"/>: first the kind is chosen, then the file.</summary>
internal sealed class Damager
{
    private const int AttemptsMax = 8;

    // Rare kinds get their turn more often if the others are left out of some seeds.
    private const int KindPermille = 600;

    private readonly SimulatedWorld world;
    private readonly SimulatedCluster cluster;
    private readonly SeededRandom random;
    private readonly List<FileKind> kinds;
    private readonly Dictionary<SimulatedNode, List<string?>> awaitingStart = [];
    private readonly HashSet<(SimulatedNode, string)> damaged = [];

    public Damager(SimulatedWorld world, SimulatedCluster cluster)
    {
        (this.world, this.cluster, random) = (world, cluster, world.Random.Fork());
        kinds = [.. FileKind.All.Where(_ => random.Chance(KindPermille)).SelectMany(static kind => Enumerable.Repeat(kind, kind.Weight))];
        foreach (SimulatedNode node in cluster.Nodes)
        {
            awaitingStart[node] = [];
            node.Inspecting = () => BeforeStart(node);
            node.Reports.LeftUncompared = () => Tails.LeftUncompared(node);
        }
    }

    public Premise Premise { get; } = new();

    /// <summary>Gets the names of the kinds that were damaged, one for each time.</summary>
    public List<string> Struck { get; } = [];

    /// <summary>Gets what consumers may get of the damage.</summary>
    public Exposure Exposure { get; } = new();

    /// <summary>Gets the logs whose ends may be lost.</summary>
    public AmbiguousTails Tails { get; } = new();

    /// <summary>Gets whether nodes count as undamaged all the same, so that their reports are false alarms.</summary>
    public bool IsSecret { get; init; }

    /// <summary>Damages one node or all of them, while they run or after they were stopped in some way.</summary>
    public Task NextAsync(ClusterFaults _)
    {
        IReadOnlyList<SimulatedNode> nodes = random.Chance(500) ? cluster.Nodes : [random.Pick(cluster.Nodes)];
        string? log = random.Chance(400) ? PickLog() : null;
        int how = random.Below(5);
        foreach (SimulatedNode node in nodes)
        {
            for (int i = random.Pick([1, 1, 2, 4]); i > 0; i--)
            {
                if (how < 2 && node.IsServing)
                    Damage(node, log, isRunning: true);
                else
                    awaitingStart[node].Add(log);
            }
        }

        foreach (SimulatedNode node in nodes)
        {
            if (how == 2)
                node.Stop();
            else if (how == 3)
                node.Host.Kill();
            else if (how == 4)
                node.Host.PowerCut();
        }

        return Task.CompletedTask;
    }

    /// <summary>Withdraws the damage that waits for the next start of a node.</summary>
    public void Disarm()
    {
        foreach (List<string?> logs in awaitingStart.Values)
            logs.Clear();
    }

    private void BeforeStart(SimulatedNode node)
    {
        foreach (string? log in awaitingStart[node])
            Damage(node, log, isRunning: false);
        awaitingStart[node].Clear();
    }

    private string? PickLog() =>
        random.Pick(cluster.Nodes).Host.Disk.Damage.ListFiles().Select(LogOf).OfType<string>().Distinct().ToList() is { Count: > 0 } logs
            ? random.Pick(logs)
            : null;

    private void Damage(SimulatedNode node, string? log, bool isRunning)
    {
        DiskDamage disk = node.Host.Disk.Damage;
        IReadOnlyList<string> all = disk.ListFiles();
        ILookup<FileKind, string> files = all.Where(path => log is null || LogOf(path) == log).ToLookup(FileKind.Of);
        List<FileKind> present = kinds.FindAll(files.Contains);
        for (int i = 0; i < AttemptsMax && present.Count > 0; i++)
        {
            FileKind kind = random.Pick(present);
            string path = PickFile([.. files[kind]]);
            Blow blow = Blow.Draw(random, disk, path, random.Chance(700) ? [.. files[kind]] : all);
            if (IsForgery(disk, kind, path, blow, all) || IsOtherFile(disk, path, blow) || IsPlausibleEpoch(disk, kind, path, blow))
                continue;
            List<Loss> losses = Losses(node, kind, path, blow, all);
            if (!Premise.TryAdd(losses))
                continue;
            losses.FindAll(static loss => loss.To == long.MaxValue).ForEach(loss => Tails.Struck(node, loss.Log));
            bool evicts = !isRunning || random.Chance(700);
            world.Driver.Note(
                $"damages {node.Host.Name}{(isRunning ? " while it runs" : "")}: {blow.What}{(evicts ? "" : ", still cached")}"
            );
            bool isActive = path.EndsWith(".log", StringComparison.Ordinal) && NextSegment(path, all) == long.MaxValue;
            Exposure.Struck(node, isRunning && (evicts || blow.Written.Length == 0) && isActive ? LogOf(path) : null);
            node.MayBeDamaged = !IsSecret;
            damaged.Add((node, path));
            Struck.Add(kind.Name);
            blow.Strike();
            if (evicts && disk.ListFiles().Contains(path))
                disk.Evict(path);
            return;
        }
    }

    // The checksum of a producer snapshot does not cover its offset, nor that of moldau.meta its directory.
    private static bool IsOtherFile(DiskDamage disk, string path, Blow blow)
    {
        if (blow.Written.Length == 0 || Path.GetExtension(path) is not (".snapshot" or ".meta"))
            return false;
        byte[] after = blow.Overwrite(disk.Read(path));
        return disk.ListFiles()
            .Any(other => other != path && Path.GetExtension(other) == Path.GetExtension(path) && disk.Read(other).SequenceEqual(after));
    }

    private static bool IsPlausibleEpoch(DiskDamage disk, FileKind kind, string path, Blow blow) =>
        kind.Stake == Stake.Batches
        && blow.Written.Length > 0
        && disk.Read(path) is var content
        && StoredBatches.HasPlausibleEpoch(content, blow.Overwrite(content));

    private static bool IsForgery(DiskDamage disk, FileKind kind, string path, Blow blow, IReadOnlyList<string> all) =>
        kind.Stake == Stake.Batches
        && blow.Written.Length > 0
        && StoredBatches.OffsetIn(path) is { } first
        && disk.Read(path) is var content
        && StoredBatches.IsForgery(content, blow.Overwrite(content), first, NextSegment(path, all), CorruptionPlan.IsCompacted(path));

    // First the folder, so that a log with many segments does not draw all blows.
    private string PickFile(List<string> paths)
    {
        List<string> folder = [.. random.Pick([.. paths.GroupBy(FolderOf)])];
        return random.Chance(300) ? folder[^1] : random.Pick(folder);
    }

    private List<Loss> Losses(SimulatedNode node, FileKind kind, string path, Blow blow, IReadOnlyList<string> all)
    {
        string name = node.Host.Name;
        return kind.Stake switch
        {
            Stake.Batches when blow.Written.Length == 1 && BeginsIn(node, path, blow, 0, RecordBatchLayout.Length) =>
            [
                LostBatches(node, path, blow, all),
                new($"{kind.Name} {Struck.Count}", $"{name}{path} base offsets", 0, 1),
            ],
            Stake.Batches when blow is { Written: [], From: > 0 } && BeginsIn(node, path, blow, 0, 1) =>
            [
                // The rest of a compacted segment cannot be told from an earlier version of it.
                LostBatches(node, path, CorruptionPlan.IsCompacted(path) ? blow with { From = 0 } : blow, all),
                new("cut between batches", $"{name}{path} base offsets", 0, 1),
            ],
            Stake.Batches when BeginsIn(node, path, blow, RecordBatchLayout.LeaderEpoch, RecordBatchLayout.Magic) =>
            [
                LostBatches(node, path, blow, all),
                new($"{kind.Name} {Struck.Count}", $"{name}{FolderOf(path)} {FileKind.Epochs}", 0, 1),
            ],
            Stake.Batches => [LostBatches(node, path, blow, all)],
            Stake.Snapshot => [new(name, LogOf(path)!, 0, Math.Max(1, StoredBatches.OffsetIn(path)!.Value))],
            Stake.Votes => [new(name, "votes", 0, 1)],
            Stake.Pair =>
            [
                .. kind.Pairs.Select(pair => new Loss(
                    kind.Name,
                    $"{name}{(pair == FileKind.LogStarts ? "" : FolderOf(path))} {pair}",
                    0,
                    1
                )),
            ],
            Stake.Tails =>
            [
                .. from log in all.Where(each => DirectoryOf(each) == DirectoryOf(path)).Select(LogOf).OfType<string>().Distinct()
                where log != CorruptionPlan.MetadataLog
                select new Loss(name, log, 0, long.MaxValue),
            ],
            _ => [],
        };
    }

    // Returns whether a blow begins in a field of the header of a batch.
    private static bool BeginsIn(SimulatedNode node, string path, Blow blow, int from, int to) =>
        StoredBatches.Of(node.Host.Disk.Damage.Read(path)).Exists(batch => blow.From - batch.Position is var at && at >= from && at < to);

    private Loss LostBatches(SimulatedNode node, string path, Blow blow, IReadOnlyList<string> all)
    {
        if (StoredBatches.OffsetIn(path) is not { } first)
            return new(node.Host.Name, LogOf(path)!, 0, long.MaxValue);
        // The offsets in a file that was damaged before may be wrong, and a swap file reaches over several segments.
        long next = path.EndsWith(".log", StringComparison.Ordinal) ? NextSegment(path, all) : long.MaxValue;
        List<StoredBatch> batches = damaged.Contains((node, path)) ? [] : StoredBatches.Of(node.Host.Disk.Damage.Read(path));
        return new(
            node.Host.Name,
            LogOf(path)!,
            batches.Where(batch => batch.End <= blow.From).Select(static batch => batch.NextOffset).LastOrDefault(first),
            batches.Where(batch => batch.Position >= blow.To).Select(static batch => batch.BaseOffset).FirstOrDefault(next)
        );
    }

    private static long NextSegment(string path, IReadOnlyList<string> all) =>
        all.Where(each => FolderOf(each) == FolderOf(path) && each.EndsWith(".log", StringComparison.Ordinal))
            .Select(StoredBatches.OffsetIn)
            .FirstOrDefault(offset => offset > StoredBatches.OffsetIn(path))
        ?? long.MaxValue;

    private static string FolderOf(string path) => path[..path.LastIndexOf('/')];

    private static string DirectoryOf(string path) => path.Split('/')[1];

    // The folders of logs that are being moved or deleted have a suffix.
    private static string? LogOf(string path) => path.Split('/') is [_, _, var folder, _] ? folder.Split('.')[0] : null;
}
