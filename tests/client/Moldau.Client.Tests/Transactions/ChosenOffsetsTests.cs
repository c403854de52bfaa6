using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using static Moldau.Client.Tests.Transactions.TransactionPlay;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests transactions with offsets that the caller has chosen, and stable offsets, in virtual time.</summary>
public sealed class ChosenOffsetsTests
{
    private const string Group = "sorter";

    private static readonly TopicPartition First = new(Topic, 0);
    private static readonly ConsumerOptions Options = new()
    {
        GroupId = Group,
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
    };

    public static TheoryData<bool> Protocols => TransactionPlay.Protocols;

    [Theory, MemberData(nameof(Protocols))]
    public void A_member_that_the_group_has_removed_cannot_add_offsets(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            await cluster.ProduceAsync(client, Topic, 2, 10);
            await using Consumer consumer = await JoinAsync(client);
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await client.Admin.Groups.RemoveMembersAsync(Group);
            TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() =>
                transaction.AddOffsetsAsync(consumer, [new CommittedOffset(First, 2)])
            );
            Assert.True(failed.IsRetriable);
            await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync());
            Assert.Equal(-1, (await client.Admin.Groups.StableOffsetsAsync(Group, [First])).Single().Offset);
        });

    [Fact]
    public void Offsets_of_a_partition_that_is_not_assigned_fail_the_transaction() => Run(ownEpochs: true, async (cluster, client) =>
        {
            await cluster.ProduceAsync(client, Topic, 2, 10);
            await client.Admin.Topics.CreateAsync([new NewTopic("other", 1, 1)]);
            await using Consumer consumer = await JoinAsync(client);
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() =>
                transaction.AddOffsetsAsync(consumer, [new CommittedOffset(new TopicPartition("other", 0), 0)])
            );
            Assert.Equal(ErrorCode.IllegalGeneration, Assert.IsType<KafkaException>(failed.InnerException).Code);
            await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync());
        });

    [Fact]
    public void A_transaction_with_a_consumer_refuses_chosen_offsets() => Run(ownEpochs: true, async (_, client) =>
        {
            await using var consumer = new Consumer(client, Options);
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
            await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.AddOffsetsAsync(consumer, [new(First, 0)]));
        });

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public void Stable_offsets_wait_for_the_outcome_of_a_transaction_with_chosen_offsets(bool ownEpochs, bool commits) =>
        Run(ownEpochs, async (cluster, client) =>
        {
            await cluster.ProduceAsync(client, Topic, 2, 10);
            await using Consumer consumer = await JoinAsync(client);
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await transaction.AddOffsetsAsync(consumer, [new CommittedOffset(First, 2, Metadata: "noted")]);
            Task<IReadOnlyList<CommittedOffset>> stable = client.Admin.Groups.StableOffsetsAsync(Group, [First]);
            await cluster.Delay(TimeSpan.FromSeconds(10));
            Assert.False(stable.IsCompleted);
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
            CommittedOffset found = (await stable).Single();
            Assert.Equal(commits ? (2, "noted") : (-1, ""), (found.Offset, found.Metadata));
            Assert.True(consumer.Position(First) > 2);
        });

    private static async Task<Consumer> JoinAsync(KafkaClient client)
    {
        var consumer = new Consumer(client, Options);
        consumer.Subscribe([Topic]);
        while (!consumer.Assignment.Contains(First) || consumer.Position(First) is not > 2)
            await consumer.PollAsync(TimeSpan.FromSeconds(1));
        return consumer;
    }
}
