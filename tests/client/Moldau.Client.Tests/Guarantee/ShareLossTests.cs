using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Tests what leaders do when the log of a share group changes, which its members cannot see.</summary>
public sealed class ShareLossTests
{
    private const string Topic = "orders",
        Group = "billing";
    private static readonly TopicPartition First = new(Topic, 0);

    private readonly List<string> warnings = [];

    [Fact]
    public Task Records_that_retention_has_removed_are_reported() =>
        RunAsync(async kafka =>
        {
            await WriteAsync(kafka, 10);
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 9 });
            Assert.Equal(Offsets(9, 15), await ReadAsync(kafka));
            Assert.Contains("has lost 4 records of orders-0, from offset 5 to 8", Assert.Single(warnings), StringComparison.Ordinal);
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task Records_at_the_offsets_of_truncated_ones_are_delivered(bool isOutOfOrder) =>
        RunAsync(async kafka =>
        {
            await ElectUncleanlyAsync(kafka, () => ReadAsync(kafka, released: isOutOfOrder ? 5 : -1));
            // The state is loaded and dropped before there are new records.
            Assert.Empty(await ReadAsync(kafka));
            await WriteAsync(kafka, 20);
            Assert.Equal(Offsets(5, 25), await ReadAsync(kafka));
            Assert.Contains("was truncated to offset 5", Assert.Single(warnings), StringComparison.Ordinal);
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task New_records_are_delivered_if_the_log_has_grown_again_before_a_member_fetches(bool isReset) =>
        RunAsync(async kafka =>
        {
            await ElectUncleanlyAsync(kafka, () => isReset ? ResetAsync(kafka, 15) : ReadAsync(kafka));
            await WriteAsync(kafka, 20);
            Assert.Equal(Offsets(5, 25), await ReadAsync(kafka));
        });

    [Theory, InlineData(10), InlineData(20)]
    public Task The_records_of_a_leader_that_a_second_unclean_election_brings_back_are_delivered(int processed) =>
        RunAsync(async kafka =>
        {
            await ElectUncleanlyTwiceAsync(kafka, processed, () => Task.CompletedTask);
            Assert.Equal(Offsets(5, 25), await ReadAsync(kafka));
            Assert.Contains("was truncated to offset 5", Assert.Single(warnings), StringComparison.Ordinal);
        });

    [Fact]
    public Task Logs_that_diverge_before_the_last_two_epochs_of_the_group_are_reported() =>
        RunAsync(async kafka =>
        {
            await ElectUncleanlyTwiceAsync(kafka, 10, async () =>
            {
                await kafka.StopNodeAsync(2);
                await kafka.StartNodeAsync(2);
                await WriteAsync(kafka, 1);
                Assert.Equal([15], await ReadAsync(kafka));
            });
            Assert.Equal(Offsets(15, 25), await ReadAsync(kafka));
            Assert.Contains(warnings, static each =>
                each.Contains("may have replaced the records from offset 0", StringComparison.Ordinal)
            );
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task An_epoch_without_records_is_no_truncation(bool isEmpty) =>
        RunAsync(async kafka =>
        {
            if (isEmpty)
                await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 5 });
            foreach (int node in (int[])[1, 2, 1])
            {
                await kafka.StopNodeAsync(node);
                await kafka.StartNodeAsync(node);
                await UntilAsync(kafka, static partition => partition.Isr.Count == 2);
                Assert.Empty(await ReadAsync(kafka));
            }

            Assert.Empty(warnings);
        });

    [Fact]
    public Task New_records_that_are_deleted_with_the_place_of_the_truncation_are_reported() =>
        RunAsync(async kafka =>
        {
            await ElectUncleanlyAsync(kafka, () => ReadAsync(kafka));
            await WriteAsync(kafka, 20);
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 10 });
            Assert.Equal(Offsets(10, 25), await ReadAsync(kafka));
            Assert.Contains("may have lost records of orders-0 before offset 10", warnings[^1], StringComparison.Ordinal);
        });

