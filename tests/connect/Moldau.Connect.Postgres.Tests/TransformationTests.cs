using Moldau.Connect.Configuration;
using Moldau.Connect.Transforms;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class TransformationTests
{
    private static readonly Schema Row = Schema.Struct(
        ("id", Schema.Int32),
        ("aggregatetype", Schema.String),
        ("aggregateid", Schema.String),
        ("payload", Schema.String.Optional())
    ) with
    {
        Name = "shop.outbox.Value",
        IsOptional = true,
    };

    [Theory]
    [InlineData("", "null", "dropped")]
    [InlineData("drop.tombstones=false", "dropped", "tombstone")]
    [InlineData("drop.tombstones=true", "dropped", "dropped")]
    [InlineData("delete.handling.mode=none", "null", "dropped")]
    [InlineData("delete.handling.mode=Rewrite drop.tombstones=false", "row", "tombstone")]
    [InlineData("delete.tombstone.handling.mode=drop", "dropped", "dropped")]
    [InlineData("delete.tombstone.handling.mode=delete-to-tombstone", "tombstone", "dropped")]
    [InlineData("delete.tombstone.handling.mode=rewrite drop.tombstones=false", "row", "dropped")]
    [InlineData("delete.tombstone.handling.mode=rewrite-with-tombstone", "row", "tombstone")]
    public void Old_and_new_keys_decide_what_a_delete_and_its_tombstone_become(string keys, string delete, string tombstone)
    {
        Transformation unwrap = Create("ExtractNewRecordState", keys);
        SourceRecord record = Change("d");

        Assert.Equal((delete, tombstone), (Kind(unwrap(record)), Kind(unwrap(record with { Value = null, ValueSchema = null }))));

        static string Kind(ConnectRecord? result) =>
            result switch
            {
                null => "dropped",
                { Value: not null } => "row",
                { ValueSchema: not null } => "null",
                _ => "tombstone",
            };
    }

    [Fact]
    public void Rows_are_routed_by_a_column() =>
        Assert.Equal("orders", Create("ExtractNewRecordState", "route.by.field=aggregatetype")(Change("c"))!.Topic);

    [Theory]
    [InlineData("""{"a": [{"x": {"p": 1}}, {"x": {"q": 2}, "y": null}]}""", "Struct{a=[Struct{x=Struct{p=1}}, Struct{x=Struct{q=2}}]}")]
    [InlineData("""{"a": 1, "a": 2}""", "Struct{a=2}")]
    [InlineData("""{"a": 123456789012345678901234567890}""", null)]
    [InlineData("""{"a": [1, 1.5]}""", null)]
    [InlineData("""{"a": "\ud800"}""", null)]
    [InlineData("""{"a": """, null)]
    public void A_payload_is_expanded_without_loss_or_stays_a_string(string payload, string? expected) =>
        Assert.Equal(expected ?? payload, Text(Create("EventRouter", "table.expand.json.payload=true")(Change("c", payload))!.Value));

    [Fact]
    public void Columns_of_an_outbox_choose_partition_and_topic()
    {
        Transformation route = Create(
            "EventRouter",
            "table.fields.additional.placement=id:partition,absent:header table.fields.additional.error.on.missing=false "
                + "route.topic.regex=(.*)s route.topic.replacement=$1.events table.field.event.payload.id=id"
        );

        ConnectRecord result = route(Change("r"))!;

        Assert.Equal(("order.events", 1, 1, "id"), (result.Topic, result.Partition, result.Key, Assert.Single(result.Headers).Key));
    }

    [Theory]
    [InlineData("table.op.invalid.behavior=fatal", "u", "was updated")]
    [InlineData("debezium.op.invalid.behavior=fatal", "u", "was updated")]
    [InlineData("table.field.event.payload=body", "c", "no column 'body'. Set table.field.event.payload")]
    [InlineData("table.field.event.timestamp=id", "c", "must be a timestamp")]
    public void An_outbox_that_does_not_fit_the_keys_is_a_fault_of_the_record(string keys, string operation, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<DataException>(() => Create("EventRouter", keys)(Change(operation))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("EventRouter", "route.topic.regex=(")]
    [InlineData("EventRouter", "table.fields.additional.placement=a:body")]
    [InlineData("ExtractNewRecordState", "add.fields=a:b:c")]
    public void Invalid_keys_are_named(string name, string keys) =>
        Assert.Equal(keys.Split('=')[0], Assert.Throws<ConfigException>(() => Create(name, keys)).Key);

    private static Transformation Create(string name, string keys) =>
        Plugins.CreateTransformation(
            name,
            keys.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(static key => key.Split('='))
                .ToDictionary(static key => key[0], static key => key[1])
        );

    private static SourceRecord Change(string operation, string? payload = null)
    {
        Struct row = new(Row, [1, "orders", "a", payload]);
        Schema schema = EventSchemas.Envelope("shop.outbox.Envelope", Row);
        Struct envelope = new(
            schema,
            [operation == "d" ? row : null, operation == "d" ? null : row, null, null, operation, 1L, null, null]
        );
        return new(new Dictionary<string, object?>(), null, "shop.outbox") { ValueSchema = schema, Value = envelope };
    }
}
