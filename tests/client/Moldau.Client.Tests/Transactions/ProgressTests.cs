using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests the loop of <see cref="CopyJob"/> with work that takes time.</summary>
public sealed class ProgressTests
{
    // With the long timeout, the consumer misses its poll interval instead.
    [Theory, InlineData(0.2, 60), InlineData(0.7, 900)]
    public void A_job_whose_transactions_all_take_too_long_ends_and_names_the_limits(double workSeconds, int timeoutSeconds) =>
        SimulatedCluster.Run(
            async cluster =>
            {
                await using KafkaClient client = cluster.Client();
                TransactionFailedException failure = await Assert.ThrowsAsync<TransactionFailedException>(() =>
                    CopyAsync(cluster, client, perPoll: 500, TimeSpan.FromSeconds(workSeconds), timeoutSeconds)
                );
                Assert.False(failure.IsRetriable);
                Assert.Matches("without a commit.*transaction.timeout.ms.*max.poll.interval.ms.*max.poll.records", failure.Message);
            },
            limit: TimeSpan.FromMinutes(25)
        );

    [Fact]
    public void With_the_polls_of_the_manual_the_job_finishes_its_backlog() =>
        TransactionPlay.Run(ownEpochs: true, async (cluster, client) =>
        {
            await CopyAsync(cluster, client, perPoll: 100, TimeSpan.FromSeconds(0.2), timeoutSeconds: 60);
            Assert.Equal(600, (await TransactionPlay.ReadCommittedAsync(client)).Count);
        });

    private static async Task CopyAsync(SimulatedCluster cluster, KafkaClient client, int perPoll, TimeSpan work, int timeoutSeconds)
    {
        await cluster.FillAsync(client, "source", partitions: 1, records: 600);
        var options = new ConsumerOptions
        {
            GroupId = "copy",
            AutoCommit = false,
            OffsetReset = OffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
            PollRecordsMax = perPoll,
        };
        await using var consumer = new Consumer(client, options);
        consumer.Subscribe(["source"]);
        var limits = new ProducerOptions { TransactionalId = "copy", TransactionTimeout = TimeSpan.FromSeconds(timeoutSeconds) };
        await using var producer = new Producer(client, limits);
        while (await SimulatedCluster.CommittedAsync(client, "copy", "source") < 600)
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(consumer);
            try
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                {
                    await cluster.Delay(work);
                    await transaction.EnqueueAsync(new ProducerRecord(TransactionPlay.Topic, record.Value));
                }

                await transaction.CommitAsync();
            }
            catch (TransactionFailedException e) when (e.IsRetriable)
            {
                // The next poll returns the records again.
            }
        }
    }
}
