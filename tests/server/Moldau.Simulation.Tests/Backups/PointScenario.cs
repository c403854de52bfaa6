using Moldau.Broker.Backups;
using Moldau.Client.Admin;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Three or five nodes with skewed clocks take restore points under faults, while transactions run, an operator destroys topics, ACLs,
/// users and disks, and the store loses and damages objects. A restore to any time in the window must equal <see cref="PointModel"/>, except
/// for what the verification names; also after a take-over from an earlier point.
/// </summary>
internal sealed class PointScenario
{
    private const int WindowMs = 45_000;

    private static readonly string[] Settings =
    [
        $"moldau.backup.window.ms={WindowMs}",
        "moldau.backup.verify.interval.ms=4000",
        $"moldau.backup.secret={SavedCluster.Secret}",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users=User:ANONYMOUS",
    ];

    private readonly SimulatedWorld world;
    private readonly SimulatedObjectStore store;
    private readonly SeededRandom random;
    private readonly int skewMs;
    private readonly bool isDamaging;
    private SavedCluster old = null!;
    private PointModel model = null!;
    private int restores;

    private PointScenario(SimulatedWorld world, bool hasLie)
    {
        (this.world, random) = (world, world.Random.Fork());
        store = new SimulatedObjectStore(world.Driver.Scheduler, world.Seed) { Latency = TimeSpan.FromMilliseconds(10) };
        (skewMs, isDamaging) = (random.Pick([0, 700]), random.Chance(350) && !hasLie);
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null) => Play(seed, lie: null, lines);