    [Fact]
    public Task New_records_do_not_inherit_the_deliveries_of_truncated_ones() =>
        RunAsync(async kafka =>
        {
            await kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, Group),
                [new("errors.deadletterqueue.topic.name", ConfigOperation.Set, "dlq.absent")]
            );
            await ElectUncleanlyAsync(kafka, () => ReadAsync(kafka, acknowledgement: Acknowledgement.Reject));
            await WriteAsync(kafka, 20);
            Assert.Equal(Offsets(5, 25), await ReadAsync(kafka));
        });

    [Fact]
    public Task A_reset_beyond_the_end_of_the_first_epoch_is_no_truncation() =>
        RunAsync(async kafka =>
        {
            await kafka.StopNodeAsync(1);
            await kafka.StartNodeAsync(1);
            await WriteAsync(kafka, 20);
            await ResetAsync(kafka, 15);
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(30));
            await kafka.StopNodeAsync(2);
            await kafka.StartNodeAsync(2);
            Assert.Equal(Offsets(15, 25), await ReadAsync(kafka));
            Assert.Empty(warnings);
        });

    private static async Task ResetAsync(SimulatedKafka kafka, long offset) =>
        Assert.Equal(
            ErrorCode.None,
            Assert.Single(await kafka.Client.Admin.ShareGroups.AlterOffsetsAsync(Group, [new ShareGroupOffset(First, offset)])).Error
        );

    // The group has processed five records, which both replicas have.
    private Task RunAsync(Func<SimulatedKafka, Task> scenario) =>
        SimulatedKafka.RunAsync(
            1,
            async kafka =>
            {
                Dictionary<string, string> unclean = new() { ["unclean.leader.election.enable"] = "true", ["min.insync.replicas"] = "1" };
                await kafka.Client.Admin.Topics.CreateAsync([
                    new NewTopic(Topic)
                    {
                        Assignment =
                        [
                            [1, 2],
                        ],
                        Configs = unclean,
                    },
                ]);
                await kafka.Client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Group, Group),
                    [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
                );
                await WriteAsync(kafka, 5);
                Assert.Equal(Offsets(0, 5), await ReadAsync(kafka));
                await scenario(kafka);
            },
            new SimulatedKafkaOptions { Trace = Note, LosesConnections = false }
        );

    private void Note(string line)
    {
        if (line.Contains("says Warning: Share group", StringComparison.Ordinal) && !line.Contains("coordinator", StringComparison.Ordinal))
            warnings.Add(line);
    }

    // The group processes ten records that the next leader does not have.
    private static async Task ElectUncleanlyAsync(SimulatedKafka kafka, Func<Task> process)
    {
        kafka.Kill(2);
        await UntilAsync(kafka, static partition => partition.Isr is [1]);
        await WriteAsync(kafka, 10);
        await process();
        await ReplaceLeaderAsync(kafka, 1, 2);
        await kafka.StartNodeAsync(1);
    }

    // Broker 1 returns with 20 records that nobody has read, after the group has processed others of broker 2 at their offsets.
    private static async Task ElectUncleanlyTwiceAsync(SimulatedKafka kafka, int processed, Func<Task> meanwhile)
    {
        kafka.Kill(2);
        await UntilAsync(kafka, static partition => partition.Isr is [1]);
        await WriteAsync(kafka, 20);
        await ReplaceLeaderAsync(kafka, 1, 2);
        await WriteAsync(kafka, processed);
        Assert.Equal(Offsets(5, 5 + processed), await ReadAsync(kafka));
        await meanwhile();
        await ReplaceLeaderAsync(kafka, 2, 1);
    }

    private static async Task ReplaceLeaderAsync(SimulatedKafka kafka, int leader, int next)
    {
        kafka.Kill(leader);
        await kafka.StartNodeAsync(next);
        await UntilAsync(kafka, partition => partition.LeaderId == next);
    }

    private static async Task UntilAsync(SimulatedKafka kafka, Func<PartitionMetadata, bool> condition)
    {
        while (!condition((await kafka.Client.Admin.Topics.DescribeAsync([Topic]))[0].Partitions[0]))
            await kafka.AdvanceAsync(TimeSpan.FromSeconds(2));
    }

    private static async Task WriteAsync(SimulatedKafka kafka, int count)
    {
        // A new one, because an unclean election also loses the sequences of producers.
        await using var producer = new Producer(kafka.Client);
        for (int i = 0; i < count; i++)
            await producer.ProduceAsync(new ProducerRecord(Topic, "order"u8.ToArray()));
    }

    // Acknowledges what a new member gets within 20 polls, except for one record.
    private static async Task<List<long>> ReadAsync(
        SimulatedKafka kafka,
        long released = -1,
        Acknowledgement acknowledgement = Acknowledgement.Accept
    )
    {
        List<long> offsets = [];
        await using var consumer = new ShareConsumer(
            kafka.Client,
            new() { GroupId = Group, AcknowledgementMode = AcknowledgementMode.Explicit }
        );
        consumer.Subscribe([Topic]);
        for (int i = 0; i < 20; i++)
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
            {
                offsets.Add(record.Offset);
                if (record.Offset != released)
                    consumer.Acknowledge(record, acknowledgement);
            }
        }

        return offsets;
    }

    private static IEnumerable<long> Offsets(int from, int before) =>
        Enumerable.Range(from, before - from).Select(static offset => (long)offset);
}
