using Moldau.Broker.Node.Parts;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Three nodes keep a backup while they crash, pause and are cut off, and while their store fails. Then they lose all their disks. The
/// restored cluster must have everything up to the time that the restore names, nothing else at any offset, and go on.
/// </summary>
internal sealed class BackupScenario
{
    private const string Plain = "plain",
        Tiered = "tiered",
        Table = "table",
        Group = "readers";

    private static readonly TopicPartition[] Logs = [new(Plain, 0), new(Plain, 1), new(Tiered, 0), new(Table, 0)];

    private readonly SimulatedWorld world;
    private readonly SimulatedObjectStore store;
    private readonly SeededRandom random;
    private readonly List<Write> writes = [];
    private readonly List<(long Offset, long AtMs)> commits = [];
    private long trimmed,
        trimmedAtMs = long.MaxValue;
    private SavedCluster old = null!;

    private BackupScenario(SimulatedWorld world)
    {
        this.world = world;
        random = world.Random.Fork();
        store = new SimulatedObjectStore(world.Driver.Scheduler, world.Seed)
        {
            Latency = TimeSpan.FromMilliseconds(10),
            Jitter = TimeSpan.FromMilliseconds(random.Pick([1, 30])),
        };
    }

    /// <summary>Plays it and returns the trace hash.</summary>
    public static ulong Play(ulong seed, Action<string>? lines = null) => Play(seed, lie: null, lines);

    /// <summary>Plays it with a store that something else changes.</summary>
    public static ulong Play(ulong seed, Action<SimulatedObjectStore>? lie, Action<string>? lines)
    {
        using SimulatedWorld world = new(seed);
        world.Trace.Lines = lines;
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        var scenario = new BackupScenario(world);
        lie?.Invoke(scenario.store);
        world.Run(scenario.RunAsync, TimeSpan.FromMinutes(15));
        return world.Trace.Hash;
    }

    private async Task RunAsync()
    {
        old = await SavedCluster.StartAsync(world, store, 3, "min.insync.replicas=2");
        await old.CreateAsync(Plain, 2, "internal.segment.bytes=4096");
        await old.CreateAsync(Tiered, 1, SavedCluster.Tiered);
        await old.CreateAsync(Table, 1, SavedCluster.Compacted);
        await old.SavedAsync();
        SimulatedProcess clients = world.AddHost("clients").Start();
        KafkaClient client = ManagedClient.On(clients, old.Servers);
        foreach (Func<SimulatedProcess, KafkaClient, Task> work in new[] { WriteAsync, TransactAsync, CommitAndTrimAsync })
            _ = clients.Scheduler.Start("load", () => work(clients, client));
        for (int faults = 3 + random.Below(6); faults > 0; faults--)
        {
            Memory.MemoryFaults.Current?.Arm(world, old.Nodes);
            await PauseAsync(4);
            await new BackupFaults(world, old, store, random).StrikeAsync();
            await SavedCluster.VerifyAsync(store.Memory);
        }

        Memory.MemoryFaults.Current?.Disarm();
        (store.FailurePermille, store.LostAnswerPermille) = (0, 0);
        if (random.Chance(500))
            await old.SavedAsync();
        // A replica that was away during DeleteRecords brings the records back if it is elected.
        if (!old.Nodes.All(node => node.Running?.Part<StoragePart>().Store?.Find(Logs[1])?.LogStartOffset.Value >= trimmed))
            trimmedAtMs = long.MaxValue;
        await old.LoseAsync();
        clients.Host.Kill();
        bool takesOver = random.Chance(500);
        long downloadBytes = random.Pick([0L, 1 << 30]);
        string[] before = [.. store.Memory.Keys];
        SavedCluster restored = await SavedCluster.RestoreAsync(
            world,
            store,
            "new",
            random.Pick([1, 2, 4]),
            options => options with { TakesOver = takesOver, DownloadBytes = downloadBytes },
            acceptsLoss: true
        );
        await CheckAsync(restored);
        await GoOnAsync(restored, takesOver);
        if (!takesOver && !before.SequenceEqual(store.Memory.Keys))
            throw new BrokenPromiseException("a drill has changed the object store of its origin");
    }

