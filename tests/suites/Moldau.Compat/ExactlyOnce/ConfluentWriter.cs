using System.Text;
using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Writes one transaction after the other with librdkafka, which keeps its epoch and adds partitions itself.</summary>
internal sealed class ConfluentWriter(ConfluentClient client, WriterLedger ledger, CancellationToken stopped)
{
    public Task RunAsync() => Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run()
    {
        while (!stopped.IsCancellationRequested)
        {
            using IProducer<byte[]?, byte[]?> producer = client.Producer(config =>
                (config.TransactionalId, config.ReconnectBackoffMaxMs) = (ledger.Name, 500)
            );
            try
            {
                Repeat(() => producer.InitTransactions(ConfluentClient.Patience));
                while (!stopped.IsCancellationRequested)
                    Write(producer);
            }
            catch (KafkaException failed)
            {
                // The next producer ends the transaction.
                ledger.LastError = failed.Message;
            }
        }
    }

    private void Write(IProducer<byte[]?, byte[]?> producer)
    {
        producer.BeginTransaction();
        byte[] value = Encoding.UTF8.GetBytes(ledger.Begin());
        for (int partition = 0; partition < WriterLedger.Partitions; partition++)
            producer.Produce(new TopicPartition(WriterLedger.Topic, partition), new Message<byte[]?, byte[]?> { Value = value });
        if (ledger.IsToAbort)
        {
            // An abort drops the records that were not sent yet.
            producer.Flush(ConfluentClient.Patience);
            Repeat(() => producer.AbortTransaction(ConfluentClient.Patience));
            return;
        }

        ledger.Committing();
        Repeat(() => producer.CommitTransaction(ConfluentClient.Patience));
        ledger.Ended(isCommitted: true);
    }

    private void Repeat(Action operation)
    {
        while (true)
        {
            try
            {
                operation();
                return;
            }
            catch (KafkaRetriableException) when (!stopped.IsCancellationRequested)
            {
                // The operation has timed out, and continues with the next call.
            }
        }
    }
}
