using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Recovery;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>
/// One node or three with a backup, whose disks all go back to an earlier time, so that the backup is the only witness. If it has nothing
/// later they go on. If only records are later they hold back the partition, and otherwise they refuse again and again. The operator takes
/// one of the remedies.
/// </summary>
internal sealed class BackedUpRewindScenario(Incident incident, SeededRandom random, Lie lie, bool putsBackLate)
{
    private const int Copied = 30;

    private readonly int[] ids = Numbers(1, putsBackLate ? 3 : random.Pick([1, 3]));
    private int saved = Copied;

    /// <summary>
    /// Plays a seed. <paramref name="putsBackLate"/> steers it to a rare course: only records are later, a follower outside the
    /// ISR runs on its copy, and the operator puts the latest directories back after the backup has saved that run.
    /// </summary>
    public static RewindOutcome Play(ulong seed, Lie lie, Action<string>? lines = null, bool putsBackLate = false)
    {
        using SimulatedWorld world = new(seed);
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        world.Trace.Lines = lines;
        string outcome = "";
        world.Run(
            async () =>
            {
                var incident = new Incident(world, new SimulatedObjectStore(world.Driver.Scheduler));
                outcome = await new BackedUpRewindScenario(incident, world.Random, lie, putsBackLate).RunAsync();
            },
            TimeSpan.FromMinutes(20)
        );
        return new(world.Trace.Hash, [outcome]);
    }

