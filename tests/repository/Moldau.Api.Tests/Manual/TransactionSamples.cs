using Moldau.Client;
using Moldau.Client.Producing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/transactions.md.</summary>
internal static class TransactionSamples
{
    public static async Task ProduceAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "orders-1" });

        await using Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.EnqueueAsync(new ProducerRecord("orders", "order 1"u8.ToArray()));
        await transaction.EnqueueAsync(new ProducerRecord("invoices", "invoice of order 1"u8.ToArray()));
        await transaction.CommitAsync();
    }
}
