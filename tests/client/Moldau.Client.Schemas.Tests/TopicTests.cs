using System.Text;
using System.Text.Json;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Schemas.Avro;
using Moldau.Testing;

namespace Moldau.Client.Schemas.Tests;

/// <summary>The serializers in typed producers and consumers, with a node between them.</summary>
public sealed class TopicTests : IDisposable
{
    private static readonly AvroRecordSchema Schema = (AvroRecordSchema)
        AvroSchema.Parse("""{"type":"record","name":"Shop","fields":[{"name":"city","type":"string"}]}""");

    private readonly RegistryServer server = new();
    private readonly SchemaRegistryClient registry;

    public TopicTests() => registry = new SchemaRegistryClient(server.Address);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_topic_can_have_ids_before_the_data_and_in_headers()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        SerdeSet serdes = SerdeSet.Default.With(
            registry.Avro(
                Schema,
                static (Shop shop) => new AvroRecord(Schema) { ["city"] = shop.City },
                static record => new Shop(record.Get<string>("city")!)
            )
        );
        await using Producer producer = new(kafka.Client);
        await new Producer<string, Shop>(producer, "shops", serdes).ProduceAsync("1", new Shop("Brno"), Cancellation);
        // As Confluent's serializer does with HeaderSchemaIdSerializer.
        string version = server.Send("GET", "/subjects/shops-value/versions/latest");
        Guid id = JsonElement.Parse(version).GetProperty("guid").GetGuid();
        byte[] data = [12, .. Encoding.UTF8.GetBytes("Vienna")];
        byte[] header = [1, .. id.ToByteArray(bigEndian: true)];
        await kafka.ProduceAsync(new ProducerRecord("shops", data) { Headers = new[] { new RecordHeader("__value_schema_id", header) } });

        ConsumerOptions options = new()
        {
            GroupId = "readers",
            OffsetReset = OffsetReset.Earliest,
            Interceptors = [new SchemaIdHeaders()],
        };
        await using Consumer<string, Shop> consumer = new(kafka.Client, options, serdes);
        consumer.Subscribe(["shops"]);
        List<string> cities = [];
        await foreach (ConsumedRecord<string, Shop> record in consumer.ReadAsync(Cancellation))
        {
            cities.Add(record.Value!.City);
            if (cities.Count == 2)
                break;
        }

        Assert.Equal(["Brno", "Vienna"], cities.Order());
    }

    [Theory, InlineData(null), InlineData(401), InlineData(503)]
    public async Task A_record_whose_schema_is_missing_is_named_and_told_from_a_failure_of_the_registry(int? status)
    {
        await using KafkaClient client = KafkaClient.Create(new Uri(server.Address).Authority);
        using SchemaRegistryClient impatient = new(registry.Options with { Retries = 0 });
        await using Consumer<string, AvroRecord> consumer = new(client, new ConsumerOptions(), SerdeSet.Default.With(impatient.Avro()));
        if (status is { } failure)
            server.Failures.Enqueue(failure);
        ConsumedRecord record = new(new Protocol.TopicPartition("shops", 2), 17, NullableBytes.Null, new byte[] { 0, 0, 0, 0, 99, 0 });
        KafkaException failed = await Assert.ThrowsAnyAsync<KafkaException>(async () =>
            await consumer.DeserializeAsync(record, Cancellation)
        );
        Assert.StartsWith("shops-2, offset 17:", failed.Message, StringComparison.Ordinal);
        Assert.IsType(status is null ? typeof(SerializationException) : typeof(SchemaRegistryException), failed);
        Assert.Equal(status == 503, failed.IsRetriable);
    }

    public void Dispose()
    {
        registry.Dispose();
        server.Dispose();
    }

    private sealed record Shop(string City);
}
