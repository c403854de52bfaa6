using System.Text;
using System.Text.Json.Serialization;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/producer-consumer.md.</summary>
internal static class ProducerConsumerSamples
{
    public static async Task FirstStepsAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");

        await using var producer = new Producer(client);
        DeliveryReport report = await producer.ProduceAsync(new ProducerRecord("greetings", "hello"u8.ToArray()));
        Console.WriteLine($"written to {report.Partition} at offset {report.Offset}");

        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "readers", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["greetings"]);
        await foreach (ConsumedRecord record in consumer.ReadAsync())
            Console.WriteLine(Encoding.UTF8.GetString(record.Value.Span));
    }

    public static async Task TypedAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        SerdeSet serdes = SerdeSet.Default.WithJson(ShopJson.Default);

        await using var producer = new Producer(client);
        var orders = new Producer<string, Order>(producer, "orders", serdes);
        await orders.ProduceAsync("42", new Order(42));

        await using var consumer = new Consumer<string, Order>(
            client,
            new ConsumerOptions { GroupId = "billing", OffsetReset = OffsetReset.Earliest },
            serdes
        );
        consumer.Subscribe(["orders"]);
        await foreach (ConsumedRecord<string, Order> order in consumer.ReadAsync())
            Console.WriteLine(order.Value.Number);
    }

    public static async Task HeadersAsync(Producer<string, Order> orders, Order order, ConsumedRecord<string, Order> record)
    {
        await orders.ProduceAsync(
            new ProducerRecord<string, Order>("42", order) { Headers = new[] { RecordHeader.FromText("tenant", "eu") } }
        );
        string? tenant = record.Headers.GetText("tenant"); // the last header with that key; Find returns it with its bytes
    }
}
