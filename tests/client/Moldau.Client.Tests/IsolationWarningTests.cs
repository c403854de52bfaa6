using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Simulated;
using Moldau.Client.Tests.Transactions;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

public sealed class IsolationWarningTests
{
    [Theory]
    [InlineData(null, null, true, 1)]
    [InlineData(null, null, false, 0)]
    [InlineData(IsolationLevel.ReadUncommitted, null, true, 0)]
    [InlineData(IsolationLevel.ReadCommitted, null, true, 0)]
    [InlineData(null, "read_uncommitted", true, 0)]
    [InlineData(null, "", true, 1)]
    public void A_consumer_without_a_stated_level_warns_once_of_transactions(
        IsolationLevel? option,
        string? property,
        bool hasTransactions,
        int warnings
    ) => TransactionPlay.Run(ownEpochs: true, async (cluster, writer) =>
        {
            var options = new ConsumerOptions { OffsetReset = OffsetReset.Earliest };
            options = option is { } level ? options with { IsolationLevel = level } : options;
            var log = new LogCollector();
            await using KafkaClient client = cluster.Client(log);
            await using var consumer = new Consumer(
                client,
                new KafkaProperties(property is null ? [] : [new("isolation.level", property)]).ApplyTo(options)
            );
            consumer.Assign([new TopicPartition(TransactionPlay.Topic, 0), new TopicPartition(TransactionPlay.Topic, 1)]);
            await using Producer producer = hasTransactions ? TransactionPlay.Producer(writer) : new Producer(writer);
            for (int i = 0; i < 4; i++)
            {
                await WriteAsync(producer, TransactionPlay.Record("a", i % 2), hasTransactions);
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(10)));
            }

            Assert.Equal(warnings, log.Lines.Count(static line => line.Contains("isolation.level", StringComparison.Ordinal)));
        });

    private static async Task WriteAsync(Producer producer, ProducerRecord record, bool isTransactional)
    {
        if (!isTransactional)
        {
            await producer.ProduceAsync(record);
            return;
        }

        await using Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.EnqueueAsync(record);
        await transaction.CommitAsync();
    }
}
