using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Testing;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Causes each reason why a group is behind or rebalances, and expects that reason and no other.</summary>
public sealed class GroupDiagnosisTests : IAsyncLifetime
{
    private const string Group = "billing",
        Topic = "payments";

    private static readonly ProducerOptions Lasting = new() { TransactionalId = "pay-7", TransactionTimeout = TimeSpan.FromMinutes(10) };

    private TestKafka kafka = null!;

    private string Bootstrap => kafka.BootstrapServers;

    public async ValueTask InitializeAsync() => kafka = await TestKafka.StartAsync();

    public ValueTask DisposeAsync() => kafka.DisposeAsync();

    [Fact]
    public async Task A_group_without_members_is_named()
    {
        await FillAsync(partitions: 1, records: 30);
        await CommitAsync(0, 10);
        Finding finding = await OnlyAsync(
            RuleNames.GroupNoMembers,
            "Group billing is 8 min behind on payments-0: it has no members. Unread: 20 records."
        );
        Assert.Equal(["moldau group delete billing"], CommandsOf(finding));
    }

    [Fact]
    public async Task The_progress_of_a_topic_copy_is_no_lag()
    {
        await FillAsync(partitions: 1, records: 30);
        await kafka.Client.Admin.Groups.AlterOffsetsAsync("moldau-copy-a-b", [new CommittedOffset(new TopicPartition(Topic, 0), 10)]);
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
    }

    [Fact]
    public async Task A_group_that_has_read_everything_or_only_young_records_is_not_behind()
    {
        await FillAsync(partitions: 2, records: 30);
        await CommitAsync(0, 30);
        await CommitAsync(1, 30);
        await kafka.ProduceAsync(new ProducerRecord(Topic, Noise(1)) { Partition = 1 });
        Assert.Empty((await ExamineAsync(Bootstrap, Quick with { Behind = TimeSpan.FromMinutes(5) })).Findings);
    }

    [Fact]
    public async Task A_slow_group_is_told_to_add_members_and_its_waiting_partitions_are_not_stuck()
    {
        await FillAsync(partitions: 3, records: 5000);
        for (int partition = 0; partition < 3; partition++)
            await CommitAsync(partition, 0);
        await using Application slow = Reading(
            Bootstrap,
            "reader",
            Topic,
            InGroup(Group) with
            {
                PollRecordsMax = 1,
            },
            static async (consumer, _, stop) =>
            {
                await Task.Delay(50, stop);
                await consumer.CommitAsync(stop);
            }
        );
        Finding finding = await OnlyAsync(
            RuleNames.GroupSlow,
            "payments-0, payments-1, payments-2: it is too slow",
            "while 0 arrive",
            "reader (127.0.0.1)"
        );
        Assert.Equal("Start more consumers: it has 1 member, and payments has partitions for 3.", finding.Remedies[0].Text);
    }

