using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using ConfluentContext = Confluent.Kafka.SerializationContext;

namespace Moldau.Client.Schemas.Tests;

public sealed class AvroSerdeTests : IDisposable
{
    private const string Text =
        """{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"number","type":"long"},{"name":"note","type":["null","string"],"default":null}]}""";

    private static readonly AvroRecordSchema Schema = (AvroRecordSchema)AvroSchema.Parse(Text);
    private static readonly ConfluentContext Context = new(MessageComponentType.Value, "orders");

    private readonly RegistryServer server = new();
    private readonly SchemaRegistryClient registry;

    public AvroSerdeTests() => registry = new SchemaRegistryClient(server.Address);

    [Fact]
    public async Task Records_have_Confluents_format_and_ask_the_registry_once()
    {
        ISerde<AvroRecord> serde = registry.Avro();
        AvroRecord record = new(Schema) { ["number"] = 5L };
        Assert.Equal([0, 0, 0, 0, 1, 10, 0], await serde.WriteAsync(record));
        byte[] data = await serde.WriteAsync(new AvroRecord(Schema) { ["number"] = 6, ["note"] = "x" });
        AvroRecord read = await serde.ReadAsync(data);
        Assert.Equal((6L, "x"), (read.Get<long>("number"), read.Get<string>("note")));
        await serde.ReadAsync(data);
        Assert.Equal(["POST /subjects/orders-value/versions", "GET /schemas/ids/1"], server.Requests);
    }

    [Fact]
    public async Task A_type_reads_data_of_other_versions_of_its_schema()
    {
        byte[] old = await registry
            .Avro()
            .WriteAsync(
                new AvroRecord(
                    (AvroRecordSchema)AvroSchema.Parse("""{"type":"record","name":"Order","fields":[{"name":"number","type":"int"}]}""")
                )
                {
                    [0] = 7,
                }
            );
        ISerde<Order> orders = registry.Avro(
            Schema,
            static (Order order) => new AvroRecord(Schema) { ["number"] = order.Number, ["note"] = order.Note },
            static record => new Order(record.Get<long>("number"), record.Get<string?>("note"))
        );
        Assert.Equal(new Order(7, null), await orders.ReadAsync(old));
        Assert.Equal(new Order(8, "n"), await orders.ReadAsync(await orders.WriteAsync(new Order(8, "n"))));
    }

    [Fact]
    public async Task Confluents_serializers_read_and_write_the_same_records()
    {
        using CachedSchemaRegistryClient theirs = new(new SchemaRegistryConfig { Url = server.Address });
        byte[] ours = await registry.Avro().WriteAsync(new AvroRecord(Schema) { ["number"] = 9L, ["note"] = "ü" });
        GenericRecord read = await new AvroDeserializer<GenericRecord>(theirs).DeserializeAsync(ours, isNull: false, Context);
        Assert.Equal((9L, "ü"), ((long)read["number"], (string)read["note"]));
        byte[] written = await new AvroSerializer<GenericRecord>(theirs).SerializeAsync(read, Context);
        Assert.Equal(ours, written);
        Assert.Equal("ü", (await registry.Avro().ReadAsync(written)).Get<string>("note"));
    }

    [Theory]
    [InlineData("""{"name":"b","type":"long"}""", """{"name":"a","type":"long","default":0}""", "Line.b: the field has a value")]
    [InlineData("""{"name":"b","type":"long"}""", """{"name":"b","type":"float"}""", "would be rounded")]
    [InlineData(
        """{"name":"b","type":{"type":"long","logicalType":"timestamp-millis"}}""",
        """{"name":"b","type":["null",{"type":"long","logicalType":"timestamp-micros"}]}""",
        "would be read as a TimestampMicros"
    )]
    [InlineData("""{"name":"b","type":"long","default":16777217}""", """{"name":"a","type":"long","default":0}""", null)]
    [InlineData("""{"name":"b","type":"long"}""", """{"name":"a","aliases":["b"],"type":"long","default":0}""", null)]
    public async Task The_latest_version_keeps_a_nested_value_or_is_refused(string ownField, string latestField, string? reason)
    {
        await registry.RegisterAsync(
            "orders-value",
            ParsedSchema.Parse(Moldau.Schemas.SchemaType.Avro, WithField(latestField)),
            cancellation: TestContext.Current.CancellationToken
        );
        using var latest = new SchemaRegistryClient(registry.Options with { UseLatestVersion = true });
        var own = (AvroRecordSchema)AvroSchema.Parse(WithField(ownField));
        var line = new AvroRecord((AvroRecordSchema)((AvroArraySchema)own.Fields[0].Schema).Items) { ["b"] = 16_777_217L };
        Task<byte[]> writing = latest.Avro().WriteAsync(new AvroRecord(own) { ["lines"] = new List<object?> { line } });
        if (reason is not null)
        {
            Assert.Contains(reason, (await Assert.ThrowsAsync<SchemaDataException>(() => writing)).Message, StringComparison.Ordinal);
            return;
        }

        // A renamed field is read under its new name, and one that is left out gets its default.
        AvroRecord read = await (latestField.Contains("aliases", StringComparison.Ordinal) ? latest.Avro() : latest.Avro(own)).ReadAsync(
            await writing
        );
        Assert.Equal(16_777_217L, ((AvroRecord)read.Get<List<object?>>("lines")[0]!)[0]);

        static string WithField(string field) =>
            $$$"""{"type":"record","name":"Order","fields":[{"name":"lines","type":{"type":"array","items":{"type":"record","name":"Line","fields":[{{{field}}}]}} }]}""";
    }

    public void Dispose()
    {
        registry.Dispose();
        server.Dispose();
    }

    private sealed record Order(long Number, string? Note);
}