    private Task PauseAsync(double secondsMax) => old.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(secondsMax)));

    private Write Begin(TopicPartition log, string key, bool isTombstone = false)
    {
        writes.Add(new Write(log, key, isTombstone ? null : $"{writes.Count}"));
        return writes[^1];
    }

    private static ProducerRecord RecordOf(Write write) =>
        SavedCluster.RecordOf(write.Log.Topic, write.Log.Partition, write.Key, write.Value);

    private static Task RestAsync(SimulatedProcess process, int msMax) =>
        process.Scheduler.Delay(TimeSpan.FromMilliseconds(process.Random.Below(msMax)));

    private async Task WriteAsync(SimulatedProcess process, KafkaClient client)
    {
        var producer = new Producer(
            client,
            new ProducerOptions { DeliveryTimeout = ManagedClient.Patience, BlockTimeout = ManagedClient.Patience }
        );
        for (; ; await RestAsync(process, 100))
        {
            TopicPartition log = process.Random.Pick(Logs);
            Write write = Begin(log, $"k{process.Random.Below(20)}", isTombstone: log.Topic == Table && process.Random.Chance(300));
            write.Offset = (await producer.ProduceAsync(RecordOf(write))).Offset;
            write.CommittedAtMs = old.NowMs;
        }
    }

    private async Task TransactAsync(SimulatedProcess process, KafkaClient client)
    {
        while (true)
        {
            var producer = new Producer(
                client,
                new ProducerOptions
                {
                    TransactionalId = "writer",
                    DeliveryTimeout = ManagedClient.Patience,
                    BlockTimeout = ManagedClient.Patience,
                }
            );
            try
            {
                for (; ; await RestAsync(process, 200))
                    await TransactOnceAsync(process, producer);
            }
            catch (KafkaException)
            {
                await RestAsync(process, 500);
            }
        }
    }

    private async Task TransactOnceAsync(SimulatedProcess process, Producer producer)
    {
        Transaction transaction = await producer.BeginTransactionAsync();
        List<Write> own = [];
        for (int i = process.Random.Below(6); i >= 0; i--, await RestAsync(process, 700))
        {
            own.Add(Begin(process.Random.Pick(Logs[..3]), "t"));
            own[^1].IsAborted = true;
            own[^1].Offset = (await transaction.ProduceAsync(RecordOf(own[^1]))).Offset;
        }

        if (process.Random.Chance(400))
        {
            await transaction.AbortAsync();
            return;
        }

        own.ForEach(static write => write.IsAborted = false);
        await transaction.CommitAsync();
        // The markers follow the answer. They are written when the next transaction has records.
        Transaction next = await producer.BeginTransactionAsync();
        Write probe = Begin(Logs[0], "t");
        probe.IsAborted = true;
        probe.Offset = (await next.ProduceAsync(RecordOf(probe))).Offset;
        own.ForEach(write => write.CommittedAtMs = old.NowMs);
        await next.AbortAsync();
    }

    private async Task CommitAndTrimAsync(SimulatedProcess process, KafkaClient client)
    {
        for (; ; await RestAsync(process, 600))
        {
            long EndOf(TopicPartition log) =>
                writes.Where(write => write.Log == log).Select(static write => write.Offset + 1).Append(0).Max();
            var position = new CommittedOffset(Logs[0], EndOf(Logs[0]));
            if (
                (await ManagedClient.AskAsync(process, () => client.Admin.Groups.AlterOffsetsAsync(Group, [position])))[0].Error
                == ErrorCode.None
            )
                commits.Add((position.Offset, old.NowMs));
            if (trimmed > 0 || !process.Random.Chance(50))
                continue;
            trimmed = EndOf(Logs[1]) / 2;
            if (
                (
                    await ManagedClient.AskAsync(process, () =>
                        client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Logs[1]] = trimmed })
                    )
                )[0].Error == ErrorCode.None
            )
                trimmedAtMs = old.NowMs;
        }
    }

    private async Task CheckAsync(SavedCluster restored)
    {
        Tiering.Backups.Coverage cover = restored.Report.Coverage;
        foreach (TopicPartition log in Logs)
        {
            long start = await restored.OffsetAsync(log.Topic, log.Partition, OffsetSpec.Earliest),
                end = await restored.OffsetAsync(log.Topic, log.Partition, OffsetSpec.Latest);
            if (start > (log == Logs[1] ? trimmed : 0) || (log == Logs[1] && trimmedAtMs < cover.CompleteAtMs && start < trimmed))
                throw new BrokenPromiseException($"{log} starts at {start}; {Logs[1]} was trimmed to {trimmed}");
            Check(log, await restored.ReadAsync(log.Topic, log.Partition), start, end, cover.CompleteAtMs);
        }

        IReadOnlyList<CommittedOffset> offsets = await ManagedClient.AskAsync(world.Driver, () =>
            restored.Client.Admin.Groups.OffsetsAsync(Group)
        );
        long offset = offsets is [var only] ? only.Offset : 0,
            least = commits.LastOrDefault(commit => commit.AtMs < cover.CompleteAtMs).Offset,
            most = await restored.OffsetAsync(Plain, 0, OffsetSpec.Latest);
        if (offset < least || offset > most)
            throw new BrokenPromiseException($"the group is at {offset}; it had committed {least} in time, and the log ends at {most}");
    }

    private void Check(TopicPartition log, List<(long Offset, string Key, string? Value)> read, long start, long end, long completeAtMs)
    {
        Write[] own = [.. writes.Where(write => write.Log == log)];
        foreach ((long offset, string key, string? value) in read)
        {
            if (
                !own.Any(write =>
                    (write.Offset == offset || write.Offset < 0) && write.Key == key && write.Value == value && !write.IsAborted
                )
            )
                throw new BrokenPromiseException($"{log} has {key}={value} at {offset}, which was not committed there");
        }

        if (own.FirstOrDefault(write => write.CommittedAtMs < completeAtMs && write.Offset >= end) is { } late)
            throw new BrokenPromiseException($"{log} ends at {end}, and lacks {late}");
        // Of a compacted log the last record of each key is needed, unless it is a tombstone; then no earlier one may be left without it.
        IEnumerable<Write> needed =
            log.Topic == Table
                ? own.Where(write => write.Offset >= 0 && write.Offset < end)
                    .GroupBy(static write => write.Key, static (_, same) => same.Last())
                : own.Where(write => write.CommittedAtMs < completeAtMs && write.Offset >= start);
        foreach (Write write in needed.Where(write => !read.Exists(each => each.Offset == write.Offset)))
        {
            bool isReplaced = log.Topic == Table && own[^1] is { Offset: < 0 } unanswered && unanswered.Key == write.Key;
            if (!isReplaced && (write.Value is not null || read.Exists(each => each.Key == write.Key)))
                throw new BrokenPromiseException($"{log} lacks {write}");
        }
    }

    // A new producer's records are not taken for duplicates. The backup that was taken over restores again.
    private async Task GoOnAsync(SavedCluster restored, bool takesOver)
    {
        Dictionary<TopicPartition, List<(long, string, string?)>> expected = [];
        foreach (TopicPartition log in Logs[..3])
        {
            await restored.ProduceAsync(log.Topic, 1_000_000, 30, log.Partition);
            expected[log] = await restored.ReadAsync(log.Topic, log.Partition);
            if (
                !expected[log]
                    .TakeLast(30)
                    .Select(static each => each.Item3)
                    .SequenceEqual(Enumerable.Range(1_000_000, 30).Select(static each => $"{each}"))
            )
                throw new BrokenPromiseException($"{log} lacks records that the restored cluster has acknowledged");
        }

        if (takesOver)
        {
            await restored.SavedAsync();
            await PauseAsync(30);
        }

        await restored.LoseAsync();
        if (!takesOver)
            return;
        SavedCluster again = await SavedCluster.RestoreAsync(world, store, "again", 1);
        foreach ((TopicPartition log, List<(long, string, string?)> records) in expected)
        {
            if (!records.SequenceEqual(await again.ReadAsync(log.Topic, log.Partition)))
                throw new BrokenPromiseException($"{log} differs after the second restore");
        }

        await again.LoseAsync();
    }

    private sealed record Write(TopicPartition Log, string Key, string? Value)
    {
        public long Offset { get; set; } = -1;

        public long CommittedAtMs { get; set; } = long.MaxValue;

        public bool IsAborted { get; set; }
    }
}
