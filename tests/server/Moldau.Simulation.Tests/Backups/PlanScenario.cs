using System.Globalization;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Metadata;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// An operator restores topics and the cluster to times in several zones, between idle periods, outages of the store, restarts, missing
/// brokers, and topics that are deleted and created again. Each plan must name exactly what is missing (<see cref="PlanModel"/>), and a
/// restore with a shortfall must succeed only with the id of its plan.
/// </summary>
internal sealed class PlanScenario
{
    private const string Lines = "lines",
        Single = "single";

    private readonly SimulatedWorld world;
    private readonly SimulatedObjectStore store;
    private readonly SeededRandom random;
    private readonly int windowMs;
    private readonly PlanModel model;
    private SavedCluster cluster = null!;
    private PlanModel.Fault? outage,
        absence;
    private SimulatedNode? absent;
    private long firstMs,
        askedMs;
    private int numbers;

    private PlanScenario(SimulatedWorld world, Action<SimulatedObjectStore>? lie)
    {
        (this.world, random) = (world, world.Random.Fork());
        store = new SimulatedObjectStore(world.Driver.Scheduler, world.Seed) { Latency = TimeSpan.FromMilliseconds(5) };
        lie?.Invoke(store);
        // The shorter window thins the points out after 40 s.
        windowMs = random.Pick([480_000, 3_600_000]);
        model = new PlanModel(
            new StoreReceipts(store, world.Driver.Scheduler.Time),
            (long)SavedCluster.Age.TotalMilliseconds + 500 + (windowMs < 3_600_000 ? windowMs / 96 : 0),
            hasSpikes: world.Weather.SpikePermille > 0
        );
    }

