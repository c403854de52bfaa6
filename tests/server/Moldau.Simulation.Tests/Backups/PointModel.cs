using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Runs the clients and the operator of <see cref="PointScenario"/>, notes what they do, and compares restored clusters with that.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="cluster">The saved cluster.</param>
/// <param name="skewMs">How far the clocks of its nodes may be off.</param>
internal sealed class PointModel(SimulatedWorld world, SavedCluster cluster, int skewMs)
{
    /// <summary>The topics on the brokers whose disks are replaced: on broker 4, and on both 4 and 5.</summary>
    public const string Single = "single",
        Pair = "pair";

    private const string Plain = "plain",
        Tiered = "tiered",
        Table = "table",
        Accounts = "accounts",
        Counter = "max.message.bytes";

    private static readonly string[] Victims = [Plain, Tiered, Table];
    private static readonly ExactJob[] Jobs = [new("input", "middle"), new("middle", "output")];

    private readonly List<PointWrite> writes = [];
    private readonly List<(long BeganMs, long DoneMs)> changes = [];
    private readonly Dictionary<string, Mistake> mistakes = [];
    private readonly List<string> written = [.. Victims, "input"];

    public AccessModel Access { get; } = new(cluster);

    public static Task RestAsync(SimulatedProcess process, int msMax) =>
        process.Scheduler.Delay(TimeSpan.FromMilliseconds(process.Random.Below(msMax)));

    /// <summary>Creates the topics, a user and an ACL.</summary>
    public async Task CreateAsync()
    {
        await Access.CreateAsync();
        await cluster.CreateAsync(Plain, 1, "internal.segment.bytes=2048");
        await cluster.CreateAsync(Tiered, 1, SavedCluster.Tiered);
        await cluster.CreateAsync(Table, 1, SavedCluster.Compacted);
        await cluster.CreateAsync(Accounts, 3, $"{Counter}=100000");
        foreach (string topic in (string[])["input", "middle", "output"])
            await cluster.CreateAsync(topic, 1);
    }

    /// <summary>Adds two brokers that have only <see cref="Single"/> and <see cref="Pair"/>.</summary>
    public async Task AddBrokersAsync()
    {
        // The coordinators get their topics first.
        await using (Producer producer = NewProducer(cluster.Client, "transfers"))
            await (await producer.BeginTransactionAsync()).AbortAsync();
        await cluster.Client.Admin.Groups.OffsetsAsync("nobody");
        await Task.WhenAll(cluster.AddBrokerAsync(), cluster.AddBrokerAsync());
        await cluster.CreateOnAsync(Single, [4], "min.insync.replicas=1", "internal.segment.bytes=2048");
        await cluster.CreateOnAsync(Pair, [4, 5]);
        written.AddRange([Single, Pair]);
    }

    /// <summary>Notes that a topic loses its records now, but for those below an offset.</summary>
    public void NoteEmptyLeader(string topic, long savedEnd) =>
        mistakes[topic] = new Mistake(MistakeKind.EmptyLeader, cluster.NowMs) { DoneMs = cluster.NowMs, SavedEnd = savedEnd };

    /// <summary>Waits until such a topic takes records again, and checks those that the cluster has.</summary>
    public async Task CheckRecoveryAsync(string topic)
    {
        await cluster.UntilAsync(() =>
            writes.Exists(write => write.Topic == topic && write.BeganMs > mistakes[topic].DoneMs && write.Offset >= 0)
        );
        long nowMs = cluster.NowMs;
        Check(topic, await cluster.ReadAsync(topic), nowMs - 1000, long.MaxValue, []);
    }

    /// <summary>Starts the clients in a process.</summary>
    public void Start(SimulatedProcess process)
    {
        KafkaClient client = ManagedClient.On(process, cluster.Servers);
        List<Func<Task>> all =
        [
            () => TransferAsync(process, client),
            () => CountAsync(process, client),
            () => Access.BlunderAsync(process, client),
        ];
        all.AddRange(written.Select(topic => (Func<Task>)(() => WriteAsync(process, client, topic))));
        all.AddRange(Victims.Select(topic => (Func<Task>)(() => BlunderAsync(process, client, topic))));
        all.AddRange(Jobs.Select(job => (Func<Task>)(() => job.RunAsync(process, client))));
        all.ForEach(work => _ = process.Scheduler.Start("load", work));
    }

