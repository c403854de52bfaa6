using System.Text.Json;
using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Mirroring;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>
/// A cluster mirrors another one while both fail, and the operator promotes or fails over at any moment. Afterwards the rest catches up and
/// is promoted, the source gets late writes, and producers of the destination write before and after its restart.
/// </summary>
internal sealed class MirrorScenario
{
    private static readonly TimeSpan HealingTime = TimeSpan.FromMinutes(2),
        StatusInterval = TimeSpan.FromSeconds(1);

    private readonly SimulatedWorld world;
    private readonly MirrorSetup setup;
    private readonly Site source,
        destination;
    private readonly MirrorModel model;
    private readonly OffsetModel offsets;
    private readonly JobModel job;
    private readonly List<SiteWriter> writers,
        newWriters;
    private readonly SourceClients clients;
    private readonly MirrorAdmin watcher;

    // Runs the scenario with all its clients, and never fails.
    private readonly SimulatedProcess process;

    private MirrorScenario(SimulatedWorld world, Lie lie)
    {
        this.world = world;
        setup = new MirrorSetup(world.Random);
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        source = MirrorSetup.CreateSite(world, MirrorSetup.SourcePrefix, setup.SourceNodes);
        destination = MirrorSetup.CreateSite(world, MirrorSetup.DestinationPrefix, setup.DestinationNodes);
        model = new MirrorModel(setup, source, destination);
        MessageLie? messages = lie.Messages?.Invoke();
        var link = new EmulatedSource(setup.SourceLacks);
        foreach (SimulatedNode node in destination.Nodes)
        {
            SimulatedMirrors.AddTo(node);
            node.Seam = network => link.Wrap(network, messages);
        }

        if (messages?.Key == ApiKey.InitProducerId)
            world.Network.Seam = network => new LyingTransport(network, messages);
        process = world.AddHost("clients").Start();
        world.Network.Seam = static network => network;
        offsets = new OffsetModel(process, model, source, destination);
        job = new JobModel(process, model, source, destination, link);
        WriterKind[] kinds =
        [
            WriterKind.Idempotent,
            .. world.Random.Pick<WriterKind[]>([
                [WriterKind.Plain],
                [WriterKind.Transactional],
                [WriterKind.Transactional, WriterKind.Plain],
                [WriterKind.Transactional, WriterKind.Transactional],
            ]),
        ];
        writers =
        [
            .. kinds.Select(
                (kind, i) =>
                    new SiteWriter(new SiteClient(process, source), model, $"{MirrorSetup.SourcePrefix}-writer{i}", kind)
                    {
                        Offsets = offsets,
                    }
            ),
        ];
        newWriters =
        [
            .. kinds
                .Take(2)
                .Select(
                    (kind, i) =>
                        new SiteWriter(new SiteClient(process, destination), model, $"{MirrorSetup.DestinationPrefix}-writer{i}", kind)
                ),
        ];
        clients = new SourceClients(process, writers, offsets);

        watcher = Admin();
    }

