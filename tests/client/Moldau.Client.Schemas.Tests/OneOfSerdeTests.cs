using System.Text.Json;
using System.Text.Json.Serialization;
using Moldau.Client.Serialization;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Client.Schemas.Tests;

/// <summary>Tests topics with several types.</summary>
public sealed partial class OneOfSerdeTests : IDisposable
{
    private static readonly AvroRecordSchema ShippedSchema = Record("Shipped"),
        ReturnedSchema = Record("Returned");

    private readonly RegistryServer server = new();

    [Theory, InlineData(SubjectNaming.Record, ""), InlineData(SubjectNaming.TopicRecord, "orders-")]
    public async Task Each_type_has_its_subject_and_is_read_by_the_schema_of_its_writer(SubjectNaming naming, string prefix)
    {
        using SchemaRegistryClient writing = new(SchemaRegistryOptions.For(server.Address) with { Naming = naming }),
            reading = new(server.Address);
        object[] events =
        [
            new Paid(1),
            new Refunded(1),
            new Shipped(2),
            new Returned(2),
            new Order { Number = 3 },
            new Order.Types.Line { Count = 3 },
        ];
        OneOfSerde<object> writer = Events(writing),
            reader = Events(reading);
        foreach (object each in events)
            Assert.Equal(each, await reader.ReadAsync(await writer.WriteAsync(each)));
        string[] names = ["Paid", "Refunded", "shop.Shipped", "shop.Returned", "shop.Order", "shop.Order.Line"];
        Assert.Equal(
            names.Select(name => prefix + name).Append("address.proto").Order(),
            JsonElement.Parse(server.Send("GET", "/subjects")).EnumerateArray().Select(static subject => subject.GetString()).Order()
        );
    }

    [Fact]
    public async Task The_subject_of_a_topic_can_be_a_union_of_its_types()
    {
        using SchemaRegistryClient registry = new(SchemaRegistryOptions.For(server.Address) with { UseLatestVersion = true });
        ParsedSchema union = ParsedSchema.Parse(SchemaType.Avro, $"[{ShippedSchema},{ReturnedSchema}]");
        await registry.RegisterAsync("orders-value", union, cancellation: TestContext.Current.CancellationToken);
        OneOfSerde<object> events = Events(registry);
        foreach (object each in new object[] { new Shipped(1), new Returned(2) })
            Assert.Equal(each, await events.ReadAsync(await events.WriteAsync(each)));
    }

    [Fact]
    public async Task Unknown_types_are_named_or_left_to_a_serializer_for_any_schema()
    {
        using SchemaRegistryClient registry = new(server.Address);
        OneOfSerde<object> events = Events(registry);
        byte[] lost = await registry.Avro().WriteAsync(new AvroRecord(Record("Lost")) { ["number"] = 1 });
        Assert.Contains(
            "'shop.Lost'",
            (await Assert.ThrowsAsync<FormatException>(() => events.ReadAsync(lost))).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "System.Guid",
            (await Assert.ThrowsAsync<NotSupportedException>(() => events.WriteAsync<object>(Guid.Empty))).Message,
            StringComparison.Ordinal
        );
        Assert.IsType<AvroRecord>(await events.With(registry.Avro()).ReadAsync(lost));
    }

    [Fact]
    public void Serializers_that_readers_could_not_find_are_refused()
    {
        using SchemaRegistryClient registry = new(server.Address),
            other = new(server.Address);
        Assert.Throws<ArgumentException>(() => Events(registry).With(registry.Protobuf<Order>()));
        Assert.Throws<ArgumentException>(() => Events(registry).With(other.Protobuf<Address>()));
        Assert.Throws<ArgumentException>(() => Events(registry).With(Serdes.String));
    }

    public void Dispose() => server.Dispose();

    private static OneOfSerde<object> Events(SchemaRegistryClient registry) =>
        registry
            .OneOf<object>()
            .With(registry.Json(EventJson.Default.Paid))
            .With(registry.Json(EventJson.Default.Refunded))
            .With(
                registry.Avro(
                    ShippedSchema,
                    static (Shipped it) => new AvroRecord(ShippedSchema) { [0] = it.Number },
                    static it => new Shipped(it.Get<int>("number"))
                )
            )
            .With(
                registry.Avro(
                    ReturnedSchema,
                    static (Returned it) => new AvroRecord(ReturnedSchema) { [0] = it.Number },
                    static it => new Returned(it.Get<int>("number"))
                )
            )
            .With(registry.Protobuf<Order>())
            .With(registry.Protobuf<Order.Types.Line>());

    private static AvroRecordSchema Record(string name) =>
        (AvroRecordSchema)AvroSchema.Parse($$"""{"type":"record","name":"shop.{{name}}","fields":[{"name":"number","type":"int"}]}""");

    internal sealed record Paid(int Number);

    internal sealed record Refunded(int Number);

    private sealed record Shipped(int Number);

    private sealed record Returned(int Number);

    [JsonSerializable(typeof(Paid))]
    [JsonSerializable(typeof(Refunded))]
    internal sealed partial class EventJson : JsonSerializerContext;
}
