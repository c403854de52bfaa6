using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>
/// Tests that each way of committing includes the positions of partitions without records. Otherwise a consumer that starts at the end of
/// the log without a committed offset would skip what is written while it is away.
/// </summary>
public abstract class GroupPositionsTests(GroupProtocol protocol)
{
    private const string Topic = "orders",
        Group = "workers";

    [Theory, InlineData("record"), InlineData("all"), InlineData("automatic"), InlineData("close"), InlineData("revocation")]
    public void A_partition_without_records_is_read_from_where_the_group_has_begun(string way) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await client.Admin.Topics.CreateAsync([new Admin.NewTopic(Topic, 2, 1)]);
            var first = new Consumer(client, Options(isAutomatic: way is "automatic" or "close"));
            first.Subscribe(
                [Topic],
                new RebalanceCounter { Revoking = (_, token) => way == "revocation" ? first.CommitAsync(token) : Task.CompletedTask }
            );
            while (first.Assignment.Count == 0 || first.Assignment.Any(partition => first.Position(partition) is null))
                await first.PollAsync(TimeSpan.FromMilliseconds(10));
            await WriteAsync(client, 0);
            ConsumedRecord read = (await first.PollAsync(TimeSpan.FromSeconds(5)))[0];
            if (way == "record")
                await first.CommitAsync(read);
            else if (way == "all")
                await first.CommitAsync();
            else if (way == "automatic")
                await first.PollAsync(TimeSpan.FromSeconds(10));
            else
                await first.PollAsync(TimeSpan.Zero);
            if (way == "automatic")
                Assert.Equal((1, 0), await CommittedAsync(client));
            await first.DisposeAsync();
            Assert.Equal((1, 0), await CommittedAsync(client));
            await WriteAsync(client, 1);
            await using var next = new Consumer(client, Options(isAutomatic: true));
            next.Subscribe([Topic]);
            Assert.Equal(new TopicPartition(Topic, 1), Assert.Single(await next.PollAsync(TimeSpan.FromSeconds(5))).Partition);
        });

    [Fact]
    public void A_record_that_cannot_be_read_is_not_skipped_by_the_next_consumer() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await client.Admin.Topics.CreateAsync([new Admin.NewTopic(Topic, 2, 1)]);
            var first = new Consumer<string, int>(client, Options(isAutomatic: false));
            first.Subscribe([Topic]);
            Consumer bytes = first.Untyped;
            while (bytes.Assignment.Count == 0 || bytes.Assignment.Any(partition => bytes.Position(partition) is null))
                await first.PollAsync(TimeSpan.FromMilliseconds(10));
            await WriteAsync(client, 1);
            await Assert.ThrowsAsync<SerializationException>(() => first.PollAsync(TimeSpan.FromSeconds(5)));
            bytes.Pause(new TopicPartition(Topic, 1));
            await WriteAsync(client, 0);
            await bytes.CommitAsync((await bytes.PollAsync(TimeSpan.FromSeconds(5)))[0]);
            await first.DisposeAsync();
            Assert.Equal((1, 0), await CommittedAsync(client));
        });

    [Fact]
    public void A_commit_of_a_record_does_not_replace_later_commits_of_other_partitions() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 2, records: 3);
            await using var consumer = new Consumer(client, Options(isAutomatic: false) with { OffsetReset = OffsetReset.Earliest });
            consumer.Subscribe([Topic]);
            List<ConsumedRecord> read = [];
            while (read.Count < 6)
                read.AddRange(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
            foreach (int partition in new[] { 1, 0 })
                await consumer.CommitAsync(read.Last(record => record.Partition.Partition == partition));
            Assert.Equal((3, 3), await CommittedAsync(client));
        });

    [Fact]
    public void A_commit_of_a_record_does_not_undo_that_of_a_revocation() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, partitions: 2, records: 3);
            ConsumerOptions options = Options(isAutomatic: true) with
            {
                OffsetReset = OffsetReset.Earliest,
                AutoCommitInterval = TimeSpan.FromHours(1),
            };
            var first = new Consumer(client, options);
            first.Subscribe([Topic]);
            List<ConsumedRecord> read = [];
            while (read.Count < 6)
                read.AddRange(await first.PollAsync(TimeSpan.FromSeconds(5)));
            var second = new Consumer(client, options);
            second.Subscribe([Topic]);
            Task joining = second.PollAsync(TimeSpan.FromSeconds(30));
            (long First, long Second) committed;
            // The partitions are still assigned when their commit ends. In a consumer group, only one of them is revoked.
            do
            {
                await first.PollAsync(TimeSpan.Zero);
                await cluster.Delay(TimeSpan.FromMilliseconds(100));
                committed = await CommittedAsync(client);
            } while (committed.First != 3 && committed.Second != 3);

            int other = committed.First == 3 ? 1 : 0;
            await first.CommitAsync(read.Last(record => record.Partition.Partition == other));
            committed = await CommittedAsync(client);
            await first.DisposeAsync();
            await joining;
            await second.DisposeAsync();
            Assert.Equal((3, 3), committed);
        });

    private ConsumerOptions Options(bool isAutomatic) =>
        new()
        {
            GroupId = Group,
            GroupProtocol = protocol,
            AutoCommit = isAutomatic,
        };

    private static async Task<(long, long)> CommittedAsync(KafkaClient client) =>
        (await SimulatedCluster.CommittedAsync(client, Group, Topic), await SimulatedCluster.CommittedAsync(client, Group, Topic, 1));

    private static async Task WriteAsync(KafkaClient client, int partition)
    {
        await using var producer = new Producing.Producer(client);
        await producer.ProduceAsync(new Producing.ProducerRecord(Topic, "x"u8.ToArray()) { Partition = partition });
    }
}

public sealed class PositionsInClassicGroupsTests() : GroupPositionsTests(GroupProtocol.Classic);

public sealed class PositionsInConsumerGroupsTests() : GroupPositionsTests(GroupProtocol.Consumer);