    private async Task<string> RunAsync()
    {
        await incident.BeginAsync(ids.Length, ids, hasBackup: true);
        bool isCold = !putsBackLate && random.Chance(500),
            hasLaterTopic = !putsBackLate && random.Chance(300),
            hasLaterSetting = !putsBackLate && random.Chance(300);
        if (isCold)
            await incident.StopAsync(ids);
        if (putsBackLate)
            await incident.StopAsync(3);
        DiskCopy[] copies = Copy();
        if (isCold)
            await incident.StartAsync(ids);
        if (hasLaterTopic)
            await incident.Cluster.CreateAsync("later", 1);
        if (hasLaterSetting)
            await incident.Cluster.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, Lines.Topic),
                [new("retention.ms", ConfigOperation.Set, "-1")]
            );
        int later = putsBackLate ? 20 : random.Pick([0, 1, 20]);
        await incident.Cluster.ProduceAsync(Lines.Topic, Copied, later);
        saved += later;
        await SavedAsync(hasLaterTopic, hasLaterSetting);
        bool stops = !putsBackLate && random.Chance(500);
        if (stops)
            await incident.StopAsync(ids);
        await KillAsync();
        DiskCopy[] latest = Copy();
        PutBack(copies);
        if (lie.LatestFile is { } spared)
            Array.ForEach(latest, copy => copy.PutBack(spared));
        await incident.Cluster.RestartClientAsync();
        bool hasRefused = await RefusesAsync();
        // A start takes producer ids. A stop may raise the leader epochs, which a start may catch up with.
        bool hasLaterMetadata = hasLaterTopic || hasLaterSetting || isCold,
            isHeld = !hasRefused && await HoldsAsync();
        if (!hasRefused && (hasLaterMetadata || (later > 0 && !isHeld)))
            throw new BrokenPromiseException("the nodes go on with copies from before their backup");
        if ((hasRefused && !hasLaterMetadata && !stops) || (isHeld && later == 0))
            throw new BrokenPromiseException("the nodes refuse in vain");
        string outcome = hasRefused || isHeld ? await RemedyAsync(latest, isHeld) : await GoOnAsync(Copied, "whole");
        return $"all disks with a backup on {ids.Length}: {outcome}";
    }

    // A round that begins just after a change may run on a broker whose metadata do not show it yet.
    private async Task SavedAsync(bool hasLaterTopic, bool hasLaterSetting)
    {
        await incident.Cluster.SavedAsync();
        await incident.Cluster.UntilAsync(() => incident.Cluster.Backups.Any(backup => HasChanges(backup.State.Metadata)));

        bool HasChanges(SavedMetadata? metadata) =>
            metadata is not null
            && (!hasLaterTopic || metadata.Topics.Any(static topic => topic.Name == "later"))
            && (!hasLaterSetting || metadata.Topics.Any(static topic => topic.Name == Lines.Topic && topic.Config("retention.ms") == "-1"));
    }

    private async Task<bool> HoldsAsync()
    {
        await incident.Cluster.UntilAsync(() => Array.TrueForAll(ids, id => incident[id].IsServing) && HasLeader(incident.Image));
        return incident.HeldBy(incident.Partition.Leader).Length > 0;
    }

    private async Task<bool> RefusesAsync()
    {
        int refusals = 0;
        foreach (int id in ids)
            incident[id].Reports.Warned = line => refusals += line.Contains("the backup in", StringComparison.Ordinal) ? 1 : 0;
        Task starting = incident.StartAsync(ids);
        await incident.Cluster.UntilAsync(() => starting.IsCompleted || refusals >= 3 * ids.Length);
        return !starting.IsCompleted && (saved == Copied || !incident.Cluster.Images.Any(HasLeader));
    }

    private async Task<string> RemedyAsync(DiskCopy[] latest, bool isHeld)
    {
        if (isHeld && !putsBackLate && random.Chance(500))
        {
            await incident.AcceptLossAsync(incident.Partition.Leader);
            return await GoOnAsync(saved, "loss accepted");
        }

        if (putsBackLate)
            await incident.Cluster.PauseAsync(SavedCluster.Age);
        bool hasRun = Array.Exists(ids, id => incident[id].IsServing);
        await KillAsync();
        switch (putsBackLate ? 0 : random.Below(3))
        {
            case 0 when hasRun:
                PutBack(latest);
                return await GoOnAfterRunAsync();
            case 0:
                PutBack(latest);
                await incident.StartAsync(ids);
                return await GoOnAsync(saved, "latest put back");
            case 1 when !isHeld:
                await incident.DeleteObjectsAsync(OwnObjects.Backup);
                await incident.StartAsync(ids);
                return await GoOnAsync(Copied, "given up");
            default:
                incident.Cluster = await SavedCluster.RestoreAsync(incident.World, incident.Store, "new", ids.Length, static options =>
                    options with
                    {
                        TakesOver = true,
                    }
                );
                await incident.AssertGoesOnAndIsSavedAsync(saved);
                return "restored";
        }
    }

    // A broker that could not be elected, or has held the partition, has run on its copy. The backup may have the producer ids that it took, which are later in turn.
    private async Task<string> GoOnAfterRunAsync()
    {
        if (await RefusesAsync())
        {
            await KillAsync();
            await incident.DeleteObjectsAsync(OwnObjects.Backup);
            await incident.StartAsync(ids);
            return await GoOnAsync(saved, "latest put back, and the backup given up");
        }

        return await GoOnAsync(saved, "latest put back");
    }

    private bool HasLeader(MetadataImage image) =>
        image.Topics.Find(Lines.Topic)!.Partition(0)!.Leader is > 0 and var leader && incident[leader].IsServing;

    private async Task<string> GoOnAsync(int records, string outcome)
    {
        await incident.AssertGoesOnAndIsSavedAsync(records);
        return outcome;
    }

    private Task KillAsync()
    {
        Array.ForEach(ids, incident.Kill);
        return incident.Cluster.PauseAsync(SavedCluster.Age);
    }

    private DiskCopy[] Copy() => [.. ids.Select(id => new DiskCopy(incident[id].Host.Disk))];

    private void PutBack(DiskCopy[] copies)
    {
        Array.ForEach(ids, id => incident.Delete(id));
        Array.ForEach(copies, static copy => copy.PutBack(SavedCluster.Data));
    }
}