    private long NowMs => cluster.NowMs;

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null) => Play(seed, lie: null, lines);

    /// <summary>Plays it with a store that something else changes.</summary>
    public static ulong Play(ulong seed, Action<SimulatedObjectStore>? lie, Action<string>? lines)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        world.Run(new PlanScenario(world, lie).RunAsync, TimeSpan.FromMinutes(15));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        cluster = await SavedCluster.StartAsync(world, store, random.Pick([1, 3, 3]), $"moldau.backup.window.ms={windowMs}");
        await CreateAsync(Lines, 2, cluster.Nodes.Count);
        await CreateAsync(Single, 1, 1);
        firstMs = await cluster.PointAsync();
        for (long endMs = NowMs + 40_000 + random.Below(50_000); NowMs < endMs; )
        {
            await (
                random.Below(12) switch
                {
                    0 or 1 => SwitchOutageAsync(),
                    2 => SwitchAbsenceAsync(),
                    3 => RestartAsync(),
                    4 or 5 => model.Live(Lines) is { } live ? DeleteAsync(live) : CreateAsync(Lines, 2, cluster.Nodes.Count),
                    6 or 7 => RestoreDeletedAsync(),
                    8 or 9 => RestoreEarlierAsync(),
                    _ => cluster.PauseAsync(random.Between(TimeSpan.Zero, 3 * SavedCluster.Age)),
                }
            );
            for (int bursts = random.Below(4); bursts > 0; bursts--)
                await WriteAsync();
        }

        await cluster.LoseAsync();
        model.Disturb(NowMs);
        (store.IsDown, store.BeforeRequest) = (false, null);
        await cluster.PauseAsync(random.Between(TimeSpan.Zero, 2 * SavedCluster.Age));
        for (int plans = 8; plans > 0; plans--)
            await RestoreClusterAsync(isStarted: plans == 1);
    }

    private async Task CreateAsync(string name, int partitions, int replicas)
    {
        (PlanModel.Fault fault, long sentMs) = (model.Disturb(NowMs), NowMs);
        await cluster.RestartClientAsync();
        await TopicKeeper.CreateAsync(world.Driver, cluster.Client, new NewTopic(name, partitions, (short)replicas));
        await cluster.UntilAsync(() => cluster.Images.All(image => image.Topics.Find(name) is not null));
        model.Topics.Add(new ModelTopic(name, cluster.Images.First().Topics.Find(name)!.Id, partitions, sentMs));
        fault.ToMs = NowMs;
    }

    private async Task DeleteAsync(ModelTopic topic)
    {
        topic.DeletedMs = NowMs;
        await ManagedClient.AskAsync(world.Driver, () => cluster.Client.Admin.Topics.DeleteAsync([topic.Name]));
        await cluster.UntilAsync(() => cluster.Images.All(image => image.Topics.Find(topic.Id) is null));
    }

    private async Task WriteAsync()
    {
        // A power failure can take an empty log. Its only replica then waits out the outage
        // (docs/design/crash-recovery.md#opening-a-replica), which only this loop ends.
        bool MayWait(ModelTopic topic) => store.IsDown && topic.Logs.Any(static log => log.Count == 0);
        bool isSingleServed = absent is null && !MayWait(model.Live(Single)!);
        if (model.Live(isSingleServed && random.Chance(300) ? Single : Lines) is { } topic && !(cluster.Nodes.Count == 1 && MayWait(topic)))
        {
            await using Producer producer = cluster.NewProducer();
            for (int count = 1 + random.Below(4); count > 0; count--)
            {
                (int partition, string value, long sentMs) = (random.Below(topic.Logs.Length), $"{numbers++}", NowMs);
                DeliveryReport report = await producer.ProduceAsync(SavedCluster.RecordOf(topic.Name, partition, "k", value));
                Assert.Equal(topic.Logs[partition].Count, report.Offset);
                topic.Logs[partition].Add(new ModelRecord(report.Offset, value, sentMs, NowMs));
            }
        }

        await cluster.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
    }

    // The store is down, refuses all writes, or those of points or of one broker's rounds.
    private Task SwitchOutageAsync()
    {
        outage?.ToMs = NowMs;
        outage = outage is null ? model.Disturb(NowMs) : null;
        store.IsDown = outage is not null && random.Chance(300);
        string refused = random.Pick(["", "", OwnObjects.BackupPoints, $"-{cluster.Nodes.Count}-"]);
        store.BeforeRequest = request =>
            outage is not null && request.Kind == StoreRequestKind.Put && request.Key.Contains(refused, StringComparison.Ordinal)
                ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "refused")
                : Task.CompletedTask;
        return Task.CompletedTask;
    }

    private async Task SwitchAbsenceAsync()
    {
        if (absent is not null)
        {
            await cluster.StartAgainAsync(absent);
            (absence!.ToMs, absent) = (NowMs, null);
        }
        else if (cluster.Nodes.Count > 1)
        {
            (absence, absent) = (model.Disturb(NowMs), random.Pick(cluster.Nodes));
            absent.IsSupervised = false;
            await (random.Chance(500) ? absent.StopForGoodAsync() : BackupTests.CrashAsync(absent));
            await cluster.UntilAsync(() =>
                cluster.Images.All(static image => image.Cluster.Brokers.Values.Any(static each => each.Fenced))
            );
        }
    }

    private async Task RestartAsync()
    {
        PlanModel.Fault fault = model.Disturb(NowMs);
        foreach (SimulatedNode node in cluster.Nodes.Where(node => absent is null && (cluster.Nodes.Count == 1 || random.Chance(600))))
        {
            await node.RestartAsync();
            await node.ServingAsync();
        }

        fault.ToMs = NowMs;
    }

    private async Task RestoreDeletedAsync()
    {
        if (
            outage is not null
            || model.Topics.FindAll(static each => each is { DeletedMs: < long.MaxValue, ReturnedMs: long.MaxValue }) is not [_, ..] deleted
        )
            return;
        ModelTopic? named = random.Chance(500) ? random.Pick(deleted) : null;
        string target = model.Live(Lines) is null && random.Chance(800) ? Lines : $"copy{numbers++}";
        PlanModel.Fault fault = model.Disturb(NowMs + 1);
        // A topic that has come and gone during an outage is unknown to the backup, and several need --id.
        RestorePlan? plan = await RestoreTopicAsync(target, new DeletedTopicName(Lines, named?.Id.ToString() ?? "").ToString(target));
        fault.ToMs = NowMs;
        if (plan is null)
            return;
        ModelTopic topic = deleted.Single(each => each.Id == plan.TopicId);
        Assert.Same(named ?? topic, topic);
        int[] ends = await ReadAsync(cluster, target, topic);
        model.CheckDeleted(plan, askedMs, topic, ends);
        Assert.All(cluster.Images.Select(image => image.Topics.Find(target)?.Partition(0)).Where(static each => each is not null), each =>
            Assert.Equal(cluster.Nodes.Count, each!.Replicas.Length)
        );
        if (target == Lines)
            model.Topics.Add(topic.Return(askedMs, NowMs, ends));
    }

    private async Task RestoreEarlierAsync()
    {
        (string source, string target, long timeMs) = (random.Pick([Lines, Lines, Single]), $"copy{numbers++}", AskTime());
        string wanted = new TopicAtTime(source, timeMs, AllowsInconsistent: false).ToString();
        RestorePlan? plan =
            store.IsDown ? null
            : outage is null ? await RestoreTopicAsync(target, wanted)
            : await PlanTopicAsync(target, wanted);
        if (plan is null || plan.PointMs < firstMs)
            return;
        BackupState point = await ReadPointAsync(plan.PointMs);
        model.CheckTime(plan, askedMs, timeMs, point, source, lost: null);
        if (outage is null)
            await RequireEndsAsync(cluster, target, model.At(plan.TopicId, plan.PointMs), point);
    }

    private async Task<RestorePlan?> PlanTopicAsync(string target, string wanted)
    {
        askedMs = NowMs;
        return (await cluster.PlanTopicAsync(target, wanted)).Plan;
    }

    // Returns the plan that was carried out; null if there is none. A plan can change until it is accepted.
    private async Task<RestorePlan?> RestoreTopicAsync(string target, string wanted)
    {
        await cluster.RestartClientAsync();
        while (await PlanTopicAsync(target, wanted) is { } plan)
        {
            string? given =
                plan.Shortfalls.Count > 0 ? random.Pick([plan.Id, plan.Id, null, (plan with { ClusterId = "staging" }).Id]) : null;
            if ((await cluster.RestoreTopicAsync(target, wanted, given)).Error != ErrorCode.None)
                continue;
            // The last records of a deleted topic may have been saved in between, so the result is checked as one without a shortfall.
            return given == plan.Id ? plan : plan with { Shortfalls = [] };
        }

        return null;
    }

    private async Task RestoreClusterAsync(bool isStarted)
    {
        long timeMs = AskTime();
        // The first point may have been thinned out.
        if (PointRules.Find(await new BackupReader(store).ListPointsAsync(default), timeMs, allowsInconsistent: true) is null)
            return;
        RestoreOptions At(RestoreOptions options) => options with { AtMs = timeMs };
        var options = new RestoreOptions(store, "origin", [new NewNode(world.AddHost($"planner{numbers++}").Disk, "/new")])
        {
            OpenOrigin = _ => store,
        };
        ClusterRestore restore = await ClusterRestore.PlanAsync(At(options), world.Driver.Scheduler, default);
        if (restore.Plan.PointMs < firstMs)
            return;
        BackupState point = await ReadPointAsync(restore.Plan.PointMs);
        model.CheckTime(
            restore.Plan,
            NowMs,
            timeMs,
            point,
            name: null,
            await new BackupReader(store).RefreshAsync(BackupState.Empty, default)
        );
        string?[] wrong = [null, (restore.Plan with { ClusterId = "staging" }).Id];
        foreach (string? given in restore.Plan.Shortfalls.Count > 0 ? wrong : [])
            await Assert.ThrowsAsync<BackupException>(() => restore.RunAsync(given, default));
        if (!isStarted)
            return;
        SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, At, acceptsLoss: true);
        foreach (SavedTopic topic in point.Metadata!.Topics.Where(static each => each.Name is Lines or Single))
            await RequireEndsAsync(restored, topic.Name, model.At(topic.Id, restore.Plan.PointMs), point);
    }

    // Writes a time as somebody in some zone would, and returns it as the command reads it.
    private long AskTime()
    {
        long timeMs = random.Between(firstMs, NowMs);
        var zone = TimeSpan.FromMinutes(random.Pick([0, 60, -300, 345, 840, -720]));
        var clock = new ZonedClock(world.Driver.Scheduler.Time, random.Chance(500) ? zone : TimeSpan.Zero);
        string format = random.Pick(["HH:mm:ss.fff", "yyyy-MM-dd'T'HH:mm:ss.fff", "yyyy-MM-dd HH:mm:ss.fff"]),
            text = DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToOffset(zone).ToString(format + "zzz", CultureInfo.InvariantCulture);
        Assert.Equal(timeMs, AskedTime.Parse(text, clock, takesOver: true).Ms);
        // Without its zone, the time of the machine must not replace a cluster as another time.
        if (clock.LocalTimeZone.BaseUtcOffset != TimeSpan.Zero)
            Assert.Contains(text, Assert.Throws<UsageException>(() => AskedTime.Parse(text[..^6], clock, takesOver: true)).Message);
        return timeMs;
    }

    private async Task<BackupState> ReadPointAsync(long timeMs)
    {
        var reader = new BackupReader(store.Inner);
        return (await reader.ReadPointAsync(PointRules.Find(await reader.ListPointsAsync(default), timeMs, true)!, default)).ToState();
    }

    private static async Task RequireEndsAsync(SavedCluster restored, string name, ModelTopic topic, BackupState point) =>
        Assert.Equal(
            topic.Logs.Select((_, partition) => (int)(point.Find(topic.Id, partition)?.Log.EndOffset ?? 0)),
            await ReadAsync(restored, name, topic)
        );

    // Returns the number of records in each partition, which must be the first ones of the model.
    private static async Task<int[]> ReadAsync(SavedCluster restored, string name, ModelTopic topic)
    {
        int[] ends = new int[topic.Logs.Length];
        for (int partition = 0; partition < ends.Length; partition++)
        {
            (long, string)[] records = [.. (await restored.ReadAsync(name, partition)).Select(static each => (each.Offset, each.Value!))];
            Assert.Equal(topic.Logs[partition].Take(records.Length).Select(static each => (each.Offset, each.Value)), records);
            ends[partition] = records.Length;
        }

        return ends;
    }

    private sealed class ZonedClock(TimeProvider time, TimeSpan offset) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } = TimeZoneInfo.CreateCustomTimeZone("here", offset, null, null);

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();
    }
}
