using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Operations.Diagnosing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Testing;
using static Moldau.Cli.Fixtures.Diagnosing.Application;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Loses and skips records, and expects who, how many and why.</summary>
public sealed class LossDiagnosisTests(MoldauCli cli) : IAsyncLifetime
{
    private const string Topic = "orders",
        Group = "billing",
        Who = "shop (user ANONYMOUS, 127.0.0.1)";

    private static readonly TopicPartition Orders = new(Topic, 0);

    private TestKafka kafka = null!;
    private KafkaClient shop = null!;

    private string Bootstrap => kafka.BootstrapServers;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync();
        shop = ClientOf(Bootstrap, "shop");
    }

    public async ValueTask DisposeAsync()
    {
        await shop.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task Timestamps_in_seconds_are_named_with_the_producer_and_the_records_that_retention_has_deleted()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAtAsync(175, DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()));
        await ExpectAsync(Bootstrap, RuleNames.TimestampsWrong, [Who, "175 records", "in seconds instead of milliseconds"]);

        await kafka.AdvanceAsync(TimeSpan.FromMinutes(6));
        await WriteAtAsync(5, DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds()));
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.TimestampsWrong, ["of the topic's 180 records are deleted"]);
        Assert.Equal(Severity.Critical, finding.Severity);
        Assert.Equal(["moldau topic alter orders --config message.timestamp.type=LogAppendTime"], CommandsOf(finding));
    }

    [Fact]
    public async Task An_import_of_old_records_into_a_topic_that_keeps_them_is_no_finding_while_it_is_read()
    {
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await using Application reader = Reading(Bootstrap, "biller", Topic, InGroup(Group), static (consumer, _, stop) =>
            consumer.CommitAsync(cancellation: stop)
        );
        await WriteAtAsync(500, DateTimeOffset.UtcNow.AddYears(-3));
        await kafka.WaitUntilIdleAsync(Group);
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
    }

    [Fact]
    public async Task An_idle_cluster_has_no_finding_after_an_hour()
    {
        await kafka.CreateTopicAsync(Topic, 3);
        await kafka.CreateTopicAsync("prices", 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await kafka.ProduceAsync("prices", "tea", "3");
        await kafka.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
    }

    [Fact]
    public async Task An_offset_beyond_the_end_is_a_finding_and_no_lag_of_zero()
    {
        await FillAsync(committed: 5000);
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.OffsetBeyondEnd, ["Group billing", "5000 in orders-0", "ends at 30"]);
        Assert.Equal(["moldau group reset billing --topic orders:0 --to beginning"], CommandsOf(finding));

        (JsonElement partition, string warnings) = await DescribeAsync();
        Assert.Equal(JsonValueKind.Null, partition.GetProperty("lag").ValueKind);
        Assert.Contains("beyond its end 30", warnings, StringComparison.Ordinal);
        Assert.Equal(0, await kafka.LagAsync(Group));

        (await cli.RunAsync([.. finding.Remedies[0].Command!.Arguments, "--bootstrap", Bootstrap])).Succeeded();
        await kafka.ProduceAsync(new ProducerRecord(Topic, Bytes("new")));
        Assert.Equal(31, await kafka.LagAsync(Group));
        Finished read = await cli.RunAsync("consume", Topic, "--group", Group, "--exit-at-end", "--bootstrap", Bootstrap);
        Assert.Equal("new", read.Succeeded().Lines[^1]);
    }

    [Fact]
    public async Task The_lag_after_a_trim_is_the_distance_to_the_end_while_records_are_left()
    {
        await FillAsync(committed: 5);
        await TrimAsync(25);
        (JsonElement partition, string warnings) = await DescribeAsync();
        Assert.Equal(25, partition.GetProperty("lag").GetInt64());
        Assert.Contains("20 records of orders-0 had been deleted", warnings, StringComparison.Ordinal);

        await TrimAsync(30);
        Assert.Equal(0, (await DescribeAsync()).Partition.GetProperty("lag").GetInt64());
    }

    [Fact]
    public async Task An_automatic_reset_is_named_with_the_group_and_the_number_of_records()
    {
        await FillAsync(committed: 5);
        await TrimAsync(25);
        ConsumerOptions options = InGroup(Group) with { OffsetReset = OffsetReset.None };
        await using Application reader = Reading(Bootstrap, "shop", Topic, options, static (_, _, _) => Task.CompletedTask);
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.OffsetsSkipped,
            ["Group billing", Who, "skipped 25 records of orders-0", "20 of them had been deleted"]
        );
        Assert.Equal((Severity.Warning, Subject.Group(Group)), (finding.Severity, finding.Subject));
    }

    [Fact]
    public async Task A_reset_by_an_operator_is_a_notice_with_the_group_and_the_number_of_records()
    {
        await FillAsync(committed: 5);
        (await cli.RunAsync("group", "reset", Group, "--to", "end", "--bootstrap", Bootstrap)).Succeeded();
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.OffsetsSkipped,
            ["Group billing skips 25 records of orders", "moldau-cli"]
        );
        Assert.Equal(Severity.Notice, finding.Severity);
    }

    [Fact]
    public async Task Topics_whose_cleanup_deletes_what_must_stay_are_named_with_the_setting()
    {
        await kafka.CreateTopicAsync("_schemas", 1, new Dictionary<string, string> { ["cleanup.policy"] = "delete" });
        await kafka.CreateTopicAsync("connect-offsets");
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { ["retention.ms"] = "604800" });
        await kafka.CreateTopicAsync(
            "prices",
            1,
            new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["retention.ms"] = "3600000" }
        );

        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.CleanupPolicy,
            ["Topic _schemas has cleanup.policy=delete", "schemas of the registry"]
        );
        Assert.Equal(Severity.Critical, finding.Severity);
        Assert.Equal(["moldau topic alter _schemas --config cleanup.policy=compact"], CommandsOf(finding));
        await ExpectAsync(Bootstrap, RuleNames.CleanupPolicy, ["connect-offsets", "Kafka Connect"]);
        await ExpectAsync(Bootstrap, RuleNames.RetentionShort, ["retention.ms=604800", "the unit is milliseconds"]);
        await ExpectAsync(Bootstrap, RuleNames.SettingIneffective, ["Topic prices has retention.ms=3600000, without effect"]);
    }

    [Fact]
    public async Task A_change_of_the_cleanup_policy_of_a_topic_with_records_is_named_with_its_client()
    {
        await FillAsync(committed: 30);
        await shop.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Topic),
            [new ConfigChange("cleanup.policy", ConfigOperation.Set, "compact")]
        );
        await ExpectAsync(Bootstrap, RuleNames.CleanupPolicy, ["Topic orders was given cleanup.policy=compact", Who]);
    }

    [Theory]
    [InlineData("local.retention.ms=60000", "without effect: it is not tiered")]
    [InlineData("file.delete.delay.ms=86400000", "its deleted segments take space")]
    [InlineData("cleanup.policy=compact,delete min.compaction.lag.ms=31536000000", "no record is compacted before")]
    public async Task Settings_that_free_no_space_are_named(string settings, string words)
    {
        await kafka.CreateTopicAsync(
            Topic,
            1,
            settings.Split(' ').ToDictionary(static each => each.Split('=')[0], static each => each.Split('=')[1])
        );
        await WriteAsync(shop, 100, static _ => new ProducerRecord(Topic, Bytes("key"), Noise(10)));
        await TrimAsync(1);
        await ExpectAsync(Bootstrap, RuleNames.SettingIneffective, [settings.Split(' ')[^1], words]);
    }

    [Fact]
    public async Task A_group_that_was_deleted_is_a_finding_only_when_it_reads_again()
    {
        await FillAsync(committed: 5);
        (await cli.RunAsync("group", "delete", Group, "--bootstrap", Bootstrap)).Succeeded();
        Assert.Empty((await ExamineAsync(Bootstrap)).Findings);
        await using Application reader = Reading(Bootstrap, "shop", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        await ExpectAsync(Bootstrap, RuleNames.OffsetsSkipped, ["Group billing was deleted by client moldau-cli", "auto.offset.reset"]);
    }

    [Fact]
    public async Task Keys_that_one_producer_spreads_over_a_compacted_topic_are_a_warning()
    {
        await kafka.CreateTopicAsync(Topic, 2, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await WriteAsync(shop, 10, static i => new ProducerRecord(Topic, Bytes("user"), Noise(10)) { Partition = i % 2 });
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.KeysSplit, ["compaction keeps outdated values", "shop"]);
        Assert.Equal(Severity.Warning, finding.Severity);
    }

    [Fact]
    public async Task A_topic_that_was_created_by_a_typo_is_named_with_the_one_that_was_meant()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(shop, 1, static _ => new ProducerRecord("ordres", Noise(10)));
        await ExpectAsync(Bootstrap, RuleNames.TopicAutoCreated, ["ordres", "orders", Who]);
    }

    [Fact]
    public async Task Keys_that_two_producers_send_to_different_partitions_are_named()
    {
        await kafka.CreateTopicAsync(Topic, 2);
        await WriteAsync(shop, 10, static i => new ProducerRecord(Topic, Bytes($"user-{i}"), Noise(10)) { Partition = 0 });
        await WriteAsync(kafka.Client, 10, static i => new ProducerRecord(Topic, Bytes($"user-{i}"), Noise(10)) { Partition = 1 });
        await ExpectAsync(Bootstrap, RuleNames.KeysSplit, ["10 of 10 sampled keys", "shop"]);
    }

    [Fact]
    public async Task A_producer_without_acks_is_named()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(
            shop,
            1,
            static _ => new ProducerRecord(Topic, Noise(10)),
            new ProducerOptions { Acks = Acks.None, Idempotence = false }
        );
        await ExpectAsync(Bootstrap, RuleNames.ProducerAcks, [Who, "to orders with acks=0"]);
    }

    [Fact]
    public async Task Records_that_a_share_group_gives_up_are_named()
    {
        await kafka.CreateTopicAsync(Topic);
        await kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, Group),
            [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
        );
        await kafka.ProduceAsync(Topic, null, "poison");
        await using var consumer = new ShareConsumer(
            shop,
            new ShareConsumerOptions { GroupId = Group, AcknowledgementMode = AcknowledgementMode.Explicit }
        );
        consumer.Subscribe([Topic]);
        int deliveries = 0;
        await UntilAsync(async () =>
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Cancellation))
            {
                consumer.Acknowledge(record, Acknowledgement.Release);
                deliveries++;
            }

            await consumer.CommitAsync(Cancellation);
            return deliveries == 5;
        });
        (Finding finding, _) = await ExpectAsync(
            Bootstrap,
            RuleNames.RecordsDropped,
            ["Share group billing", "offset 0 of orders-0", "5 deliveries", "no dead letter queue"]
        );

        (await cli.RunAsync([.. finding.Remedies[1].Command!.Arguments, "--bootstrap", Bootstrap])).Succeeded();
        await kafka.ProduceAsync(Topic, null, "more poison");
        await foreach (SharedRecord record in consumer.ReadAsync(Cancellation).Take(1))
            consumer.Reject(record, "poison");
        await consumer.CommitAsync(Cancellation);
        Assert.Equal("more poison", (await kafka.NextAsync("dlq.billing")).Value);
    }

    [Fact]
    public async Task A_queue_names_its_deleted_jobs_and_the_dead_letter_topic_that_it_waits_for()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(shop, 30, static _ => new ProducerRecord(Topic, Noise(10)));
        await kafka.Client.Admin.ShareGroups.AlterOffsetsAsync(Group, [new ShareGroupOffset(Orders, 5)], Cancellation);
        await TrimAsync(28);
        var set = await cli.RunAsync(
            "config",
            "set",
            "group",
            "errors.deadletterqueue.topic.name=dlq.t",
            "--name",
            Group,
            "--bootstrap",
            Bootstrap
        );
        Assert.Contains("topic dlq.t does not exist", set.Succeeded().Errors, StringComparison.Ordinal);
        await using var consumer = new ShareConsumer(
            shop,
            new ShareConsumerOptions { GroupId = Group, AcknowledgementMode = AcknowledgementMode.Explicit }
        );
        consumer.Subscribe([Topic]);
        int rejected = 0;
        await UntilAsync(async () =>
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Cancellation))
            {
                consumer.Acknowledge(record, Acknowledgement.Reject);
                rejected++;
            }

            await consumer.CommitAsync(Cancellation);
            return rejected == 2;
        });
        await ExpectAsync(Bootstrap, RuleNames.RecordsDropped, ["Share group billing has lost at least 23 records", "retention"]);
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.DeadLettersBlocked, ["dlq.t does not exist", "keeps 2 records"]);

        (await cli.RunAsync([.. finding.Remedies[1].Command!.Arguments, "--bootstrap", Bootstrap])).Succeeded();
        await ExpectAsync(Bootstrap, RuleNames.RecordsDropped, ["has given up at least 2 records", "was unset"]);

        await kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, Group),
            [new ConfigChange("errors.deadletterqueue.topic.name", ConfigOperation.Set, "dlq.t")]
        );
        (await cli.RunAsync([.. finding.Remedies[0].Command!.Arguments, "--bootstrap", Bootstrap])).Succeeded();
        Assert.DoesNotContain((await ExamineAsync(Bootstrap)).Findings, static each => each.Rule == RuleNames.DeadLettersBlocked);
    }

    [Fact]
    public async Task A_topic_of_another_registry_with_one_id_for_two_schemas_is_a_finding()
    {
        await kafka.CreateTopicAsync("_schemas", 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        foreach ((string subject, string type) in new[] { ("a-value", "int"), ("b-value", "long") })
            await kafka.ProduceAsync(
                "_schemas",
                $$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1,"magic":1}""",
                $$"""{"id":7,"schema":"\"{{type}}\""}"""
            );
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.SchemaIdShared, ["id 7", "of a-value", "version 1 of b-value"]);
        Assert.Equal(Severity.Warning, finding.Severity);
        var shown = await cli.RunAsync([.. finding.Remedies[0].Command!.Arguments, "--max", "2", "--bootstrap", Bootstrap]);
        Assert.Contains("long", shown.Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_commits_the_offset_of_its_last_record_gets_a_hint()
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(shop, 3, static _ => Old(Topic));
        await kafka.Client.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(Orders, 2)]);
        await using Application reader = Reading(Bootstrap, "shop", Topic, InGroup(Group), static (_, _, _) => Task.CompletedTask);
        await ExpectAsync(Bootstrap, RuleNames.GroupStuck, ["stuck at offset 2", "instead of the next one"]);
    }

    [Fact]
    public async Task A_client_that_waits_for_a_deleted_topic_is_named_with_the_client_that_has_deleted_it()
    {
        await kafka.CreateTopicAsync(Topic);
        await using KafkaClient cleaner = ClientOf(Bootstrap, "cleaner");
        await cleaner.Admin.Topics.DeleteAsync([Topic], Cancellation);
        int unknown = 0;
        await UntilAsync(async () =>
            (await shop.Admin.Topics.DescribeAsync([Topic], Cancellation))[0].Error != ErrorCode.None && ++unknown == 20
        );
        await ExpectAsync(Bootstrap, RuleNames.ClientErrors, [Who, "topic orders, which client cleaner", "has deleted"]);
    }

    [Fact]
    public async Task What_a_developer_does_on_purpose_is_no_warning()
    {
        await kafka.CreateTopicAsync("orders-changelog");
        await kafka.CreateTopicAsync("device.connect.status");
        await kafka.CreateTopicAsync("order_command_topic");
        await kafka.CreateTopicAsync(Topic, 1, new Dictionary<string, string> { ["retention.ms"] = "30000" });
        await WriteAsync(shop, 5, static _ => new ProducerRecord(Topic, Noise(10)));
        await TrimAsync(5);
        await WriteAsync(shop, 1, static _ => new ProducerRecord("order", Noise(10)));

        (_, Diagnosis diagnosis) = await ExpectAsync(Bootstrap, RuleNames.TopicAutoCreated, ["may have meant orders"]);
        Assert.Equal(
            ["device.connect.status", "order", Topic, "orders-changelog"],
            diagnosis.Findings.Select(static each => each.Subject.Name).Order(StringComparer.Ordinal)
        );
        Assert.All(diagnosis.Findings, static each => Assert.Equal(Severity.Notice, each.Severity));
    }

    [Fact]
    public async Task The_changelog_of_a_group_that_retention_deletes_is_a_warning()
    {
        await FillAsync(committed: 30);
        await kafka.CreateTopicAsync($"{Group}-totals-changelog");
        (Finding finding, _) = await ExpectAsync(Bootstrap, RuleNames.CleanupPolicy, ["the state of a stream processor"]);
        Assert.Equal(Severity.Warning, finding.Severity);
    }

    private Task WriteAtAsync(int count, DateTimeOffset time) =>
        WriteAsync(shop, count, _ => new ProducerRecord(Topic, Noise(10)) { Timestamp = time });

    private async Task FillAsync(long committed)
    {
        await kafka.CreateTopicAsync(Topic);
        await WriteAsync(kafka.Client, 30, static _ => new ProducerRecord(Topic, Noise(10)));
        await kafka.Client.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(Orders, committed)]);
    }

    private async Task TrimAsync(long before) =>
        await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = before });

    private async Task<(JsonElement Partition, string Warnings)> DescribeAsync()
    {
        Finished run = (await cli.RunAsync("group", "describe", Group, "--json", "--bootstrap", Bootstrap)).Succeeded();
        return (JsonElement.Parse(run.Output).GetProperty("partitions")[0], run.Errors);
    }
}
