using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using static Moldau.Client.Tests.Transactions.TransactionPlay;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests transactions that fail, and producers that lose their coordinator or their transactional id, in virtual time.</summary>
public sealed class TransactionFailureTests
{
    public static TheoryData<bool> Protocols => TransactionPlay.Protocols;

    [Theory, MemberData(nameof(Protocols))]
    public void A_refused_record_aborts_the_transaction(bool ownEpochs) => Run(ownEpochs, async (_, client) =>
        {
            await using Producer producer = Producer(client);
            await using (Transaction failing = await producer.BeginTransactionAsync())
            {
                await failing.ProduceAsync(Record("lost", partition: 1));
                await failing.EnqueueAsync(Refused());
                TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() => failing.CommitAsync());
                Assert.Equal(ErrorCode.InvalidTimestamp, Assert.IsType<KafkaException>(failed.InnerException).Code);
                Assert.False(failed.IsRetriable);
                await Assert.ThrowsAsync<InvalidOperationException>(async () => await failing.EnqueueAsync(Record("late")));
            }

            await CommitAsync(producer, "kept");
            Assert.Equal(["kept"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_new_producer_aborts_the_transaction_of_the_previous_one_and_fences_it(bool ownEpochs) =>
        Run(ownEpochs, async (_, client) =>
        {
            await using Producer old = Producer(client);
            await using Transaction open = await old.BeginTransactionAsync();
            await open.ProduceAsync(Record("lost"));
            await using Producer next = Producer(client);
            await CommitAsync(next, "kept");
            await Assert.ThrowsAsync<ProducerFencedException>(() => open.CommitAsync());
            await Assert.ThrowsAsync<ProducerFencedException>(() => old.BeginTransactionAsync());
            await CommitAsync(next, "too");
            Assert.Equal(["kept", "too"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_commit_without_a_response_can_be_repeated(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await transaction.EnqueueAsync(Record("once"));
            cluster.Relay.IsSilent = static api => api == ApiKey.EndTxn;
            KafkaException unknown = await Assert.ThrowsAnyAsync<KafkaException>(() => transaction.CommitAsync());
            Assert.True(unknown.IsRetriable);
            cluster.Relay.IsSilent = static _ => false;
            await transaction.CommitAsync();
            await CommitAsync(producer, "next");
            Assert.Equal(["once", "next"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_commit_without_a_response_is_settled_by_the_next_transaction(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using (Transaction transaction = await producer.BeginTransactionAsync())
            {
                await transaction.EnqueueAsync(Record("once"));
                cluster.Relay.IsSilent = static api => api == ApiKey.EndTxn;
                await Assert.ThrowsAnyAsync<KafkaException>(() => transaction.CommitAsync());
                cluster.Relay.IsSilent = static _ => false;
            }

            await CommitAsync(producer, "next");
            // The node has received the commit.
            Assert.Equal(["once", "next"], await ReadCommittedAsync(client));
        });

    [Fact]
    public void A_producer_continues_after_a_transaction_that_was_open_for_too_long() => Run(ownEpochs: true, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using (Transaction slow = await producer.BeginTransactionAsync())
            {
                await slow.ProduceAsync(Record("lost"));
                await cluster.Delay(TimeSpan.FromMinutes(2));
                TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() => slow.CommitAsync());
                Assert.True(failed.IsRetriable);
            }

            await CommitAsync(producer, "kept");
            Assert.Equal(["kept"], await ReadCommittedAsync(client));
        });

    /// <summary>While another producer takes over the transactional id, the first attempt to commit has a temporary error.</summary>
    [Theory, MemberData(nameof(Protocols))]
    public void A_commit_during_the_abort_by_another_producer_has_failed_for_certain(bool ownEpochs) =>
        Run(ownEpochs, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await transaction.ProduceAsync(Record("lost"));
            Queue<ErrorCode> errors = new([ErrorCode.ConcurrentTransactions, ErrorCode.InvalidTxnState]);
            cluster.Relay.Answer = api =>
                api == ApiKey.EndTxn && errors.TryDequeue(out ErrorCode error) ? new EndTxnResponse { ErrorCode = (short)error } : null;
            TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() => transaction.CommitAsync());
            Assert.True(failed.IsRetriable);
            await CommitAsync(producer, "kept");
            Assert.Equal(["kept"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void Temporary_errors_of_the_coordinator_are_retried(bool ownEpochs) => Run(ownEpochs, async (cluster, client) =>
        {
            Queue<ErrorCode> errors = new([
                ErrorCode.ConcurrentTransactions,
                ErrorCode.NotCoordinator,
                ErrorCode.CoordinatorLoadInProgress,
            ]);
            cluster.Relay.Answer = api =>
                api == ApiKey.InitProducerId && errors.TryDequeue(out ErrorCode error)
                    ? new InitProducerIdResponse { ErrorCode = (short)error }
                    : null;
            await using Producer producer = Producer(client);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            Assert.Empty(errors);
            errors = new([ErrorCode.NotCoordinator, ErrorCode.ConcurrentTransactions]);
            cluster.Relay.Answer = api =>
                api == ApiKey.EndTxn && errors.TryDequeue(out ErrorCode error) ? new EndTxnResponse { ErrorCode = (short)error } : null;
            int lookups = cluster.Relay.Seen(ApiKey.FindCoordinator);
            await transaction.EnqueueAsync(Record("kept"));
            await transaction.CommitAsync();
            Assert.Equal(lookups + 1, cluster.Relay.Seen(ApiKey.FindCoordinator));
            Assert.Equal(["kept"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void An_abort_that_the_coordinator_does_not_confirm_does_not_block_the_next_transaction(bool ownEpochs) =>
        Run(ownEpochs, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using (Transaction aborted = await producer.BeginTransactionAsync())
            {
                await aborted.ProduceAsync(Record("lost"));
                cluster.Relay.Answer = static api =>
                    api == ApiKey.EndTxn ? new EndTxnResponse { ErrorCode = (short)ErrorCode.CoordinatorNotAvailable } : null;
            }

            cluster.Relay.Answer = static _ => null;
            await CommitAsync(producer, "kept");
            Assert.Equal(["kept"], await ReadCommittedAsync(client));
        });

    [Theory, MemberData(nameof(Protocols))]
    public void A_batch_that_is_too_large_for_the_broker_is_split_within_its_transaction(bool ownEpochs) =>
        Run(ownEpochs, async (_, client) =>
        {
            var change = new ConfigChange("max.message.bytes", ConfigOperation.Set, "1000");
            await client.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Topic, Topic), [change]);
            string[] values = [.. Enumerable.Range(0, 200).Select(static i => $"{i:000}")];
            await using Producer producer = Producer(client);
            // The second transaction continues after the sequence numbers of the first, or begins a new epoch.
            foreach (string[] half in values.Chunk(100))
            {
                await using Transaction transaction = await producer.BeginTransactionAsync();
                foreach (string value in half)
                    await transaction.EnqueueAsync(Record(value));
                await transaction.CommitAsync();
            }

            Assert.Equal(values, await ReadCommittedAsync(client));
        });

    // KAFKA-18227.
    [Fact]
    public void A_producer_changes_the_protocol_between_transactions_and_with_a_new_epoch() =>
        Run(ownEpochs: false, async (cluster, client) =>
        {
            await using Producer producer = Producer(client);
            await using (Transaction transaction = await producer.BeginTransactionAsync())
            {
                await transaction.ProduceAsync(Record("before"));
                await client.Admin.Features.UpdateAsync([new FeatureUpdate("transaction.version", 2, FeatureMove.Upgrade)]);
                await cluster.Delay(TimeSpan.FromSeconds(1));
                await transaction.ProduceAsync(Record("during"));
                Assert.True(cluster.Relay.LastVersion(ApiKey.Produce) < 12);

                // A producer learns feature levels when it connects.
                cluster.Relay.Answer = api =>
                {
                    if (api == ApiKey.EndTxn && cluster.Relay.Seen(api) == 1)
                        throw new IOException("the connection is lost");
                    return null;
                };
                await transaction.CommitAsync();
                Assert.True(cluster.Relay.LastVersion(ApiKey.EndTxn) < 5);
            }

            Assert.Equal(0, (await client.Admin.Transactions.DescribeAsync("tests")).ProducerEpoch);
            await CommitAsync(producer, "after");
            Assert.True(cluster.Relay.LastVersion(ApiKey.Produce) >= 12);

            // Raised for the change of the protocol, and by the commit.
            Assert.Equal(2, (await client.Admin.Transactions.DescribeAsync("tests")).ProducerEpoch);
            Assert.Equal(["before", "during", "after"], await ReadCommittedAsync(client));
        });

    [Fact]
    public void Records_are_refused_outside_of_a_transaction() => Run(ownEpochs: true, async (_, client) =>
        {
            await using Producer producer = Producer(client);
            await Assert.ThrowsAsync<InvalidOperationException>(() => producer.ProduceAsync(Record("outside")));
            Transaction first = await producer.BeginTransactionAsync();
            await Assert.ThrowsAsync<InvalidOperationException>(() => producer.BeginTransactionAsync());
            await first.DisposeAsync();
            await Assert.ThrowsAsync<InvalidOperationException>(() => first.CommitAsync());
            await using var plain = new Producer(client);
            await Assert.ThrowsAsync<InvalidOperationException>(() => plain.BeginTransactionAsync());
            Assert.Throws<ArgumentException>(() => new Producer(client, new ProducerOptions { TransactionalId = "x", Acks = Acks.Leader }));
        });

    private static async Task CommitAsync(Producer producer, string value)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.EnqueueAsync(Record(value));
        await transaction.CommitAsync();
    }
}
