using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

internal sealed class CopyJob(KafkaClient client, string name)
{
    public async Task RunAsync(string source, string target, CancellationToken stopping)
    {
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions
            {
                GroupId = "copy",
                AutoCommit = false,
                OffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
                PollRecordsMax = 100, // their work has to fit into TransactionTimeout, 60 s
            }
        );
        consumer.Subscribe([source]);
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = name });
        while (true)
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(consumer, stopping);
            try
            {
                foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), stopping))
                    await transaction.EnqueueAsync(new ProducerRecord(target, record.Key, record.Value), stopping);
                await transaction.CommitAsync(stopping);
            }
            catch (TransactionFailedException e) when (e.IsRetriable)
            {
                // The transaction is aborted, and the next poll returns its records again.
            }
        }
    }
}