    /// <summary>Plays it with a store that something else changes.</summary>
    public static ulong Play(ulong seed, Action<SimulatedObjectStore>? lie, Action<string>? lines)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        var scenario = new PointScenario(world, lie is not null);
        lie?.Invoke(scenario.store);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(15));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        old = await SavedCluster.StartAsync(
            world,
            store,
            3,
            [.. Settings, "min.insync.replicas=2", "transaction.state.log.num.partitions=3"]
        );
        if (random.Chance(500))
            await old.Client.Admin.Features.UpdateAsync([new FeatureUpdate("transaction.version", 1, FeatureMove.SafeDowngrade)]);
        await (model = new PointModel(world, old, skewMs)).CreateAsync();
        if (random.Chance(500))
            await model.AddBrokersAsync();
        var mistakes = new NodeMistakes(world, old, store, model, isDamaging);
        long firstMs = await old.PointAsync();
        foreach (SimulatedNode node in old.Nodes)
            node.Host.MoveClock(TimeSpan.FromMilliseconds(random.Below(2 * skewMs + 1) - skewMs));
        SimulatedProcess clients = world.AddHost("clients").Start();
        model.Start(clients);
        await StrikeAsync(mistakes);
        await old.LoseAsync();
        clients.Host.Kill();
        (store.FailurePermille, store.LostAnswerPermille, store.BeforeRequest) = (0, 0, null);
        (long fromMs, long toMs) = (Math.Max(firstMs, old.NowMs - WindowMs) + skewMs, old.NowMs);
        if (random.Chance(250))
            await mistakes.FormatAgainAsync();
        long AnyTime() => fromMs + random.Below((int)(toMs - fromMs));
        await (await RestoreAsync(null) is { } latest ? latest.LoseAsync() : Task.CompletedTask);
        if (await RestoreAsync(AnyTime(), takesOver: random.Chance(500)) is not { } restored)
            return;
        if (restored.Report.Settings.Any(static each => each.Key == "moldau.backup.enable"))
            await GoOnAsync(restored);
        await restored.LoseAsync();
        await (await RestoreAsync(AnyTime()) is { } other ? other.LoseAsync() : Task.CompletedTask);
    }

    private async Task StrikeAsync(NodeMistakes mistakes)
    {
        var faults = new BackupFaults(world, old, store, random);
        bool hasSpareDisks = old.Nodes.Count > 3;
        for (long endMs = old.NowMs + 20_000 + random.Below(35_000); old.NowMs < endMs; )
        {
            await old.PauseAsync(random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10)));
            if (hasSpareDisks && random.Chance(400))
            {
                hasSpareDisks = false;
                await mistakes.ReplaceDisksAsync();
            }
            else if (random.Chance(100))
                mistakes.LoseSecret();
            else
                await (isDamaging && random.Chance(600) ? DamageAsync() : faults.StrikeAsync());
        }

        // The last rounds of one node are missing.
        string lost = $"-{1 + random.Below(old.Nodes.Count)}-";
        store.BeforeRequest = request =>
            request.Kind == StoreRequestKind.Put
            && request.Key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal)
            && request.Key.Contains(lost, StringComparison.Ordinal)
                ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "down")
                : Task.CompletedTask;
        await old.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)));
    }

    private async Task DamageAsync()
    {
        for (int count = 1 + random.Below(6); count > 0; count--)
        {
            string key = random.Pick([.. store.Memory.Keys.Where(static each => each != Broker.Tiering.StoreClaim.Key)]);
            byte[] content = [.. store.Memory.Find(key)!];
            int position = random.Below(Math.Max(1, content.Length));
            // Only records and the objects of the backup itself have checksums.
            bool flips = random.Chance(500) && key.StartsWith(OwnObjects.Backup, StringComparison.Ordinal);
            if (flips)
                content[position] ^= 0x10;
            await (
                random.Chance(400)
                    ? store.Inner.DeleteAsync([key], default)
                    : store.Inner.PutAsync(key, flips ? content : content[..position], default)
            );
        }
    }

    // The new history must not spoil the old one, nor the other way round.
    private async Task GoOnAsync(SavedCluster restored)
    {
        await restored.ProduceAsync("input", 1_000_000, 30);
        await restored.PauseAsync(TimeSpan.FromSeconds(27));
        await restored.LoseAsync();
        if (isDamaging)
            return;
        SavedCluster again = await SavedCluster.RestoreAsync(world, store, "again", 1, more: Settings);
        if ((await again.ReadAsync("input")).TakeLast(30).Any(static each => each.Value!.Length < 7))
            throw new BrokenPromiseException("the backup lacks the records of the cluster that has taken it over");
        await again.LoseAsync();
    }

    // Returns null if the store has lost what tells the state.
    private async Task<SavedCluster?> RestoreAsync(long? atMs, bool takesOver = false)
    {
        AuditReport audit = await BackupChecks.AuditAsync(world, store);
        if (!isDamaging && audit.Problems is [var first, ..])
            throw new BrokenPromiseException($"the backup has lost something by itself: {first}");
        List<PointName> points = await new BackupReader(store.Inner).ListPointsAsync(default);
        bool isInconsistent = atMs is { } timeMs && PointRules.Find(points, timeMs, false) is null;
        PointName? chosen = PointRules.Find(points, atMs ?? long.MaxValue, isInconsistent);
        bool isUnknown = audit.Problems.Any(each =>
            each.Partition is null && (each.Points.Contains(chosen) || (atMs is null && each.IsInNewest))
        );
        if (isDamaging && (chosen is null || isUnknown))
            return null;
        long downloadBytes = isDamaging ? long.MaxValue : random.Pick([0L, 1 << 30]);
        RestoreOptions Change(RestoreOptions options) =>
            options with
            {
                AtMs = atMs,
                Secret = SavedCluster.Secret,
                AllowsInconsistent = isInconsistent,
                TakesOver = takesOver,
                Salvages = isDamaging,
                DownloadBytes = downloadBytes,
            };
        SavedCluster restored = await SavedCluster.RestoreAsync(
            world,
            store,
            $"new{++restores}-",
            1,
            Change,
            acceptsLoss: true,
            more: Settings
        );
        PointName? point = restored.Report.Point;
        if (atMs is not null && point != chosen)
            throw new BrokenPromiseException($"the restore has taken {point} instead of {chosen}");
        await model.CheckAsync(restored, [.. audit.Problems.Where(each => point is null ? each.IsInNewest : each.Points.Contains(point))]);
        return restored;
    }
}
