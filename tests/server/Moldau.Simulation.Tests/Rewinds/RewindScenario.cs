using Moldau.Broker.Node.Parts;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Scrubbing;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Contains the trace hash of a seed, and for each of its rounds what went back in time and how that ended.</summary>
internal readonly record struct RewindOutcome(ulong Hash, IReadOnlyList<string> Rounds);

/// <summary>
/// One node or three, of which one is stopped or killed and gets back a file or folder of an earlier time, or is formatted again. Three
/// nodes lose nothing, with the remedy of a refusal if there is one. One node loses nothing either, or refuses, or reports the loss and
/// serves nothing wrong.
/// </summary>
internal sealed class RewindScenario
{
    private const string Format = "format";

    private readonly SimulatedWorld world;
    private readonly Lie lie;
    private readonly bool isOfSameRun;
    private readonly OperatedCluster cluster;
    private readonly Business business;
    private readonly List<string> rounds = [];
    private int topics;

    private RewindScenario(SimulatedWorld world, Lie lie, bool isOfSameRun)
    {
        (this.world, this.lie, this.isOfSameRun) = (world, lie, isOfSameRun);
        // A repeated format loses records only if the disk regains its id, has all replicas of its node, and is the last in their ISRs.
        bool isAlone = !isOfSameRun && !lie.RepeatsFormat && (Random.Chance(400) || IsLying);
        SortedDictionary<string, string> properties = new(StringComparer.Ordinal)
        {
            ["min.insync.replicas"] = isAlone || lie.RepeatsFormat ? "1" : Random.Pick(["1", "2"]),
        };
        NodeProperties.DrawQuietCluster(properties, Random);
        bool isDynamic = lie.RepeatsFormat || Random.Chance(500);
        cluster = new OperatedCluster(world, isAlone ? Remedies.One : Remedies.Three, isDynamic, properties);
        if (lie.RepeatsFormat || Random.Chance(500))
            Array.ForEach(cluster.Ids, id => cluster[id].Properties["log.dirs"] = OperatedCluster.Data);
        Array.ForEach(cluster.Ids, id => cluster[id].Host.Disk.Lie = lie.Disk);
        business = new Business(world, cluster);
    }

    private SeededRandom Random => world.Random;

    // A lie gets the course in which its witnesses are the only ones: one node, a copy from an earlier run, and no journal after the stop.
    private bool IsLying => lie.Witnesses is not null;

    private bool IsAlone => cluster.Ids.Length == 1;