    /// <summary>Compares a restored cluster with what was done up to its time.</summary>
    /// <param name="restored">The cluster.</param>
    /// <param name="problems">What the verification says that this restore misses.</param>
    public async Task CheckAsync(SavedCluster restored, AuditProblem[] problems)
    {
        RestoreReport report = restored.Report;
        (long fromMs, long toMs) = (report.Coverage.CompleteAtMs - skewMs, report.Point?.TimeMs + skewMs ?? long.MaxValue);
        if (report.Damage.FirstOrDefault(each => !problems.Any(problem => problem.Partition == each.Partition)) is { } unnamed)
            throw new BrokenPromiseException($"the verification has not named this: {unnamed}");
        string[] existing = [.. (await restored.Client.Admin.Topics.ListAsync()).Select(static each => each.Name)];
        foreach (string topic in written)
        {
            AuditProblem[] own = Array.FindAll(problems, each => each.Partition?.Topic == topic);
            // Consumers wait at damage in the tier.
            if (topic != Tiered || own.Length == 0)
                Check(topic, existing.Contains(topic) ? await restored.ReadAsync(topic) : [], fromMs, toMs, own);
        }

        await Access.CheckAsync(restored, fromMs, toMs);
        IReadOnlyList<ConfigEntry> configs = await restored.Client.Admin.Configs.DescribeAsync(new(ConfigResourceType.Topic, Accounts));
        int changed = int.Parse(configs.Single(static each => each.Name == Counter).Value!, CultureInfo.InvariantCulture) - 100_000;
        if (changed < changes.Count(each => each.DoneMs < fromMs) || changed > changes.Count(each => each.BeganMs <= toMs))
            throw new BrokenPromiseException($"the settings have {changed} changes, which is not the number at {report.Point}");
        if (!report.IsConsistent || problems.Length > 0)
            return;
        await CheckTransfersAsync(restored);
        foreach (ExactJob job in Jobs)
            await job.CheckAsync(world, restored);
    }

    private static Producer NewProducer(KafkaClient client, string? id = null) =>
        new(
            client,
            new ProducerOptions
            {
                TransactionalId = id,
                DeliveryTimeout = ManagedClient.Patience,
                BlockTimeout = ManagedClient.Patience,
            }
        );

    private static Task<bool> AlterAsync(SimulatedProcess process, KafkaClient client, string topic, string name, string value) =>
        ManagedClient.AskAsync(process, async () =>
        {
            await client.Admin.Configs.AlterAsync(
                new(ConfigResourceType.Topic, topic),
                [new ConfigChange(name, ConfigOperation.Set, value)]
            );
            return true;
        });

    private static async Task CheckTransfersAsync(SavedCluster restored)
    {
        List<string> values = [];
        for (int partition = 0; partition < 3; partition++)
            values.AddRange((await restored.ReadAsync(Accounts, partition)).Select(static each => each.Value!));
        foreach ((string value, int count) in values.CountBy(static each => each))
        {
            if (count != 2 || value.StartsWith("aborted", StringComparison.Ordinal))
                throw new BrokenPromiseException($"the transfer '{value}' is cut: it has {count} of its records");
        }
    }

    // Each transfer has a record in two accounts.
    private static async Task TransferAsync(SimulatedProcess process, KafkaClient client)
    {
        for (int number = 0; ; await RestAsync(process, 300))
        {
            await using Producer producer = NewProducer(client, "transfers");
            try
            {
                for (; ; await RestAsync(process, 200))
                {
                    Transaction transaction = await producer.BeginTransactionAsync();
                    (bool commits, int first) = (process.Random.Chance(800), process.Random.Below(3));
                    string value = $"{(commits ? "committed" : "aborted")} {number++}";
                    foreach (int account in (int[])[first, (first + 1) % 3])
                        await transaction.ProduceAsync(SavedCluster.RecordOf(Accounts, account, "k", value));
                    await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
                }
            }
            catch (KafkaException)
            {
                // The next producer ends the transaction.
            }
        }
    }