    /// <summary>Plays a seed. Returns the trace hash, and what has occurred.</summary>
    public static (ulong Hash, IReadOnlyCollection<string> Seen) Play(ulong seed, Lie lie, Action<string>? lines = null)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        var scenario = new MirrorScenario(world, lie);
        Task done = scenario.process.Scheduler.Run(scenario.RunAsync);
        Action<HostedPartition> there = scenario.model.LookAtSource,
            here = scenario.model.LookAtDestination;
        world.RunUntil(
            () =>
            {
                scenario.source.ShowChanged(there);
                scenario.destination.ShowChanged(here);
                return done.IsCompleted;
            },
            TimeSpan.FromMinutes(10)
        );
        world.Run(() => done);
        return (world.Trace.Hash, scenario.model.Seen);
    }

    private MirrorAdmin Admin() =>
        new(
            new KafkaClient(
                new ClientOptions { BootstrapServers = destination.Cluster.Servers, OperationTimeout = TimeSpan.FromSeconds(15) },
                process.Transport,
                process.Scheduler
            )
        );

    private async Task RunAsync()
    {
        world.Driver.Note($"SETUP {setup}");
        foreach (Site site in (Site[])[source, destination])
            _ = world.Driver.Scheduler.Start("supervise", () => site.RunAsync(world.Driver));
        await using KafkaClient client = ManagedClient.On(process, source.Cluster.Servers);
        var faults = new MirrorFaults(world, setup, model, source, destination, client);
        var human = new MirrorOperator(world, model, source, Admin(), clients, offsets);
        MirrorDefinition definition = await PrepareAsync(client, faults);
        Task failing = process.Scheduler.Start("faults", faults.RunAsync);
        await human.CreateAsync(definition);
        List<Task> others =
        [
            .. newWriters.Select(writer => process.Scheduler.Start("write", () => writer.RunAsync(() => !failing.IsCompleted, 2500))),
        ];
        _ = process.Scheduler.Start("offsets", offsets.WatchAsync);
        others.Add(
            process.Scheduler.Start("operate", () => human.RunAsync(() => !failing.IsCompleted, pauses: !setup.IsCalm, setup.EndsEarly))
        );
        long endTicks = long.MaxValue;
        while (!others.TrueForAll(static each => each.IsCompleted))
        {
            await ObserveAsync();
            if (failing.IsCompleted && world.NowTicks > (endTicks = Math.Min(endTicks, world.NowTicks + HealingTime.Ticks)))
                throw new BrokenPromiseException($"after the last fault, the operator or a producer still waits: {human.LastRefusal}");
        }

        await clients.StopAsync();
        // A throttled copy of a compacted topic may take longer than the source keeps markers, however often it is begun.
        if (definition.BytesPerSecond is not null)
            await human.AlterAsync(definition with { BytesPerSecond = null });
        await SettleAsync(human);
        if (await ObserveAsync() is { } settled)
            await human.VerifyAsync(settled);
        await EndAsync(human);
        await job.CheckOutputAsync(new SiteClient(process, destination));
        await WriteAfterwardsAsync();
        await SettleAsync(human);
    }

    // The producers of both clusters get their ids in the same order, and before the mirror exists.
    private async Task<MirrorDefinition> PrepareAsync(KafkaClient client, MirrorFaults faults)
    {
        await WithinAsync(() => Task.FromResult(source.Cluster.FindTrouble() ?? destination.Cluster.FindTrouble()));
        foreach (string topic in setup.Topics)
            await TopicKeeper.CreateAsync(process, client, setup.Topic(topic, 1 + world.Random.Below(2)));
        foreach (SiteWriter writer in writers.Concat(newWriters))
            await writer.InitAsync();
        if (newWriters.Exists(here => here.Id >= 0 && writers.Exists(there => there.Id == here.Id)))
            model.Seen.Add("equal producer ids");
        model.Seen.UnionWith(from each in Enum.GetValues<Lacks>() where (setup.SourceLacks & each) != 0 select $"source without {each}");
        model.MayHaveLost = setup.IsDestinationUnclean && setup.Faults > 0;
        await offsets.JoinAsync();
        clients.Start();
        clients.Add(offsets.StayAsync);
        await PauseAsync(2500);
        DateTimeOffset? since = setup.HasSince ? process.Scheduler.Time.GetUtcNow() : null;
        model.SinceMs = since?.ToUnixTimeMilliseconds() ?? 0;
        await PauseAsync(1500);
        if (world.Random.Chance(400))
            await faults.TrimAsync();
        if (setup.HasJob)
        {
            await job.CreateTopicsAsync(client);
            clients.Add((clients.Job = job).RunAsync);
            _ = process.Scheduler.Start("job", job.WatchAsync);
        }

        return setup.Definition(source, since);
    }

    // Returns the status; null if the coordinator does not answer.
    private async Task<MirrorStatus?> ObserveAsync()
    {
        await process.Scheduler.Delay(StatusInterval);
        model.AuditCopies();
        int[] missing = job.MissingSchemas();
        try
        {
            MirrorStatus status = await watcher.DescribeAsync(MirrorSetup.Mirror, CancellationToken.None);
            world.Trace.Lines?.Invoke(
                $"STATUS {JsonSerializer.Serialize(status.Topics)} {status.Problem} "
                    + $"{string.Join("; ", status.NotCopied)} {string.Join("; ", status.Followers)}"
            );
            model.Check(status);
            job.CheckSchemas(missing, status);
            return status;
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private Task SettleAsync(MirrorOperator human) =>
        WithinAsync(async () =>
        {
            if (await ObserveAsync() is not { } status)
                return "the mirror has no status";
            if (status.Topics.Any(static topic => topic.State == TopicState.Stopped))
                await human.ContinueAsync();
            return source.Cluster.FindTrouble() ?? destination.Cluster.FindTrouble() ?? model.FindTrouble(status);
        });

    // A promotion has to succeed, unless the source has lost the marker of a transaction, or the records that a group has read.
    private async Task EndAsync(MirrorOperator human)
    {
        bool failsOver = world.Random.Chance(200);
        if (failsOver)
        {
            clients.Start();
            await PauseAsync(2000);
        }

        long beganTicks = world.NowTicks;
        await WithinAsync(async () =>
        {
            bool hangs =
                world.NowTicks - beganTicks > TimeSpan.FromSeconds(10).Ticks && (offsets.MayBeBeyondSource || model.HasHangingTransaction);
            var order = new MirrorOrder(failsOver || hangs ? MirrorAction.FailOver : MirrorAction.Promote, []);
            return await human.EndAsync(order, isPlanned: !failsOver) ? null : $"{order.Action} does not end: {human.LastRefusal}";
        });
        await clients.StopAsync();
        await ObserveAsync();
    }

    private async Task WriteAfterwardsAsync()
    {
        if (world.Random.Chance(500))
            await writers[0].WriteAsync([world.Random.Pick(source.Partitions)]);
        bool writesFirst = world.Random.Chance(500);
        if (writesFirst)
            await WriteEverywhereAsync();
        if (!writesFirst || world.Random.Chance(500))
        {
            model.Seen.Add("restart after the ending");
            model.MayHaveLost |= setup.IsDestinationUnclean;
            foreach (SimulatedNode node in destination.Nodes)
                await node.RestartAsync();
            await WriteEverywhereAsync();
        }
    }

    private async Task WriteEverywhereAsync()
    {
        await WithinAsync(() => Task.FromResult(destination.Cluster.FindTrouble()));
        foreach (SiteWriter writer in newWriters)
        {
            await WithinAsync(async () =>
                await writer.WriteAsync(destination.Partitions) is not ErrorCode.None and var error
                    ? $"a producer of the destination is told {error.KafkaName()}"
                    : null
            );
        }
    }

    private async Task WithinAsync(Func<Task<string?>> findTrouble)
    {
        long end = world.NowTicks + HealingTime.Ticks;
        while (await findTrouble() is { } trouble)
        {
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"{HealingTime.TotalMinutes} minutes after the last fault, {trouble}");
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    private Task PauseAsync(int mostMs) => process.Scheduler.Delay(TimeSpan.FromMilliseconds(world.Random.Between(0, mostMs)));
}
