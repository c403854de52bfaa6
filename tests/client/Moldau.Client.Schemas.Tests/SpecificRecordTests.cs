using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Moldau.Client.ApacheAvro;
using Moldau.Client.Schemas.Tests.Parcels;
using Moldau.Schemas.Avro;

namespace Moldau.Client.Schemas.Tests;

/// <summary>Tests the serializer for classes of Apache.Avro.</summary>
public sealed class SpecificRecordTests : IDisposable
{
    private static readonly SerializationContext Context = new(MessageComponentType.Value, "orders");

    private readonly RegistryServer server = new();
    private readonly SchemaRegistryClient registry;

    public SpecificRecordTests() => registry = new SchemaRegistryClient(server.Address);

    [Fact]
    public async Task A_generated_class_has_the_id_and_the_bytes_of_Confluents_serializer()
    {
        Parcel parcel = new()
        {
            Number = 5,
            Speed = Speed.Express,
            Sent = DateTime.UnixEpoch.AddDays(20_000),
            Price = 12.50m,
            Parts = new List<Parcel> { new() { Number = 6 } },
            Labels = new Dictionary<string, object>
            {
                ["int"] = 1,
                ["long"] = 1L,
                ["text"] = "ü",
            },
        };
        using CachedSchemaRegistryClient theirs = new(new SchemaRegistryConfig { Url = server.Address });
        byte[] written = await new AvroSerializer<Parcel>(theirs).SerializeAsync(parcel, Context);
        Assert.Equal(written, await registry.Avro<Parcel>().WriteAsync(parcel));
        Parcel read = await registry.Avro<Parcel>().ReadAsync(written);
        Assert.Equal((5, Speed.Express, parcel.Sent, parcel.Price), (read.Number, read.Speed, read.Sent, read.Price));
        Assert.Equal(6, Assert.Single(read.Parts).Number);
        Assert.Equal(parcel.Labels, read.Labels);
    }

    [Fact]
    public async Task A_generated_class_reads_other_versions_of_its_schema_also_among_other_types()
    {
        var old = (AvroRecordSchema)
            AvroSchema.Parse(
                """{"type":"record","name":"Moldau.Client.Schemas.Tests.Parcels.Parcel","fields":[{"name":"gone","type":"string"},{"name":"number","type":"int"}]}"""
            );
        byte[] data = await registry.Avro().WriteAsync(new AvroRecord(old) { ["gone"] = "x", ["number"] = 7 });
        Parcel read = Assert.IsType<Parcel>(await registry.OneOf<object>().With(registry.Avro<Parcel>()).ReadAsync(data));
        Assert.Equal((7, Speed.Express), (read.Number, read.Speed));
    }

    public void Dispose()
    {
        registry.Dispose();
        server.Dispose();
    }
}