    private void Check(string topic, List<(long Offset, string Key, string? Value)> read, long fromMs, long toMs, AuditProblem[] problems)
    {
        PointWrite[] own = [.. writes.Where(write => write.Topic == topic)];
        Mistake? mistake = mistakes.GetValueOrDefault(topic),
            past = mistake?.BeganMs <= toMs ? mistake : null;
        bool HasOffset(PointWrite write, long offset) =>
            write.Offset == offset
            || write.Offset < 0
            || (mistake is { Kind: MistakeKind.EmptyLeader or MistakeKind.Deletion } && mistake.Overlaps(write));
        bool IsDeleted(PointWrite write) => past is { Kind: MistakeKind.Deletion } && past.DoneMs < fromMs && write.DoneMs < past.BeganMs;
        foreach ((long offset, string key, string? value) in read)
        {
            PointWrite? write = Array.Find(own, each => each.Value == value && each.Key == key && HasOffset(each, offset));
            if (write is null || write.BeganMs > toMs || IsDeleted(write))
                throw new BrokenPromiseException($"{topic} has {key}={value} at {offset}, which it did not have at that time");
        }

        bool IsMissed(long offset) => problems.Any(each => each.From <= offset && offset < each.To);
        // Compaction may have replaced a record by a later one, which has to be there then.
        bool IsReplaced(PointWrite write) =>
            (topic == Table || past?.Kind == MistakeKind.Compaction)
            && (problems.Length > 0 || read.Exists(each => each.Key == write.Key && each.Offset > write.Offset));
        foreach (PointWrite write in own.Where(write => write.DoneMs < fromMs && past?.MayCost(write) != true))
        {
            if (!read.Exists(each => each.Value == write.Value) && !IsMissed(write.Offset) && !IsReplaced(write))
                throw new BrokenPromiseException($"the restore lacks {write}");
        }
    }

    private async Task WriteAsync(SimulatedProcess process, KafkaClient client, string topic)
    {
        Producer producer = NewProducer(client);
        for (; mistakes.GetValueOrDefault(topic)?.Kind != MistakeKind.Deletion || topic == Plain; await RestAsync(process, 400))
        {
            var write = new PointWrite(topic, $"k{process.Random.Below(10)}", $"{writes.Count}", cluster.NowMs);
            writes.Add(write);
            try
            {
                write.Offset = (await producer.ProduceAsync(SavedCluster.RecordOf(topic, 0, write.Key, write.Value))).Offset;
                write.DoneMs = cluster.NowMs;
            }
            catch (KafkaException) when (mistakes.ContainsKey(topic))
            {
                producer = NewProducer(client);
            }
        }
    }

    private async Task CountAsync(SimulatedProcess process, KafkaClient client)
    {
        for (; ; await RestAsync(process, 3000))
        {
            changes.Add((cluster.NowMs, long.MaxValue));
            await AlterAsync(process, client, Accounts, Counter, $"{100_000 + changes.Count}");
            changes[^1] = changes[^1] with { DoneMs = cluster.NowMs };
        }
    }

    private async Task BlunderAsync(SimulatedProcess process, KafkaClient client, string topic)
    {
        await RestAsync(process, 45_000);
        MistakeKind kind = process.Random.Below(5) switch
        {
            0 => MistakeKind.Deletion,
            1 when topic == Plain => MistakeKind.Compaction,
            1 or 2 when topic != Table => MistakeKind.Trim,
            _ => MistakeKind.Retention,
        };
        Mistake mistake = mistakes[topic] = new Mistake(kind, cluster.NowMs);
        switch (kind)
        {
            case MistakeKind.Deletion:
                if ((await ManagedClient.AskAsync(process, () => client.Admin.Topics.DeleteAsync([topic])))[0].Error != ErrorCode.None)
                    return;
                break;
            case MistakeKind.Compaction:
                await AlterAsync(process, client, topic, "cleanup.policy", "compact");
                await RestAsync(process, 8000);
                await AlterAsync(process, client, topic, "cleanup.policy", "delete");
                break;
            case MistakeKind.Trim:
                await ManagedClient.AskAsync(process, () =>
                    client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = -1 })
                );
                break;
            default:
                await AlterAsync(process, client, topic, "cleanup.policy", "delete");
                await AlterAsync(process, client, topic, "retention.ms", "7");
                break;
        }

        mistake.DoneMs = cluster.NowMs;
    }
}
