using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

#pragma warning disable CA5394 // The values have to repeat with the seed.

/// <summary>Defines what can happen to a queue.</summary>
internal enum QueueStep
{
    Work,
    Backlog,
    Retention,
    UncleanElection,
    NodeFault,
    BreakDeadLetters,
    ReloadDeadLetters,
    RepairDeadLetters,
    UnsetDeadLetters,
}

/// <summary>Runs a share group through a history, whose members accept, reject, release and forget jobs, and are killed.</summary>
internal sealed class QueueTrial(SimulatedKafka kafka, JobLedger ledger)
{
    private const string Topic = "jobs",
        Group = "workers",
        DeadLetterKey = "errors.deadletterqueue.topic.name",
        EnableKey = "errors.deadletterqueue.group.enable",
        UncleanKey = "unclean.leader.election.enable";

    // How long a leader may not know of a change of the group's configuration.
    private static readonly TimeSpan Propagation = TimeSpan.FromSeconds(5);

    private readonly Random random = kafka.Random;
    private readonly List<SimulatedService> members = [];

    private int topics;
    private int started;

    private AdminClient Admin => kafka.Client.Admin;

    private string DeadLetterTopic => $"dlq.{topics}";

    /// <summary>Returns a history that has each step, so that a few seeds cover all of them, and some steps again.</summary>
    public static QueueStep[] Generate(Random random)
    {
        QueueStep[] all = Enum.GetValues<QueueStep>(),
            history = [.. all, .. random.GetItems(all, random.Next(4))];
        random.Shuffle(history);
        return history;
    }

    public async Task RunAsync(QueueStep[] history)
    {
        await BeginAsync();
        foreach (QueueStep step in history)
        {
            await (
                step switch
                {
                    QueueStep.Work => WorkAsync(),
                    QueueStep.Backlog => BacklogAsync(),
                    QueueStep.Retention => TrimAsync(),
                    QueueStep.UncleanElection => ElectUncleanlyAsync(),
                    QueueStep.NodeFault => FailAsync(),
                    QueueStep.BreakDeadLetters => BreakAsync(),
                    QueueStep.ReloadDeadLetters => ReloadAsync(),
                    QueueStep.RepairDeadLetters => RepairAsync(),
                    _ => UnsetAsync(),
                }
            );
        }

        if (ledger.HasDeadLetters)
            await RepairAsync();
        StartMember();
        await UntilAsync("the group has no lag", IsDrainedAsync);
        await ReadDeadLettersAsync();
        ledger.Check();
    }

    private async Task BeginAsync()
    {
        var jobs = new NewTopic(Topic)
        {
            Assignment =
            [
                [1, 2],
                [1, 2],
            ],
            Configs = new Dictionary<string, string> { ["min.insync.replicas"] = "1" },
        };
        await Admin.Topics.CreateAsync([jobs]);
        await kafka.CreateTopicAsync(DeadLetterTopic, 1, new Dictionary<string, string> { [EnableKey] = "true" });
        await SetAsync(ConfigResourceType.Group, Group, "share.auto.offset.reset", "earliest");
        await SetAsync(ConfigResourceType.Group, Group, "share.delivery.count.limit", $"{random.Next(2, 5)}");
        await SetAsync(ConfigResourceType.Group, Group, "share.partition.max.record.locks", "100");
        await SetAsync(ConfigResourceType.Group, Group, "errors.deadletterqueue.copy.record.enable", "true");
        if (random.Next(3) > 0)
            await RepairAsync();
        StartMember();
        // Records that are deleted before the group has begun are none of its jobs.
        await UntilAsync("the group has begun", IsDrainedAsync);
    }

