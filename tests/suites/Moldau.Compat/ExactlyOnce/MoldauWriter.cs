using System.Text;
using Moldau.Client;
using Moldau.Client.Producing;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Writes one transaction after the other with Moldau's client, which gets an epoch for each (KIP-890).</summary>
internal sealed class MoldauWriter(string bootstrap, WriterLedger ledger, CancellationToken stopped)
{
    /// <summary>Gets the function that makes the record of a transaction for a partition.</summary>
    public Func<string, int, ProducerRecord> Format { get; init; } =
        static (value, partition) => new ProducerRecord(WriterLedger.Topic, Encoding.UTF8.GetBytes(value)) { Partition = partition };

    /// <summary>Gets how long each transaction stays open after its records are written.</summary>
    public TimeSpan OpenTime { get; init; }

    public Task RunAsync() => Task.Run(WriteUntilStoppedAsync);

    private async Task WriteUntilStoppedAsync()
    {
        await using KafkaClient client = KafkaClient.Create(bootstrap);
        while (!stopped.IsCancellationRequested)
        {
            try
            {
                await using var producer = new Producer(client, new ProducerOptions { TransactionalId = ledger.Name });
                while (!stopped.IsCancellationRequested)
                    await WriteAsync(producer);
            }
            catch (KafkaException failed)
            {
                // The next producer ends the transaction.
                ledger.LastError = failed.Message;
            }
        }
    }

    private async Task WriteAsync(Producer producer)
    {
        await using Transaction transaction = await producer.BeginTransactionAsync();
        string value = ledger.Begin();
        await Task.WhenAll(
            Enumerable.Range(0, WriterLedger.Partitions).Select(partition => transaction.ProduceAsync(Format(value, partition)))
        );
        await Task.Delay(OpenTime);
        if (ledger.IsToAbort)
            return;
        ledger.Committing();
        try
        {
            await transaction.CommitAsync();
            ledger.Ended(isCommitted: true);
        }
        catch (TransactionFailedException)
        {
            ledger.Ended(isCommitted: false);
        }
    }
}