    [Fact]
    public async Task A_group_that_fails_on_one_record_is_stuck_at_its_offset()
    {
        await FillAsync(partitions: 2, records: 30);
        await CommitAsync(0, 30);
        await CommitAsync(1, 7);
        await using Application failing = Reading(Bootstrap, "reader", Topic, InGroup(Group), static async (consumer, records, stop) =>
        {
            if (records.Count > 0)
                consumer.Seek(records[0].Partition, records[0].Offset);
            await Task.Delay(100, stop);
        });
        Finding finding = await OnlyAsync(RuleNames.GroupStuck, "stuck at offset 7 of payments-1", "member reader (127.0.0.1)");
        Assert.Equal(
            [
                "moldau consume payments --partition 1 --from 7 --max 1",
                "moldau doctor --watch 120",
                "moldau group reset billing --topic payments:1 --to 8",
            ],
            CommandsOf(finding)
        );
        string[] show = [.. CommandsOf(finding)[0].Split(' ')[1..], "--format", "json", "--bootstrap", Bootstrap];
        Finished shown = await ChildProcess.RunAsync(MoldauCli.Executable, show, token: Cancellation);
        Assert.Contains("\"offset\":7", Assert.Single(shown.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_has_paused_one_partition_is_told_to_restart()
    {
        await FillAsync(partitions: 2, records: 1);
        await CommitAsync(0, 1);
        await CommitAsync(1, 0);
        await using Application pausing = Reading(Bootstrap, "reader", Topic, InGroup(Group), async (consumer, records, stop) =>
        {
            if (consumer.Assignment.Count == 0)
                return;
            consumer.Pause(new TopicPartition(Topic, 1));
            consumer.Seek(new TopicPartition(Topic, 1), 0);
            await consumer.CommitAsync(stop);
            await kafka.ProduceAsync(new ProducerRecord(Topic, Noise(1)) { Partition = 0 });
        });
        await UntilAsync(async () =>
            await kafka.Client.Admin.Groups.OffsetsAsync(Group) is var all && all.Any(static each => each.Offset > 2)
        );
        await UntilAsync(async () =>
            (await ExamineAsync(Bootstrap, Quick with { Behind = TimeSpan.FromMinutes(5) })).Findings.Any(static each =>
                each.Rule == RuleNames.GroupStuck && each.Remedies[0].Text.Contains("paused", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task A_group_whose_offsets_are_in_an_open_transaction_gets_that_transaction()
    {
        await FillAsync(partitions: 1, records: 30);
        await CommitAsync(0, 0);
        await using KafkaClient earlier = ClientOf(Bootstrap, "earlier");
        await using var producer = new Producer(earlier, Lasting);
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await using (var gone = new Consumer(earlier, InGroup(Group)))
        {
            gone.Assign([new TopicPartition(Topic, 0)]);
            await open.AddOffsetsAsync(gone, [new CommittedOffset(new TopicPartition(Topic, 0), 10)], Cancellation);
        }

        ConsumerOptions options = InGroup(Group) with { IsolationLevel = IsolationLevel.ReadCommitted };
        await using Application reader = Reading(Bootstrap, "reader", Topic, options, static (_, _, _) => Task.CompletedTask);
        Finding finding = await OnlyAsync(RuleNames.GroupBlocked, "waits for offsets", "transaction pay-7 (client earlier, 127.0.0.1)");
        Assert.Equal(["moldau transaction terminate pay-7"], CommandsOf(finding));
    }

    [Fact]
    public async Task A_consumer_with_another_assignor_is_told_that_of_its_group()
    {
        await kafka.CreateTopicAsync(Topic);
        ConsumerOptions eager = InGroup(Group) with { GroupProtocol = GroupProtocol.Classic, Assignors = [new RangeAssignor()] };
        var assigned = new TaskCompletionSource();
        await using Application old = Reading(Bootstrap, "old", Topic, eager, (consumer, _, _) =>
        {
            if (consumer.Assignment.Count > 0)
                assigned.TrySetResult();
            return Task.CompletedTask;
        });
        await UntilAsync(() => Task.FromResult(assigned.Task.IsCompleted));
        ConsumerOptions cooperative = eager with { Assignors = [new CooperativeStickyAssignor()] };
        await using Application next = Reading(Bootstrap, "next", Topic, cooperative, static (_, _, _) => Task.CompletedTask);
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.GroupRefused, ["client next", "offers cooperative-sticky"]);
        Assert.Contains("uses range. Add that to the partition.assignment.strategy", finding.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_never_gets_to_its_first_commit_is_named()
    {
        await kafka.CreateTopicAsync(Topic);
        await kafka.ProduceAsync(new ProducerRecord(Topic, Noise(1)) { Timestamp = DateTimeOffset.UtcNow.AddSeconds(-30) });
        await using Application idle = Reading(Bootstrap, "reader", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        await OnlyAsync(RuleNames.GroupStuck, "member reader (127.0.0.1) has never committed there");
    }

    [Fact]
    public async Task A_group_before_an_open_transaction_gets_the_transaction_its_client_and_the_command()
    {
        await FillAsync(partitions: 3, records: 5);
        await using KafkaClient checkout = ClientOf(Bootstrap, "checkout");
        await using var producer = new Producer(checkout, Lasting);
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(Old(Topic, 2), Cancellation);
        DoctorOptions soon = Quick with { Behind = TimeSpan.FromSeconds(1) };
        await ExpectAsync(
            Bootstrap,
            RuleNames.TransactionOpen,
            ["cannot go on in payments-2: transaction pay-7 (client checkout, 127.0.0.1)"],
            soon
        );

        ConsumerOptions options = InGroup(Group) with { IsolationLevel = IsolationLevel.ReadCommitted };
        await using Application reader = Reading(Bootstrap, "reader", Topic, options, static (consumer, _, stop) =>
            consumer.CommitAsync(stop)
        );
        await UntilAsync(async () => await kafka.Client.Admin.Groups.OffsetsAsync(Group) is [{ Offset: 5 }, { Offset: 5 }, { Offset: 5 }]);
        Finding finding = await OnlyAsync(
            RuleNames.GroupBlocked,
            "Group billing is 8 min behind on payments-2: it reads committed records, and transaction pay-7 (client checkout, 127.0.0.1) has been open for"
        );
        Assert.Equal(["moldau transaction terminate pay-7"], CommandsOf(finding));
    }

    [Fact]
    public async Task A_group_before_aborted_records_is_not_stuck_and_is_blocked_by_the_next_transaction()
    {
        await FillAsync(partitions: 1, records: 5);
        await CommitAsync(0, 5);
        await using var producer = new Producer(kafka.Client, Lasting);
        await using (Transaction aborted = await producer.BeginTransactionAsync(cancellation: Cancellation))
        {
            for (int i = 0; i < 30; i++)
                await aborted.ProduceAsync(Old(Topic), Cancellation);
            await aborted.AbortAsync();
        }

        await using Application reader = Reading(Bootstrap, "reader", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        await UntilAsync(async () => (await ExamineAsync(Bootstrap)).Findings.Count == 0);

        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(Old(Topic), Cancellation);
        await ExpectAsync(Bootstrap, RuleNames.GroupBlocked, ["transaction pay-7"]);
    }

    [Fact]
    public async Task A_group_that_a_transaction_has_blocked_from_its_first_record_on_is_named()
    {
        await kafka.CreateTopicAsync(Topic);
        await using var producer = new Producer(kafka.Client, Lasting);
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(Old(Topic), Cancellation);
        ConsumerOptions options = InGroup(Group) with { IsolationLevel = IsolationLevel.ReadCommitted };
        await using Application reader = Reading(Bootstrap, "reader", Topic, options, static (_, _, _) => Task.CompletedTask);
        await OnlyAsync(RuleNames.GroupBlocked, "8 min behind on payments-0", "transaction pay-7");
    }

    [Fact]
    public async Task A_group_whose_last_member_has_stopped_polling_names_it()
    {
        await FillAsync(partitions: 1, records: 30);
        await CommitAsync(0, 10);
        ConsumerOptions options = InGroup(Group) with { GroupProtocol = GroupProtocol.Classic, PollIntervalMax = TimeSpan.FromSeconds(1) };
        await using Application hanging = Reading(Bootstrap, "frozen", Topic, options, static (_, records, stop) =>
            Task.Delay(records.Count > 0 ? Timeout.Infinite : 0, stop)
        );
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.GroupNoMembers,
            ["Its last member frozen (127.0.0.1)", "max.poll.interval.ms=1000"]
        );
        Assert.StartsWith("That member has stopped polling", finding.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_group_that_subscribes_to_a_missing_topic_is_named(GroupProtocol protocol)
    {
        ConsumerOptions options = InGroup(Group) with { GroupProtocol = protocol, AllowTopicCreation = false };
        await using Application reader = Reading(Bootstrap, "reader", "paymnets", options, static (_, _, _) => Task.CompletedTask);
        await OnlyAsync(RuleNames.GroupIdleMembers, "it has no partitions", "reader (127.0.0.1)");
    }

    [Fact]
    public async Task Each_of_more_than_a_thousand_groups_is_examined()
    {
        await FillAsync(partitions: 1, records: 5);
        await CommitToGroupsAsync(1100);
        Diagnosis diagnosis = await ExamineAsync(Bootstrap);
        Assert.Equal(1100, diagnosis.Findings.Count(static each => each.Rule == RuleNames.GroupNoMembers));
    }

    [Fact]
    public async Task A_transaction_that_has_timed_out_is_named()
    {
        await kafka.CreateTopicAsync(Topic);
        await using var producer = new Producer(
            kafka.Client,
            new ProducerOptions { TransactionalId = "pay-7", TransactionTimeout = TimeSpan.FromSeconds(60) }
        );
        await using Transaction open = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await open.ProduceAsync(Old(Topic), Cancellation);
        await kafka.AdvanceAsync(TimeSpan.FromSeconds(75));
        await ExpectAsync(
            Bootstrap,
            RuleNames.TransactionFailing,
            ["Transaction pay-7", "transaction.timeout.ms=60000", "Written with this id by"]
        );
    }

    [Fact]
    public async Task A_group_with_more_members_than_partitions_is_told_to_add_partitions()
    {
        await FillAsync(partitions: 1, records: 30);
        await CommitAsync(0, 0);
        await using Application first = Reading(Bootstrap, "first", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask),
            second = Reading(Bootstrap, "second", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.GroupIdleMembers,
            ["more members than partitions: 2 for 1 partition. Idle: second"]
        );
        Assert.Equal(Severity.Warning, finding.Severity);
        Assert.Equal(["moldau topic alter payments --partitions 2"], CommandsOf(finding));
    }

    [Theory]
    [InlineData("retention.ms", "1800000", "8 min old, and can be deleted in 2", false)]
    [InlineData("retention.ms", "640000", "8 min old, and can be deleted", true)]
    [InlineData("retention.bytes", "30000", "it has not read about", true)]
    public async Task A_group_is_warned_before_retention_deletes_what_it_has_not_read(
        string key,
        string value,
        string words,
        bool isCritical
    )
    {
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { [key] = value });
        await WriteAsync(kafka.Client, 30, static _ => Old(Topic, bytes: 1000));
        await CommitAsync(0, 1);
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.GroupRetention,
            ["about to lose records of payments-0", words, $"{key}={value}"]
        );
        Assert.Equal(isCritical ? Severity.Critical : Severity.Warning, finding.Severity);
        Assert.StartsWith($"moldau topic alter payments --config {key}=", Assert.Single(CommandsOf(finding)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_that_were_deleted_before_a_group_has_read_them_are_counted()
    {
        await FillAsync(partitions: 1, records: 30);
        await CommitAsync(0, 5);
        await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Topic, 0)] = 25 });
        await ExpectAsync(Bootstrap, RuleNames.GroupRetention, ["Group billing has lost 20 records of payments-0"]);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task A_member_that_polls_too_rarely_is_named_with_the_setting(GroupProtocol protocol)
    {
        await FillAsync(partitions: 1, records: 1000);
        ConsumerOptions options = InGroup(Group) with { GroupProtocol = protocol, PollIntervalMax = TimeSpan.FromSeconds(1) };
        await using Application late = Reading(Bootstrap, "sluggish", Topic, options, static (_, records, stop) =>
            Task.Delay(records.Count > 0 ? 1500 : 0, stop)
        );
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.GroupRebalancing,
            ["member sluggish (127.0.0.1)", "max.poll.interval.ms=1000"]
        );
        Assert.Contains("max.poll.records", finding.Remedies[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_restarts_again_and_again_is_named_but_not_after_one_restart()
    {
        await kafka.CreateTopicAsync(Topic, 2);
        await using Application steady = Reading(Bootstrap, "steady", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        await VisitGroupAsync();
        await VisitGroupAsync();
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
        await VisitGroupAsync();
        await OnlyAsync(RuleNames.GroupRebalancing, "member restarting (127.0.0.1) has left 3 times");

        async Task VisitGroupAsync()
        {
            var assigned = new TaskCompletionSource();
            await using Application member = Reading(Bootstrap, "restarting", Topic, InGroup(Group), (consumer, _, _) =>
            {
                if (consumer.Assignment.Count > 0)
                    assigned.TrySetResult();
                return Task.CompletedTask;
            });
            await UntilAsync(() => Task.FromResult(assigned.Task.IsCompleted));
        }
    }

    private async Task FillAsync(int partitions, int records)
    {
        await kafka.CreateTopicAsync(Topic, partitions);
        await WriteAsync(kafka.Client, partitions * records, i => Old(Topic, i % partitions));
    }

    private async Task CommitAsync(int partition, long offset) =>
        await kafka.Client.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(new TopicPartition(Topic, partition), offset)]);

    private async Task CommitToGroupsAsync(int groups)
    {
        foreach (int[] chunk in Enumerable.Range(0, groups).Chunk(100))
            await Task.WhenAll(
                chunk.Select(i =>
                    kafka.Client.Admin.Groups.AlterOffsetsAsync($"g{i}", [new CommittedOffset(new TopicPartition(Topic, 0), 0)])
                )
            );
    }

    private async Task<Finding> OnlyAsync(string rule, params string[] words)
    {
        (Finding finding, Diagnosis diagnosis) = await ExpectAsync(Bootstrap, rule, words);
        Assert.Equal([finding], diagnosis.About(Subject.Group(Group)));
        return finding;
    }
}