    /// <summary>
    /// Plays a seed. Of eight, one is of <see cref="BackedUpRewindScenario"/>, and two put back snapshots of the same run, against which only
    /// the other replicas are witnesses.
    /// </summary>
    public static RewindOutcome Play(ulong seed, Lie lie, Action<string>? lines = null)
    {
        if (lie.LatestFile is not null || (seed % 8 == 0 && lie == Lie.None))
            return BackedUpRewindScenario.Play(seed, lie, lines);
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        RewindScenario scenario = new(world, lie, isOfSameRun: seed % 8 is 1 or 2 && lie == Lie.None);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(20));
        return new(world.Trace.Hash, scenario.rounds);
    }

    private async Task RunAsync()
    {
        await cluster.FoundAsync();
        await business.OpenAsync();
        await business.WorkAsync();
        for (int left = 1 + Random.Below(3); left > 0; left--)
        {
            int victim = Random.Pick(cluster.Ids);
            (DiskCopy copy, bool hasRunSince) = await CopyAsync(victim);
            (int[] down, Task working) = await EndAsync(victim);
            string what = await RewindAsync(victim, copy, hasRunSince);
            try
            {
                (string outcome, bool goesOn) = await ReturnAsync(
                    victim,
                    down,
                    working,
                    what.Contains("log director", StringComparison.Ordinal)
                );
                rounds.Add($"{what.Split(':')[0]} on {cluster.Ids.Length}: {outcome}");
                if (!goesOn)
                    return;
                // The first day's id is that of a new disk once the voter was replaced. The next round could cost the quorum its majority.
                if (what == Format)
                    await cluster.RejoinAsync(victim);
                await business.ContinueAsync();
            }
            catch (BrokenPromiseException broken)
            {
                throw new BrokenPromiseException($"{broken.Message} (after {what} on node {victim} of {cluster.Ids.Length})", broken);
            }
        }
    }

    // Takes a snapshot under load or a copy of the stopped node, and lets time go on.
    private async Task<(DiskCopy, bool HasRunSince)> CopyAsync(int victim)
    {
        await cluster.WholeAsync();
        bool isCold = !isOfSameRun && (Random.Chance(400) || IsLying),
            restarts = !isOfSameRun && Random.Chance(300),
            isCutOff = isOfSameRun && Random.Chance(500);
        Task working = isCold ? Task.CompletedTask : world.Driver.Scheduler.Start("work", business.WorkAsync);
        await cluster.PauseAsync(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        DiskCopy copy =
            isCold ? await cluster.BackUpAsync(victim)
            : isCutOff ? await CopyCutOffAsync(victim)
            : new DiskCopy(cluster[victim].Host.Disk);
        await working;
        if (restarts)
            await cluster.BackUpAsync(victim);
        if (Random.Chance(400))
            await business.AddStreamAsync($"later{topics++}");
        for (int times = 1 + Random.Below(3); times > 0; times--)
        {
            await business.WorkAsync();
            if (Random.Chance(500))
                await business.TrimAsync();
        }

        return (copy, isCold || restarts);
    }

    // What the victim appends as a leader meanwhile is in the copy, and is truncated when the others have elected another one.
    private async Task<DiskCopy> CopyCutOffAsync(int victim)
    {
        foreach (int other in cluster.Ids.Where(id => id != victim))
            world.Network.Block(cluster[victim].Host, cluster[other].Host);
        await cluster.PauseAsync(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        var copy = new DiskCopy(cluster[victim].Host.Disk);
        await cluster.PauseAsync(Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15)));
        world.Network.Heal();
        await cluster.WholeAsync();
        return copy;
    }

    // Ends the victim, alone and under load or as the last of all. A single node first writes the checkpoints that are its witnesses.
    private async Task<(int[] Down, Task Working)> EndAsync(int victim)
    {
        await cluster.WholeAsync();
        bool endsAll = IsAlone || lie.RepeatsFormat || Random.Chance(500);
        Task working = endsAll ? Task.CompletedTask : world.Driver.Scheduler.Start("work", business.WorkAsync);
        await cluster.PauseAsync(IsAlone ? TimeSpan.FromSeconds(6) : Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        int[] down = endsAll ? [.. cluster.Ids.Where(id => id != victim), victim] : [victim];
        int graceful = IsLying || lie.RepeatsFormat ? down.Length : Random.Pick([0, down.Length - 1, down.Length]);
        await cluster.StopAsync(down[..graceful]);
        await cluster.KillAsync(down[graceful..]);
        return (down, working);
    }

    private async Task<string> RewindAsync(int victim, DiskCopy copy, bool hasRunSince)
    {
        SimulatedNode node = cluster[victim];
        node.MayBeDamaged = true;
        string? what = null;
        if (lie.RepeatsFormat || (!IsAlone && !isOfSameRun && Random.Chance(120)))
        {
            cluster.Empty(victim);
            await cluster.FormatAsync(victim);
            what = Format;
        }

        // Nothing is a witness against all that a single node has, or against a directory that has the present run.
        Rewind[] kinds =
        [
            .. from kind in lie.Witnesses is { } lost ? [lost.Of] : Rewind.All
            where !isOfSameRun || kind == Rewind.Everything || kind == Rewind.Directory || kind == Rewind.PartitionFolder
            where !IsAlone || (kind != Rewind.Everything && (kind != Rewind.Directory || (hasRunSince && node.Directories.Count > 1)))
            from _ in Enumerable.Range(0, kind.Weight)
            select kind,
        ];
        while (what is null)
        {
            Rewind kind = Random.Pick(kinds);
            what = kind.Apply(node.Host.Disk, copy, Random) is { } path ? $"{kind.Name}: {path}" : null;
        }

        foreach (
            string witness in copy.Paths.Where(path =>
                lie.Witnesses?.Files.Any(name => path.EndsWith(name, StringComparison.Ordinal)) == true
            )
        )
            copy.PutBack(witness);
        world.Driver.Note($"puts back {what} on node {victim}");
        return what;
    }

    private async Task<(string Outcome, bool GoesOn)> ReturnAsync(int victim, int[] down, Task working, bool hasLostPromises)
    {
        cluster.Launch(victim);
        foreach (int other in down[..^1].OrderBy(_ => Random.Next()))
        {
            await cluster.PauseAsync(Random.Pick([TimeSpan.Zero, Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(20))]));
            cluster.Launch(other);
        }

        // Without its promises, the victim may elect a voter that lags before the third is there. It may then wait for that one's logs.
        int[] others = down[..^1];
        await cluster.UntilAsync(() =>
            cluster[victim].IsServing || down.Any(cluster.HasRefused) ? null : $"node {victim} neither serves nor refuses"
        );
        string? refusal = others.Any(cluster.HasRefused) ? null : await cluster.OutcomeAsync(victim);
        // An empty voter and a second one wait for the third.
        while (!IsAlone && refusal?.Contains("could not register", StringComparison.Ordinal) == true)
        {
            cluster.Launch(victim);
            refusal = await cluster.OutcomeAsync(victim);
        }

        // The first start writes the mark of an unused directory and reads it, so a disk can hide the mark only from the second.
        if (lie.RepeatsFormat && refusal is not null)
        {
            cluster.Launch(victim);
            refusal = await cluster.OutcomeAsync(victim);
        }

        foreach (int other in others.OrderByDescending(cluster.HasRefused))
        {
            if (await cluster.OutcomeAsync(other) is { } witness)
                return hasLostPromises && witness.Contains("the quorum has gone back in time", StringComparison.Ordinal)
                    ? ("refused by another", false)
                    : throw new BrokenPromiseException($"node {other} refuses: {witness}");
        }

        if (refusal is not null && !await RemedyAsync(victim, refusal))
            return ("refused", false);
        bool isHeld = await HoldsAsync(victim);
        if (isHeld && IsAlone)
            return ("held", false);
        if (isHeld)
            await cluster.ElectOthersAsync(victim);
        // The replicas of an empty disk that led last wait for an election.
        if (!IsAlone && (refusal is not null || !cluster[victim].Running!.Part<StoragePart>().HadReplicas))
            await cluster.ElectAsync();
        await working;
        if (IsAlone)
            await business.CheckAsync(victim);
        await ScrubAsync(victim);
        if (IsAlone && cluster.DamageOf(victim).Length > 0)
        {
            await business.CheckAsync(victim);
            return ("reported", false);
        }

        await cluster.UntilAsync(() => cluster.DamageOf(victim) is [var open, ..] ? $"damage is not repaired: {open}" : null);
        return (refusal is null && !isHeld ? "whole" : "remedied", true);
    }

    // A replica that has waited for the others needs an operator if it cannot copy their records.
    private async Task<bool> HoldsAsync(int id)
    {
        int Marks() => cluster[id].Running!.Part<StoragePart>().Store.Held.All.Count();
        await cluster.UntilAsync(() => Marks() == cluster.HeldBy(id).Length ? null : $"node {id} waits for replicas that are back");
        return Marks() > 0;
    }

    // Returns false if the remedy would give up records.
    private async Task<bool> RemedyAsync(int victim, string refusal)
    {
        if (
            !((string[])["no intact copy", "has gone back in time", "formatted again"]).Any(cause =>
                refusal.Contains(cause, StringComparison.Ordinal)
            )
        )
            throw new BrokenPromiseException($"a refusal names no cause: {refusal}");
        await cluster.RefusalAsync(victim);
        if (!IsAlone)
        {
            await cluster.ReplaceAsync(victim);
            return true;
        }

        if (
            !refusal.Contains(OperatedCluster.Recover, StringComparison.Ordinal)
            || refusal.Contains("older copies", StringComparison.Ordinal)
        )
            return false;
        cluster.Agree(victim, refusal);
        cluster.Launch(victim);
        if (await cluster.OutcomeAsync(victim) is not null)
            return false;
        await cluster.ResumeAsync();
        return true;
    }

    private async Task ScrubAsync(int id)
    {
        Scrubber scrubber = cluster[id].Running!.Part<StoragePart>().Store.Scrubber;
        scrubber.StartPass();
        await cluster.PauseAsync(TimeSpan.FromSeconds(1));
        await cluster.UntilAsync(() => scrubber.Progress.Any(static each => each.IsRunning) ? "the scrub pass has not ended" : null);
    }
}
