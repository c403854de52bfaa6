using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests a job whose offsets the cluster of its producer cannot commit.</summary>
public sealed class TwoClusterTests
{
    private static readonly ConsumerOptions Reading = new()
    {
        GroupId = "copy",
        AutoCommit = false,
        OffsetReset = OffsetReset.Earliest,
    };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    // With a topic of that name and without a subscription, the other cluster would take the offsets.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_consumer_of_another_cluster_is_refused_with_both_cluster_ids(bool choosesOffsets)
    {
        await using TestKafka source = await TestKafka.StartAsync(),
            target = await TestKafka.StartAsync();
        foreach (KafkaClient client in (KafkaClient[])[source.Client, target.Client])
        {
            await using var filler = new Producer(client);
            await filler.ProduceAsync(TransactionPlay.Record("a"), Token);
        }

        var partition = new TopicPartition(TransactionPlay.Topic, 0);
        await using var consumer = new Consumer(source.Client, Reading);
        consumer.Assign([partition]);
        await using Producer producer = TransactionPlay.Producer(target.Client);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(choosesOffsets ? null : consumer, Token);
            Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1), Token));
            if (choosesOffsets)
                await transaction.AddOffsetsAsync(consumer, [new CommittedOffset(partition, 1)], Token);
            await transaction.CommitAsync(Token);
        });

        Assert.Contains($"reads from cluster {source.Client.Cluster.Snapshot.ClusterId}", refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"writes to cluster {target.Client.Cluster.Snapshot.ClusterId}", refusal.Message, StringComparison.Ordinal);
    }

    // So it is between two clusters with the same id.
    [Fact]
    public void Offsets_of_a_topic_that_the_cluster_lacks_end_the_job_with_that_cause() =>
        SimulatedCluster.Run(
            async cluster =>
            {
                await using KafkaClient client = cluster.Client();
                await using var consumer = new Consumer(client, Reading);
                await using Producer producer = TransactionPlay.Producer(client);
                TransactionFailedException failure;
                do
                {
                    await using Transaction transaction = await producer.BeginTransactionAsync();
                    failure = await Assert.ThrowsAsync<TransactionFailedException>(() =>
                        transaction.AddOffsetsAsync(consumer, [new CommittedOffset(new TopicPartition("elsewhere", 0), 1)])
                    );
                } while (failure.IsRetriable);
                Assert.Matches("without a commit.*lacks a topic.*same cluster", failure.Message);
            },
            limit: TimeSpan.FromMinutes(25)
        );
}
