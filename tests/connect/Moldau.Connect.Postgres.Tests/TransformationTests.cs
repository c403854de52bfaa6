using System.Buffers;
using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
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

    [Theory]
    [InlineData("""{"a": [{"x": 1}, {"x": 2}]}""", true)]
    [InlineData("""{"a": [{"x": 1}, {"y": 2}]}""", false)]
    [InlineData("""{"a": [{"x": 1}, {"y": 2}, null]}""", true)]
    public void Objects_of_an_array_that_differ_are_required_as_in_Debezium(string payload, bool isOptional)
    {
        ConnectRecord expanded = Create("EventRouter", "table.expand.json.payload=true")(Change("c", payload))!;

        Assert.Equal(isOptional, expanded.ValueSchema!.Field("a")!.Schema.ValueSchema!.IsOptional);
        ((Struct)expanded.Value!).Validate();
    }

    [Theory]
    [InlineData("", "Struct{id=1,__dbz__physicalTableIdentifier=shop.public.orders_7}")]
    [InlineData(@"key.field.name=shard key.field.regex=.*_(\d+) key.field.replacement=s$1", "Struct{id=1,shard=s7}")]
    [InlineData("key.enforce.uniqueness=false", "Struct{id=1}")]
    public void Shards_share_a_topic_with_its_names_of_schemas(string keys, string key)
    {
        Transformation route = Create("ByLogicalTableRouter", $@"topic.regex=(.*)_\d+ topic.replacement=$1 {keys}");
        Struct id = new(Schema.Struct(("id", Schema.Int32)), [1]);
        SourceRecord change = Change("c") with { Topic = "shop.public.orders_7", KeySchema = id.Schema, Key = id };

        ConnectRecord routed = route(change)!;

        Assert.Equal(("shop.public.orders", key, key), (routed.Topic, Text(routed.Key), Text(route(change with { Value = null })!.Key)));
        Assert.Equal(
            ["shop.public.orders.Key", "shop.public.orders.Envelope", "shop.public.orders.Value"],
            [routed.KeySchema!.Name, routed.ValueSchema!.Name, After((SourceRecord)routed).Schema.Name]
        );
        Assert.Equal(Text(change.Value), Text(routed.Value));
        Assert.Equal("other", route(change with { Topic = "other" })!.Topic);
    }

    [Fact]
    public async Task Bytes_pass_the_binary_converter_and_other_values_need_its_delegate()
    {
        Dictionary<string, string> keys = new()
        {
            ["delegate.converter.type"] = "JsonConverter",
            ["delegate.converter.type.schemas.enable"] = "false",
        };
        using Converter both = Plugins.CreateConverter("io.debezium.converters.BinaryDataConverter", keys, ConverterRoles.Value);
        using Converter alone = Plugins.CreateConverter("BinaryDataConverter", new Dictionary<string, string>(), ConverterRoles.Value);
        ArrayBufferWriter<byte> bytes = new();

        await both.FromConnectDataAsync("t", Schema.Bytes, "raw "u8.ToArray(), bytes, Token);
        await both.FromConnectDataAsync("t", Schema.String, "text", bytes, Token);

        Assert.False(await alone.FromConnectDataAsync("t", null, null, bytes, Token));
        Assert.Equal("raw \"text\""u8.ToArray(), bytes.WrittenSpan.ToArray());
        await Assert.ThrowsAsync<DataException>(async () => await alone.FromConnectDataAsync("t", Schema.String, "text", bytes, Token));
    }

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