    private async Task WorkAsync()
    {
        StartMember();
        await WriteAsync();
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(random.Next(20)));
    }

    private async Task BacklogAsync()
    {
        KillMembers();
        await WriteAsync();
        await WriteAsync();
    }

    private async Task TrimAsync()
    {
        await WriteAsync();
        var partition = new TopicPartition(Topic, random.Next(2));
        long end = (await Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest))[0].Offset;
        long start = Math.Max(0, end - random.Next(10));
        ledger.Trimmed(partition.Partition, start);
        await Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = start });
    }

    private async Task FailAsync()
    {
        await WriteAsync();
        Task fault = kafka.CauseFaultsAsync(1);
        await kafka.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(2000)));
        StartMember();
        await fault;
    }

    private async Task ElectUncleanlyAsync()
    {
        await UntilPartitionsAsync(static partition => partition.Isr.Count == 2);
        int behind = random.Next(1, 3),
            ahead = 3 - behind;
        kafka.Kill(behind);
        await UntilPartitionsAsync(partition => partition.Isr.Count == 1 && partition.LeaderId == ahead);
        StartMember();
        // The election loses these, and has an event of its own.
        foreach (string job in await WriteAsync())
            ledger.Settle(job, "truncated");
        await SetAsync(ConfigResourceType.Topic, Topic, UncleanKey, "true");
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(random.Next(10)));
        if (random.Next(2) == 0)
            KillMembers();
        kafka.Kill(ahead);
        await kafka.StartNodeAsync(behind);
        await UntilPartitionsAsync(partition => partition.LeaderId == behind);
        await kafka.StartNodeAsync(ahead);
        await SetAsync(ConfigResourceType.Topic, Topic, UncleanKey, "false");
        await WriteAsync();
        await WriteAsync();
        // Once retention has removed the place where the logs diverge, no leader can find it.
        StartMember();
        await UntilAsync("the group has read the new logs", async () =>
        {
            TopicMetadata topic = (await Admin.Topics.DescribeAsync([Topic]))[0];
            return (await Admin.ShareGroups.OffsetsAsync(Group)).All(each =>
                each.LeaderEpoch == topic.Partitions[each.Partition.Partition].LeaderEpoch
            );
        });
    }

    private async Task BreakAsync()
    {
        await RepairAsync();
        switch (random.Next(3))
        {
            case 0:
                topics++;
                await SetAsync(ConfigResourceType.Group, Group, DeadLetterKey, DeadLetterTopic);
                break;
            case 1:
                await SetAsync(ConfigResourceType.Topic, DeadLetterTopic, EnableKey, "false");
                break;
            default:
                await SetAsync(ConfigResourceType.Topic, DeadLetterTopic, "max.message.bytes", "70");
                break;
        }

        await WorkAsync();
    }

    // Another broker loads the share partition while its dead letters wait.
    private async Task ReloadAsync()
    {
        await BreakAsync();
        await kafka.AdvanceAsync(Propagation);
        await UntilPartitionsAsync(static partition => partition.Isr.Count == 2);
        int leader = (await Admin.Topics.DescribeAsync([Topic]))[0].Partitions[random.Next(2)].LeaderId;
        if (random.Next(2) == 0)
            kafka.Kill(leader);
        else
            await kafka.StopNodeAsync(leader);
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(random.Next(10)));
        await kafka.StartNodeAsync(leader);
        await WorkAsync();
    }

    private async Task RepairAsync()
    {
        await kafka.CreateTopicAsync(DeadLetterTopic);
        await SetAsync(ConfigResourceType.Topic, DeadLetterTopic, "max.message.bytes", "1000000");
        await SetAsync(ConfigResourceType.Topic, DeadLetterTopic, EnableKey, "true");
        await SetAsync(ConfigResourceType.Group, Group, DeadLetterKey, DeadLetterTopic);
        await kafka.AdvanceAsync(Propagation);
        ledger.HasDeadLetters = true;
    }

    private async Task UnsetAsync()
    {
        await kafka.CreateTopicAsync(DeadLetterTopic);
        ledger.HasDeadLetters = false;
        // Rejections that are on their way count as those of a group with a dead letter topic.
        await kafka.AdvanceAsync(Propagation);
        await SetAsync(ConfigResourceType.Group, Group, DeadLetterKey, "");
    }

    private async Task<List<string>> WriteAsync()
    {
        // A new one, because an unclean election also loses the sequences of producers.
        await using var producer = new Producer(kafka.Client);
        List<(string Job, Delivery Delivery)> sent = [];
        for (int count = random.Next(10, 120); count > 0; count--)
        {
            string job = ledger.NextJob();
            sent.Add(
                (job, await producer.EnqueueAsync(new ProducerRecord(Topic, Encoding.UTF8.GetBytes(job)) { Partition = random.Next(2) }))
            );
        }

        foreach ((string job, Delivery delivery) in sent)
            ledger.Written(job, await delivery.AsTask());
        return [.. sent.Select(static each => each.Job)];
    }

    private void KillMembers()
    {
        members.ForEach(static member => member.Kill());
        members.Clear();
    }

    private void StartMember()
    {
        if (members.Count == 2)
        {
            members[0].Kill();
            members.RemoveAt(0);
        }

        members.Add(kafka.StartService($"member-{started++}", ConsumeAsync));
    }

    private async Task ConsumeAsync(SimulatedService service)
    {
        await using KafkaClient client = service.CreateClient();
        await using var consumer = new ShareConsumer(client, new() { GroupId = Group, AcknowledgementMode = AcknowledgementMode.Explicit });
        consumer.Subscribe([Topic]);
        while (true)
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
            {
                string job = Encoding.UTF8.GetString(record.Value.Span);
                Acknowledgement outcome = (int.Parse(job, CultureInfo.InvariantCulture) % 20) switch
                {
                    0 => Acknowledgement.Release,
                    1 or 2 or 3 => Acknowledgement.Reject,
                    _ => Acknowledgement.Accept,
                };
                if (service.Random.Next(100) == 0)
                    continue;
                if (service.Random.Next(30) == 0)
                    await Task.Delay(TimeSpan.FromMilliseconds(200), service.Time);
                consumer.Acknowledge(record, outcome);
                if (outcome == Acknowledgement.Accept || (outcome == Acknowledgement.Reject && !ledger.HasDeadLetters))
                    ledger.Settle(job, outcome == Acknowledgement.Accept ? "accepted" : "rejected");
            }
        }
    }

    private async Task ReadDeadLettersAsync()
    {
        for (int i = 0; i <= topics; i++)
        {
            foreach (TestRecord letter in await kafka.ReadAllAsync($"dlq.{i}"))
            {
                if (letter.Value is { } job)
                    ledger.Settle(job, "dead-lettered");
                else
                    ledger.Settle((int)Number(letter, "partition"), Number(letter, "offset"), "dead-lettered without their value");
            }
        }

        static long Number(TestRecord letter, string name) =>
            long.Parse(letter.Headers.Single(header => header.Key == $"__dlq.errors.{name}").Value, CultureInfo.InvariantCulture);
    }

    private async Task<bool> IsDrainedAsync()
    {
        IReadOnlyList<ShareGroupOffset> starts = await Admin.ShareGroups.OffsetsAsync(Group);
        IReadOnlyList<ListedOffset> ends = await Admin.Partitions.ListOffsetsAsync([new(Topic, 0), new(Topic, 1)], OffsetSpec.Latest);
        return ends.All(end =>
            end.Error == ErrorCode.None && starts.Any(start => start.Partition == end.Partition && start.StartOffset >= end.Offset)
        );
    }

    private Task SetAsync(ConfigResourceType type, string name, string key, string value) =>
        Admin.Configs.AlterAsync(new ConfigResource(type, name), [new(key, ConfigOperation.Set, value)]);

    private Task UntilPartitionsAsync(Func<PartitionMetadata, bool> condition) =>
        UntilAsync("the partitions have their replicas", async () =>
            (await Admin.Topics.DescribeAsync([Topic]))[0].Partitions.All(condition)
        );

    private async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        for (int i = 0; !await HoldsAsync(); i++)
        {
            Assert.True(i < 450, $"after 15 minutes it does not hold that {what}");
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(2));
        }

        async Task<bool> HoldsAsync()
        {
            try
            {
                return await condition();
            }
            catch (KafkaException)
            {
                return false;
            }
        }
    }
}
