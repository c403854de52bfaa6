using System.Text.Json.Serialization;
using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Client.Security;
using Moldau.Client.Serialization;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/schemas.md.</summary>
internal static class SchemaSamples
{
    public static async Task ProduceAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        using var registry = new SchemaRegistryClient("http://127.0.0.1:8081");
        SerdeSet serdes = SerdeSet.Default.With(registry.Json(ShopJson.Default.Order));

        await using var producer = new Producer(client);
        await new Producer<string, Order>(producer, "orders", serdes).ProduceAsync("42", new Order(42));
    }

    public static void WithHost(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .UseSerdes(SchemaRegistryClient.Create, (registry, serdes) => serdes.With(registry.Json(ShopJson.Default.Order)));
    }

    public static void ByTopic(SchemaRegistryClient registry)
    {
        SerdeSet serdes = SerdeSet
            .Default.WithJson(ShopJson.Default) // plain JSON in all other topics
            .With("orders", registry.Json(ShopJson.Default.Order));
    }

    public static void Secured()
    {
        using var registry = new SchemaRegistryClient(
            new SchemaRegistryOptions
            {
                Addresses = [new Uri("https://broker1.example:8081")],
                User = "alice",
                Password = "secret",
                Tls = new TlsOptions { TrustStoreLocation = "ca.crt" },
            }
        );
    }

    public static void IdsInHeaders()
    {
        var options = new ConsumerOptions { GroupId = "billing", Interceptors = [new SchemaIdHeaders()] };
    }

    public static void SeveralTypes(Producer untyped)
    {
        using var registry = new SchemaRegistryClient(
            SchemaRegistryOptions.For("http://127.0.0.1:8081") with
            {
                Naming = SubjectNaming.TopicRecord,
            }
        );
        ISerde<IOrderEvent> events = registry
            .OneOf<IOrderEvent>()
            .With(registry.Json(ShopJson.Default.Ordered))
            .With(registry.Json(ShopJson.Default.Paid));
        var producer = new Producer<string, IOrderEvent>(untyped, "order-events", SerdeSet.Default.With(events));
    }
}
