using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

#pragma warning disable CA5394 // The values have to repeat with the seed.

/// <summary>Defines what can happen to an application.</summary>
public enum Step
{
    Shutdown,
    Kill,
    Freeze,
    Cut,
    Deployment,
    AddedPartitions,
    Retention,
    UncleanElection,
    NoLeader,
    FailedLogins,
}

/// <summary>
/// Runs an application through a history, and checks the guarantee of docs/design/consumers.md#invariants: each record is accounted for
/// before its offset is committed, none is dispatched without a lease, and instances that are all healthy make progress.
/// </summary>
internal sealed class Trial(SimulatedKafka kafka, Application application)
{
    public const string Group = "billing";

    public static readonly TimeSpan Session = TimeSpan.FromSeconds(6),
        LockDuration = TimeSpan.FromSeconds(15);

    /// <summary>The 30 s of a stall, the age of metadata, and time to notice both.</summary>
    private static readonly TimeSpan ProgressTime = TimeSpan.FromSeconds(55);

    private readonly Ledger ledger = new(kafka.Time);
    private readonly Random random = kafka.Random;
    private readonly Instance?[] instances = new Instance?[application.Instances];
    private Application version = application;
    private int partitions = 2;
    private int written;
    private bool isSupervised = true;
    private bool wasTruncated;

    public static SimulatedKafkaOptions Options { get; } =
        new()
        {
            Configuration = new Dictionary<string, string>
            {
                ["group.consumer.min.session.timeout.ms"] = "6000",
                ["group.consumer.session.timeout.ms"] = "6000",
                ["group.consumer.min.heartbeat.interval.ms"] = "1000",
                ["group.consumer.heartbeat.interval.ms"] = "1000",
                // The partitions of a killed member wait for its session, which no other instance can see.
                ["group.share.min.session.timeout.ms"] = "6000",
                ["group.share.session.timeout.ms"] = "6000",
                ["group.share.min.heartbeat.interval.ms"] = "1000",
                ["group.share.heartbeat.interval.ms"] = "1000",
                ["group.share.record.lock.duration.ms"] = "15000",
                ["group.share.delivery.count.limit"] = "10",
            },
        };

    /// <summary>Gets options with a user, whose sessions are so short that each connection logs in again and again.</summary>
    public static SimulatedKafkaOptions SecuredOptions { get; } =
        Options with
        {
            Users = new Dictionary<string, string> { [Group] = "secret" },
            Configuration = new Dictionary<string, string>(Options.Configuration) { ["connections.max.reauth.ms"] = "20000" },
        };

    private AdminClient Admin => kafka.Client.Admin;

    private int[] All => [.. Enumerable.Range(0, instances.Length)];

    // The topics whose records count as handled.
    private string[] Results =>
        version.Enqueues ? ["failed", "invoices"]
        : version.GivesUp ? ["failed"]
        : [];

    private DateTimeOffset Now => kafka.Time.GetUtcNow();

    /// <summary>Returns a history.</summary>
    public static Step[] Generate(Random random)
    {
        // Offsets name lost records, and a truncation gives them to others.
        Step excluded = random.Next(2) == 0 ? Step.Retention : Step.UncleanElection;
        return random.GetItems([.. Enum.GetValues<Step>().Except([excluded])], 2 + random.Next(5));
    }

    public async Task RunAsync(params Step[] history)
    {
        ledger.Note($"{version}: {string.Join(", ", history)}");
        await StartAsync();
        foreach (Step step in history)
        {
            await WriteAsync(10 + random.Next(40));
            await PauseAsync(0, 3);
            ledger.Note($"{step}");
            await TakeAsync(step, random.Next(instances.Length));
            await CheckCommitsAsync();
        }

        await WriteAsync(10);
        await DrainAsync();
    }

    private Task TakeAsync(Step step, int number) =>
        step switch
        {
            Step.Shutdown or Step.Kill => RestartAsync([number], isGraceful: step == Step.Shutdown),
            Step.Freeze or Step.Cut => IsolateAsync(instances[number]!, freezes: step == Step.Freeze),
            Step.Deployment => DeployAsync(),
            Step.AddedPartitions => AddPartitionsAsync(),
            Step.Retention => RestartAsync(All, isGraceful: true, RemoveRecordsAsync),
            Step.UncleanElection => ElectUncleanlyAsync(),
            Step.FailedLogins => FailLoginsAsync(instances[number]!),
            _ => LoseLeaderAsync(),
        };

