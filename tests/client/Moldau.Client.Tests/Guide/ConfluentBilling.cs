using System.Text.Json;
using Confluent.Kafka;
using Moldau.Client.Tests.Serialization;

namespace Moldau.Client.Tests.Guide;

/// <summary>The program of docs/dotnet/from-confluent-kafka.md before the change. It is compiled, but not run.</summary>
internal static class ConfluentBilling
{
    public static async Task RunAsync(string servers, CancellationToken cancellation)
    {
        var consumerConfig = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = "billing",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = false,
        };
        var producerConfig = new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true };
        using var consumer = new ConsumerBuilder<string, string>(consumerConfig).Build();
        using var producer = new ProducerBuilder<string, string>(producerConfig).Build();
        consumer.Subscribe("orders");
        try
        {
            while (true)
            {
                var result = consumer.Consume(cancellation);
                var order = JsonSerializer.Deserialize<Order>(result.Message.Value)!;
                var invoice = JsonSerializer.Serialize(new Invoice(order.Number));
                var message = new Message<string, string> { Key = result.Message.Key, Value = invoice };
                await producer.ProduceAsync("invoices", message, cancellation);
                consumer.StoreOffset(result);
            }
        }
        finally
        {
            consumer.Close();
        }
    }
}
