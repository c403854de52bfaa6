using System.Text;
using System.Text.Json.Serialization;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using ConfluentContext = Confluent.Kafka.SerializationContext;

namespace Moldau.Client.Schemas.Tests;

public sealed partial class JsonSerdeTests : IDisposable
{
    private static readonly ConfluentContext Context = new(MessageComponentType.Value, "orders");

    private readonly RegistryServer server = new();
    private readonly SchemaRegistryClient registry;

    public JsonSerdeTests() => registry = new SchemaRegistryClient(server.Address);

    [Fact]
    public async Task The_schema_follows_from_the_type()
    {
        SerdeSet serdes = SerdeSet.Default.With(registry.Json(ShopJson.Default.Invoice));
        byte[] data = await serdes.Get<Invoice>().WriteAsync(new Invoice { Number = 3, Note = "ü" });
        Assert.Equal([0, 0, 0, 0, 1], data[..5]);
        Assert.Equal("""{"Number":3,"Note":"\u00FC"}""", Encoding.UTF8.GetString(data[5..]));
        Assert.Equal(3, (await serdes.Get<Invoice>().ReadAsync(data)).Number);
        Assert.Equal(
            """{"$schema":"http://json-schema.org/draft-07/schema#","title":"Invoice","type":"object","properties":{"Number":{"type":"integer"},"Note":{"type":["string","null"]}},"additionalProperties":false}""",
            server.Send("GET", "/schemas/ids/1/schema")
        );
    }

    [Fact]
    public async Task Confluents_serializers_read_and_write_the_same_records()
    {
        using CachedSchemaRegistryClient theirs = new(new SchemaRegistryConfig { Url = server.Address });
        ISerde<Invoice> ours = registry.Json(ShopJson.Default.Invoice);
        byte[] data = await ours.WriteAsync(new Invoice { Number = 4, Note = "x" });
        Invoice read = await new JsonDeserializer<Invoice>(theirs).DeserializeAsync(data, isNull: false, Context);
        Assert.Equal((4, "x"), (read.Number, read.Note));
        ConfluentContext other = new(MessageComponentType.Value, "invoices");
        byte[] written = await new JsonSerializer<Invoice>(theirs).SerializeAsync(new Invoice { Number = 5 }, other);
        Assert.Equal(5, (await ours.ReadAsync(written)).Number);
    }

    [Fact]
    public async Task A_value_that_its_schema_forbids_is_refused()
    {
        SchemaDataException derived = await Assert.ThrowsAsync<SchemaDataException>(() =>
            registry.Json(ShopJson.Default.Basket).WriteAsync(new Basket([new Line("tea"), new Line(null!)]))
        );
        Assert.Contains("$.Lines[1].Article is null", derived.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_given_or_the_latest_schema_is_checked(bool isLatest)
    {
        const string schema = """{"type":"object","properties":{"Number":{"type":"integer","minimum":1}}}""";
        ISerde<Invoice> serde = registry.Json(ShopJson.Default.Invoice, schema);
        await serde.WriteAsync(new Invoice { Number = 1 });
        using var latest = new SchemaRegistryClient(registry.Options with { UseLatestVersion = true });
        if (isLatest)
            serde = latest.Json(ShopJson.Default.Invoice);
        SchemaDataException refused = await Assert.ThrowsAsync<SchemaDataException>(() => serde.WriteAsync(new Invoice { Number = -5 }));
        Assert.Contains("$.Number violates minimum", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_in_another_case_keep_their_values() =>
        Assert.Equal(
            42,
            (await registry.Json(ShopJson.Default.Invoice).ReadAsync((byte[])[0, 0, 0, 0, 1, .. """{"number":42}"""u8])).Number
        );

    public void Dispose()
    {
        registry.Dispose();
        server.Dispose();
    }

    internal sealed class Invoice
    {
        public int Number { get; set; }

        public string? Note { get; set; }
    }

    internal sealed record Line(string Article);

    internal sealed record Basket(List<Line> Lines);

    [JsonSerializable(typeof(Invoice)), JsonSerializable(typeof(Basket))]
    internal sealed partial class ShopJson : JsonSerializerContext;
}
