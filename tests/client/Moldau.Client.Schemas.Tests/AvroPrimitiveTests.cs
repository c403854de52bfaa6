using Confluent.Kafka;
using Confluent.SchemaRegistry.Serdes;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Schemas.Avro;
using Moldau.Testing;
using SerializationContext = Confluent.Kafka.SerializationContext;

namespace Moldau.Client.Schemas.Tests;

public sealed class AvroPrimitiveTests : IDisposable
{
    private readonly RegistryServer server = new();

    public void Dispose() => server.Dispose();

    [Theory]
    [
        InlineData("čaj"),
        InlineData(-7),
        InlineData(1L << 40),
        InlineData(1.5f),
        InlineData(2.5),
        InlineData(true),
        InlineData(new byte[] { 1, 2 })
    ]
    public async Task Values_have_the_bytes_of_Confluents_serializer<T>(T value)
    {
        using var registry = new SchemaRegistryClient(server.Address);
        using var theirs = new Confluent.SchemaRegistry.CachedSchemaRegistryClient([new("schema.registry.url", server.Address)]);
        var naming = new AvroSerializerConfig { SubjectNameStrategy = Confluent.SchemaRegistry.SubjectNameStrategy.Topic };
        byte[] expected = await new AvroSerializer<T>(theirs, naming).SerializeAsync(
            value,
            new SerializationContext(MessageComponentType.Value, "orders")
        );
        Assert.Equal(expected, await registry.AvroPrimitive<T>().WriteAsync(value));
        Assert.Equal(value, await registry.AvroPrimitive<T>().ReadAsync(expected));
    }

    [Fact]
    public void Another_type_is_refused()
    {
        using var registry = new SchemaRegistryClient(server.Address);
        Assert.Throws<NotSupportedException>(() => registry.AvroPrimitive<Guid>());
    }

    [Fact]
    public async Task A_key_and_a_reused_record_are_taken_before_their_schemas_are_registered()
    {
        await using TestKafka kafka = await TestKafka.StartAsync();
        using var registry = new SchemaRegistryClient(SchemaRegistryOptions.For(server.Address) with { Naming = SubjectNaming.Record });
        var schema = (AvroRecordSchema)AvroSchema.Parse("""{"type":"record","name":"Order","fields":[{"name":"number","type":"int"}]}""");
        SerdeSet serdes = SerdeSet.Default.With("orders", RecordPart.Key, registry.AvroPrimitive<long>()).With(registry.Avro());
        await using var producer = new Producer(kafka.Client);
        var orders = new Producer<long, AvroRecord>(producer, "orders", serdes);
        var reused = new AvroRecord(schema);
        for (int i = 0; i < 60; i++)
        {
            reused["number"] = i;
#pragma warning disable CA2012 // The flush has to wait for the call.
            _ = orders.EnqueueAsync(i, reused, TestContext.Current.CancellationToken);
#pragma warning restore CA2012
        }

        await producer.FlushAsync(TestContext.Current.CancellationToken);
        // After the id, Avro writes a small number as its double.
        Assert.Equal(
            Enumerable.Range(0, 60).Select(static i => (2 * i, 2 * i)),
            (await kafka.ReadAllAsync("orders")).Select(static record => ((int)record.KeyBytes![5], (int)record.ValueBytes![5]))
        );
        Assert.Equal("""["Order","orders-key"]""", server.Send("GET", "/subjects"));
    }
}