    private async Task CreateTopicsAsync()
    {
        Dictionary<string, string> unclean = new() { ["unclean.leader.election.enable"] = "true", ["min.insync.replicas"] = "1" };
        foreach (string topic in new[] { "orders", "refunds" })
        {
            // Partition 0 can have an unclean election, and partition 1 no leader.
            await Admin.Topics.CreateAsync([
                new NewTopic(topic)
                {
                    Assignment =
                    [
                        [1],
                        [3],
                    ],
                    Configs = unclean,
                },
            ]);
            await Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new(topic, 0)] = [1, 2] });
        }

        await UntilInSyncAsync();
        // In the first leader epoch, a truncation under a share group may only be reported (ShareLossTests).
        if (version.Reader == Reader.ShareWorker)
        {
            await MoveAsync(2);
            await MoveAsync(1);
            await MoveAsync(1, 2);
        }

        await kafka.CreateTopicAsync("later");
        await kafka.CreateTopicAsync("failed");
        if (version.Enqueues)
            await kafka.CreateTopicAsync("invoices");
    }

    private async Task StartAsync()
    {
        await CreateTopicsAsync();
        await Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, Group),
            [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
        );
        await WriteAsync(5);
        if (version.Reset == OffsetReset.Latest)
            ledger.Written.Clear();
        Supervise();
        _ = WatchAsync();
        while (version.Reader == Reader.ShareWorker && ledger.DispatchedAt == default)
            await PauseAsync(0.1, 0.2);
        // Records count from the group's start, which is committed unless that is the planted bug.
        while (
            version.Reset == OffsetReset.Latest
            && (await Admin.Groups.OffsetsAsync(Group)).Count(each => each.Partition.Topic == version.Topic) < partitions
            && !HasIdledFor(10)
        )
            await PauseAsync(0.1, 0.2);

        bool HasIdledFor(int seconds) => version.Bug != PlantedBug.None && Now - instances[0]!.HealthySince > TimeSpan.FromSeconds(seconds);
    }

    private async Task MoveAsync(params int[] replicas)
    {
        foreach (TopicPartition partition in new TopicPartition[] { new("orders", 0), new("refunds", 0) })
        {
            await Admin.Replicas.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = replicas });
            await UntilAsync(async () => (await DescribeAsync(partition)).Isr.Order().SequenceEqual(replicas));
        }
    }

    // Starts the instances that are not running, as an orchestrator does.
    private void Supervise()
    {
        for (int i = 0; i < instances.Length && isSupervised; i++)
        {
            if (instances[i] is not { Service.Ended.IsCompleted: false })
                instances[i] = new Instance(kafka, $"billing-{i}", version, ledger);
        }
    }

    private async Task WatchAsync()
    {
        while (true)
        {
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(1));
            Supervise();
            DateTimeOffset since = Now - ProgressTime;
            if (
                isSupervised
                && ledger.DispatchedAt < since
                && instances.All(instance => instance!.HealthySince < since)
                && ledger.Open.FirstOrDefault(record => record.Time < since && !ledger.Poisoned.Contains(record.Value))
                    is { Value: { } value }
            )
            {
                // It may be a dead letter or an invoice.
                await ReadResultsAsync();
                if (!ledger.Handled.Contains(value) && ledger.DispatchedAt < since)
                    ledger.Violate($"all instances are healthy, but {value} has waited for {ProgressTime} without any progress");
            }
        }
    }

    private async Task WriteAsync(int count, int? only = null)
    {
        List<(string Value, Task<DeliveryReport> Report)> sent = [];
        for (int i = 0; i < count; i++)
        {
            string value = $"#{written++}";
            if (version.GivesUp && random.Next(20) == 0)
                ledger.Poisoned.Add(value);
            var record = new ProducerRecord(version.Topic, Encoding.UTF8.GetBytes($"{random.Next(8)}"), Encoding.UTF8.GetBytes(value));
            sent.Add((value, kafka.ProduceAsync(record with { Partition = only ?? random.Next(partitions) })));
        }

        foreach ((string value, Task<DeliveryReport> sending) in sent)
        {
            DeliveryReport report = await sending;
            ledger.Written.Add((value, report.Partition, report.Offset, Now));
        }
    }

    private Task PauseAsync(double fromSeconds, double toSeconds) =>
        kafka.AdvanceAsync(TimeSpan.FromSeconds(fromSeconds + (random.NextDouble() * (toSeconds - fromSeconds))));

    private async Task RestartAsync(int[] numbers, bool isGraceful, Func<Task>? meanwhile = null)
    {
        isSupervised = false;
        foreach (Instance instance in numbers.Select(number => instances[number]!))
        {
            if (!isGraceful)
                instance.Service.Kill();
            await instance.StopAsync();
        }

        await (meanwhile ?? CheckCommitsAsync)();
        isSupervised = true;
        Supervise();
    }

    private async Task IsolateAsync(Instance instance, bool freezes)
    {
        // A loop that ends meanwhile is not replaced, so that the machine has one process.
        isSupervised = false;
        (instance.IsolatedAt, instance.WasFrozen) = (Now, freezes);
        if (freezes)
            instance.Service.Pause();
        else
            instance.Service.Cut();
        // A new member that is cut off before it has read the session timeout of its group assumes the default, 45 s.
        int patienceSeconds = Now - instance.StartedAt < TimeSpan.FromSeconds(1) ? 49 : 36;
        await PauseAsync(1, 50);
        if (
            !freezes
            && Now - instance.IsolatedAt > TimeSpan.FromSeconds(patienceSeconds)
            && !instance.Service.Ended.IsCompleted
            && instance.HealthySince is not null
        )
            ledger.Violate($"{instance.Service.Name} is healthy, although it is isolated since {instance.IsolatedAt:T}");
        // What the process does when it wakes, before it hears of the coordinator.
        instance.Service.Cut();
        instance.Service.Resume();
        await PauseAsync(0.1, 2);
        instance.Service.Reconnect();
        (instance.IsolatedAt, isSupervised) = (null, true);
    }

    // Adds a retry topic one instance after the other, or else gives all of them another topic.
    private async Task DeployAsync()
    {
        if (version is { GivesUp: true, HasRetryTopic: false })
        {
            version = version with { HasRetryTopic = true };
            for (int number = 0; number < instances.Length; number++)
                await RestartAsync([number], isGraceful: true);
        }
        else if (version is { Reset: OffsetReset.Earliest, Topic: "orders" })
        {
            await DrainAsync();
            await RestartAsync(All, isGraceful: true, () =>
            {
                (version, partitions, wasTruncated) = (version with { Topic = "refunds" }, 2, false);
                return Task.CompletedTask;
            });
        }
    }

    private async Task AddPartitionsAsync()
    {
        await Admin.Topics.AddPartitionsAsync(
            version.Topic,
            ++partitions,
            [
                [3, 1],
            ]
        );
        await UntilInSyncAsync();
        await WriteAsync(5, only: partitions - 1);
        // Members that start now have never seen the topic without the partition.
        if (random.Next(2) == 0)
            await RestartAsync(All, isGraceful: random.Next(2) == 0);
    }

    // A group that starts at the beginning of the log has no start before its first commit.
    private async Task RemoveRecordsAsync()
    {
        await WriteAsync(20, only: 0);
        var partition = new TopicPartition(version.Topic, 0);
        if ((await CommittedAsync()).GetValueOrDefault(partition, -1) is not (>= 0 and var committed))
            return;
        long start = ledger.Written[^10].Offset;
        await Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = start });
        // Members of a share group cannot see a loss. The leader logs it (ShareLossTests).
        if (version.Reader == Reader.ShareWorker)
            ledger.Lost.Add(new LostRecords(partition, committed, start));
    }

    // Node 2 misses some records of partition 0, and then replaces its leader.
    private async Task ElectUncleanlyAsync()
    {
        var partition = new TopicPartition(version.Topic, 0);
        await UntilInSyncAsync();
        kafka.Kill(2);
        await UntilAsync(async () => (await DescribeAsync(partition)).Isr is [1]);
        await WriteAsync(10, only: 0);
        await PauseAsync(0, 20);
        // An idle restart commits without having read a record.
        await RestartAsync(All, isGraceful: true);
        await PauseAsync(0, 10);
        await RestartAsync(All, isGraceful: random.Next(2) == 0, ReplaceLeaderAsync);

        async Task ReplaceLeaderAsync()
        {
            kafka.Kill(1);
            await kafka.StartNodeAsync(2);
            await UntilAsync(async () => (await DescribeAsync(partition)).LeaderId == 2);
            await kafka.StartNodeAsync(1);
            HashSet<string?> kept = [.. (await kafka.ReadAllAsync(version.Topic)).Select(static record => record.Value)];
            ledger.Written.RemoveAll(record => record.Partition == partition && !kept.Contains(record.Value));
            wasTruncated = true;
            await WriteAsync(5 + random.Next(20), only: 0);
        }
    }

    private async Task FailLoginsAsync(Instance instance)
    {
        instance.LoginFailurePercent = random.Next(2) == 0 ? 100 : 50;
        await PauseAsync(1, 40);
        await WriteAsync(10);
        await PauseAsync(0, 60);
        instance.LoginFailurePercent = 0;
    }

    private async Task LoseLeaderAsync()
    {
        await UntilInSyncAsync();
        await WriteAsync(30, only: 1);
        kafka.Kill(3);
        await RestartAsync(All, isGraceful: false, static () => Task.CompletedTask);
        await PauseAsync(10, 100);
        await kafka.StartNodeAsync(3);
    }

    private Task UntilInSyncAsync() =>
        UntilAsync(async () =>
            (await Admin.Topics.DescribeAsync([version.Topic]))[0].Partitions is var all
            && all.Count == partitions
            && all.All(static partition => partition.Isr.Count == (partition.Number == 1 ? 1 : 2))
        );

    private async Task<PartitionMetadata> DescribeAsync(TopicPartition partition) =>
        (await Admin.Topics.DescribeAsync([partition.Topic]))[0].Partitions[partition.Partition];

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        (int open, DateTimeOffset since) = (ledger.Open.Count(), Now);
        while (!await condition())
        {
            // A slow application is judged by its progress. A record that starves is left when the others are done.
            if (ledger.Open.Count() is var left && left < open)
                (open, since) = (left, Now);
            if (Now - since > TimeSpan.FromMinutes(10))
                ledger.Violate(
                    $"no end: {string.Join(", ", ledger.Open.Take(5))}; {string.Join("; ", instances.Select(static each => each?.Problem))}"
                );
            ledger.ThrowIfViolated();
            await PauseAsync(2, 2);
        }
    }

    private async Task ReadResultsAsync()
    {
        foreach (string topic in Results)
            ledger.Handled.UnionWith((await kafka.ReadAllAsync(topic)).Select(static record => record.Value!));
    }

    private async Task<Dictionary<TopicPartition, long>> CommittedAsync() =>
        version.Reader == Reader.ShareWorker
            ? (await Admin.ShareGroups.OffsetsAsync(Group)).ToDictionary(static each => each.Partition, static each => each.StartOffset)
            : (await Admin.Groups.OffsetsAsync(Group)).ToDictionary(static each => each.Partition, static each => each.Offset);

    private async Task CheckCommitsAsync()
    {
        Dictionary<TopicPartition, long> committed = await CommittedAsync();
        // After a truncation, an offset means nothing without its leader epoch. The end of the trial finds what is skipped.
        if (wasTruncated)
            committed.Remove(new TopicPartition(version.Topic, 0));
        HashSet<string> skipped =
        [
            .. ledger
                .Open.Where(record => record.Offset < committed.GetValueOrDefault(record.Partition, -1))
                .Select(static record => record.Value),
        ];
        if (skipped.Count > 0 && Results.Length > 0)
        {
            foreach (string topic in Results.Prepend("later"))
                skipped.ExceptWith((await kafka.ReadAllAsync(topic)).Select(static record => record.Value!));
        }

        if (skipped.Count > 0)
            ledger.Violate(
                $"committed without being handled: {string.Join(", ", ledger.Open.Where(record => skipped.Contains(record.Value)))}"
            );
        ledger.ThrowIfViolated();
    }

    private Task DrainAsync() =>
        UntilAsync(async () =>
        {
            await ReadResultsAsync();
            await CheckCommitsAsync();
            return !ledger.Open.Any() && instances.All(static instance => instance!.Problem is null);
        });
}
