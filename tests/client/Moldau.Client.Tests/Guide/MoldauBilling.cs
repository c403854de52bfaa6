using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;

namespace Moldau.Client.Tests.Guide;

/// <summary>The program of docs/dotnet/from-confluent-kafka.md after the change.</summary>
internal static class MoldauBilling
{
    public static async Task RunAsync(string servers, CancellationToken cancellation)
    {
        await using var client = KafkaClient.Create(servers);
        var serdes = SerdeSet.Default.WithJson(ShopJson.Default);
        await using var producer = new Producer(client);
        var invoices = new Producer<string, Invoice>(producer, "invoices", serdes);
        var options = new ConsumerOptions { GroupId = "billing", OffsetReset = OffsetReset.Earliest };
        await using var orders = new Consumer<string, Order>(client, options, serdes);
        orders.Subscribe(["orders"]);
        await foreach (var order in orders.ReadAsync(cancellation))
            await invoices.ProduceAsync(order.Key, new Invoice(order.Value.Number), cancellation);
    }
}
