using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Tests that a group with the default of <c>auto.offset.reset</c> gets every record from its start, in both group protocols.</summary>
public abstract class StartTests(GroupProtocol protocol)
{
    private const string Topic = "orders",
        Group = "billing";
    private static readonly TopicPartition First = new(Topic, 0);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private ConsumerOptions Options => new() { GroupId = Group, GroupProtocol = protocol };

    [Theory, InlineData(true, 30), InlineData(false, 0)]
    public void The_start_is_committed_before_the_first_record_is_returned(bool commitStart, int afterRestart) =>
        Run(
            async (cluster, client) =>
            {
                await using (Consumer failing = await JoinAsync(client, Options with { AutoCommit = false, CommitStart = commitStart }))
                {
                    await cluster.ProduceAsync(client, Topic, 1, 30);
                    Assert.Equal(5, (await failing.PollAsync(10 * Second))[0].Offset);
                }

                await using Consumer next = await JoinAsync(client, Options, waits: false);
                Assert.Equal(afterRestart, (await ReadAsync(next, 10)).Count);
            }
        );

    [Fact]
    public void A_reader_that_never_commits_starts_at_the_end_whenever_it_gets_a_partition() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer tail = await JoinAsync(client, Options with { AutoCommit = false });
                await client.Admin.Topics.AddPartitionsAsync(Topic, 2);
                await tail.UnsubscribeAsync();
                await cluster.ProduceAsync(client, Topic, 2, 10);
                tail.Subscribe([Topic]);
                Assert.Empty(await ReadAsync(tail, 10));
                Assert.Equal(2, tail.Assignment.Count);
                Assert.Empty(await client.Admin.Groups.OffsetsAsync(Group));
            }
        );

    [Theory, InlineData(null, 1), InlineData(false, 0), InlineData(true, 0)]
    public void A_consumer_without_automatic_commits_warns_unless_it_has_chosen_whether_to_commit_its_start(bool? stated, int warnings) =>
        Run(
            async (cluster, _) =>
            {
                using var log = new LogCollector();
                await using KafkaClient logging = cluster.Client(log);
                await using Consumer consumer = await JoinAsync(logging, Options with { AutoCommit = false, StatedCommitStart = stated });
                Assert.Equal(warnings, log.Lines.Count(static line => line.Contains("CommitStart", StringComparison.Ordinal)));
            }
        );

    [Fact]
    public void A_consumer_that_commits_by_itself_reads_added_partitions_from_their_start() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = await JoinAsync(client, Options with { AutoCommit = false });
                await consumer.CommitAsync();
                await using KafkaClient other = cluster.Client();
                await other.Admin.Topics.AddPartitionsAsync(Topic, 4);
                await cluster.ProduceAsync(other, Topic, 4, 10);
                Assert.Equal(40, (await ReadAsync(consumer, 320)).DistinctBy(static record => (record.Partition, record.Offset)).Count());
                Assert.Empty(Assert.Single(await client.Admin.Groups.OffsetsAsync(Group)).Metadata!);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_shutdown_within_the_records_of_a_poll_commits_none_of_them(bool triesToCommit) =>
        Run(
            async (cluster, client) =>
            {
                await using (Consumer consumer = await JoinAsync(client, Options))
                {
                    await cluster.ProduceAsync(client, Topic, 1, 400);
                    Assert.NotEmpty(await consumer.PollAsync(10 * Second));
                    if (triesToCommit)
                        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consumer.CommitAsync(new CancellationToken(true)));
                }

                Assert.Equal(5, Assert.Single(await client.Admin.Groups.OffsetsAsync(Group)).Offset);
            }
        );

    [Theory, InlineData(false, null, ""), InlineData(true, null, "moldau.partitions=1"), InlineData(true, "mine", "mine")]
    public void Only_a_consumer_that_records_its_start_adds_metadata_and_replaces_none(bool commitStart, string? given, string expected) =>
        Run(
            async (_, client) =>
            {
                await using Consumer consumer = await JoinAsync(client, Options with { AutoCommit = false, CommitStart = commitStart });
                await consumer.CommitAsync([new CommittedOffset(First, 5, Metadata: given)]);
                Assert.Equal(expected, Assert.Single(await client.Admin.Groups.OffsetsAsync(Group)).Metadata);
            }
        );

    [Fact]
    public void No_record_is_returned_while_the_start_cannot_be_committed() =>
        Run(
            async (cluster, client) =>
            {
                cluster.Relay.Answer = static api =>
                    api == ApiKey.OffsetCommit ? Refusals.Commit(ErrorCode.CoordinatorLoadInProgress) : null;
                await using Consumer consumer = await JoinAsync(client, Options);
                await cluster.ProduceAsync(client, Topic, 1, 3);
                Assert.Empty(await ReadAsync(consumer, 40));
                Assert.Contains("no commit", consumer.Stall, StringComparison.Ordinal);
                cluster.Relay.Answer = static _ => null;
                Assert.Equal(3, (await ReadAsync(consumer, 10)).Count);
                Assert.Null(consumer.Stall);
            }
        );

    [Fact]
    public void Records_that_wait_behind_an_open_transaction_are_a_stall() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = await JoinAsync(client, Options with { IsolationLevel = IsolationLevel.ReadCommitted });
                await using var producer = new Producer(client, new() { TransactionalId = "slow" });
                await using Transaction open = await producer.BeginTransactionAsync();
                await open.ProduceAsync(new ProducerRecord(Topic, "order"u8.ToArray()));
                await cluster.ProduceAsync(client, Topic, 1, 3);
                Assert.Empty(await ReadAsync(consumer, 20));
                Assert.Null(consumer.Stall);

                Assert.Empty(await ReadAsync(consumer, 15));
                Assert.Contains("from offset 5 on have waited for an open transaction", consumer.Stall, StringComparison.Ordinal);
                await open.AbortAsync();
                Assert.Equal(3, (await ReadAsync(consumer, 5)).Count);
                Assert.Null(consumer.Stall);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void Added_partitions_are_read_from_their_start_also_by_a_later_member(bool restarts) =>
        Run(
            async (cluster, client) =>
            {
                Consumer consumer = await JoinAsync(client, Options);
                await using KafkaClient other = cluster.Client();
                await other.Admin.Topics.AddPartitionsAsync(Topic, 4);
                if (restarts)
                    await consumer.DisposeAsync();
                await cluster.ProduceAsync(other, Topic, 4, 10);
                await using Consumer reading = restarts ? await JoinAsync(other, Options, waits: false) : consumer;
                Assert.Equal(40, (await ReadAsync(reading, restarts ? 10 : 320)).Count);
            }
        );

    [Fact]
    public void A_member_that_joins_a_new_group_does_not_take_its_partitions_for_added_ones() =>
        Run(
            async (cluster, client) =>
            {
                await cluster.FillAsync(client, "refunds", partitions: 2, records: 5);
                await client.Admin.Groups.AlterOffsetsAsync(Group, [new(new("refunds", 0), 5, Metadata: "moldau.partitions=2")]);
                await using var consumer = new Consumer(client, Options);
                consumer.Subscribe(["refunds"]);
                Assert.Empty(await ReadAsync(consumer, 10));
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_topic_that_is_created_later_is_read_from_its_start(bool isPattern) =>
        Run(
            async (cluster, client) =>
            {
                await using var consumer = new Consumer(client, Options with { AllowTopicCreation = false });
                if (isPattern)
                    consumer.SubscribePattern("orders.*");
                else
                    consumer.Subscribe([Topic, "orders.eu"]);
                Assert.Empty(await ReadAsync(consumer, 10));
                await using KafkaClient other = cluster.Client();
                await cluster.FillAsync(other, "orders.eu", partitions: 2, records: 3);
                Assert.Equal(6, (await ReadAsync(consumer, isPattern ? 320 : 30)).Count);
            }
        );

    [Fact]
    public void Records_after_those_that_retention_has_removed_are_read_and_the_loss_is_reported() =>
        Run(
            async (cluster, client) =>
            {
                await (await JoinAsync(client, Options)).DisposeAsync();
                await cluster.ProduceAsync(client, Topic, 1, 90);
                await client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 15 });
                using var log = new LogCollector();
                await using KafkaClient logging = cluster.Client(log);
                List<LostRecords> lost = [];
                await using Consumer consumer = await JoinAsync(logging, Options with { OnRecordsLost = Refuse }, waits: false);

                await Assert.ThrowsAsync<InvalidOperationException>(() => ReadAsync(consumer, 10));
                Assert.Equal(5, consumer.Position(First));
                Assert.Equal(80, (await ReadAsync(consumer, 10)).Count);
                Assert.Equal([new(First, 5, 15), new(First, 5, 15)], lost);
                Assert.Contains("from offset 5 to before 15 are lost", Assert.Single(log.Lines), StringComparison.Ordinal);

                void Refuse(LostRecords records)
                {
                    lost.Add(records);
                    if (lost.Count == 1)
                        throw new InvalidOperationException("not without an operator");
                }
            }
        );

    [Fact]
    public void A_commit_without_a_leader_epoch_keeps_that_of_the_position() =>
        Run(
            async (_, client) =>
            {
                await client.Admin.Groups.AlterOffsetsAsync(Group, [new(First, 5, LeaderEpoch: 0)]);
                await using Consumer consumer = await JoinAsync(client, Options with { AutoCommit = false });
                await consumer.CommitAsync([new CommittedOffset(First, 5)]);
                Assert.Equal(0, Assert.Single(await client.Admin.Groups.OffsetsAsync(Group)).LeaderEpoch);
            }
        );

    [Fact]
    public void A_poll_returns_no_more_decompressed_bytes_than_a_fetch_may_have() =>
        Run(
            async (_, client) =>
            {
                await using Consumer consumer = await JoinAsync(client, Options with { FetchBytesMax = 2_000_000 });
                await using (var producer = new Producer(client, new() { Compression = Moldau.Protocol.Compression.CompressionType.Zstd }))
                {
                    for (int i = 0; i < 20; i++)
                        await producer.ProduceAsync(new ProducerRecord(Topic, new byte[500_000]));
                }

                consumer.Seek(First, 5);
                Assert.Equal(4, (await consumer.PollAsync(10 * Second)).Count);
            }
        );

    private static void Run(Func<SimulatedCluster, KafkaClient, Task> scenario) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 1, records: 5);
            await scenario(cluster, client);
        });

    private static async Task<Consumer> JoinAsync(KafkaClient client, ConsumerOptions options, bool waits = true)
    {
        var consumer = new Consumer(client, options);
        consumer.Subscribe([Topic]);
        if (waits)
            Assert.Empty(await ReadAsync(consumer, 10));
        return consumer;
    }

    // Returns what some polls of a second each return.
    private static async Task<List<ConsumedRecord>> ReadAsync(Consumer consumer, int polls)
    {
        List<ConsumedRecord> read = [];
        for (int i = 0; i < polls; i++)
            read.AddRange(await consumer.PollAsync(Second));
        return read;
    }
}

public sealed class StartInClassicGroupsTests() : StartTests(GroupProtocol.Classic);

public sealed class StartInConsumerGroupsTests() : StartTests(GroupProtocol.Consumer);
