namespace Moldau.Connect.Sinks.Tests;

public sealed class DebeziumSinkTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    private const string Copy = "shop_public_orders";

    private static readonly Schema Key = Schema.Struct(("id", Schema.Int32));
    private static readonly Schema Source = Schema.Struct(("schema", Schema.String), ("table", Schema.String));

    private static readonly Schema Envelope = Schema.Struct(
        ("before", Order.Optional()),
        ("after", Order.Optional()),
        ("source", Source),
        ("op", Schema.String)
    );

    [Theory]
    [InlineData(Copy)]
    [InlineData("copy_orders", "table.name.format=Copy_${source.table}")]
    [InlineData("\"Copy_orders\"", "collection.name.format=${source.schema}.Copy_${source.table}", "quote.identifiers=true")]
    public async Task Change_events_are_applied_without_a_transformation(string table, params string[] settings)
    {
        await using SinkTaskDriver sink = await Debezium(["delete.enabled=true", "truncate.enabled=true", .. settings]).Started();

        await sink.PutAsync([
            Change(0, "t"),
            Change(1, "r", 9, "truncated"),
            Change(2, "t"),
            Change(3, "c", 1, "a"),
            Change(4, "c", 2, "b"),
            Change(5, "u", 1, "new"),
            Change(6, "d", 2),
            Change(7, "d", 2) with
            {
                ValueSchema = null,
                Value = null,
            },
            Change(8, "m"),
        ]);

        Assert.Equal(["(1,new)"], await Rows(table));
        Assert.Equal(9, Commits[Orders].Offset);
    }

    [Theory]
    [InlineData("t", 1, "truncate.enabled=true", "delete.enabled=true")]
    [InlineData("t", 2, "the topic has 2 partitions", "truncate.enabled=true")]
    [InlineData("d", 1, "set delete.enabled", "truncate.enabled=true")]
    public async Task A_removal_that_cannot_be_applied_makes_the_task_wait(string operation, int partitions, string cause, string setting)
    {
        await using SinkTaskDriver sink = await Debezium(setting, "errors.tolerance=all").Started();
        sink.Topics["orders"] = new(new(1, 1), partitions);

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() =>
            sink.PutAsync([Change(0, "c", 1, "a"), Change(1, operation, operation == "d" ? 1 : null)])
        );

        Assert.Contains(cause, wait.Message, StringComparison.Ordinal);
        Assert.Equal(["(1,a)"], await Rows(Copy));
    }

    [Fact]
    public async Task Flat_records_and_lists_of_fields_work_and_deletes_can_be_turned_off()
    {
        await using SinkTaskDriver sink = await Debezium("delete.enabled=false", "field.exclude.list=other:id,shop.public.orders:item")
            .Started();

        await sink.PutAsync([Change(0, "c", 1) with { ValueSchema = Order, Value = new Struct(Order, [1, "a"]) }, Change(1, "d", 1)]);

        Assert.Equal(["(1)"], await Rows(Copy));
    }

    [Fact]
    public async Task The_truncation_of_one_shard_leaves_the_table_that_all_share()
    {
        await Sql($"CREATE TABLE {Copy} (id int, __dbz__physicalTableIdentifier text); INSERT INTO {Copy} VALUES (1, 'other')");
        await using SinkTaskDriver sink = await Debezium("truncate.enabled=true").Started();

        await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([Change(0, "t")]));

        Assert.Equal(["(1,other)"], await Rows(Copy));
    }

    [Theory]
    [InlineData("orders", "topics=orders,returns")]
    [InlineData("returns", "topics.regex=.*")]
    public async Task A_truncation_leaves_a_table_that_several_topics_fill(string origin, string subscription)
    {
        await using SinkTaskDriver sink = await Debezium("truncate.enabled=true", "collection.name.format=both_kinds", subscription)
            .Started();
        SinkRecord insertion = Change(0, "c", 1, "a");
        SinkRecord routed = new(new(origin, 0), 0)
        {
            KeySchema = insertion.KeySchema,
            Key = insertion.Key,
            ValueSchema = insertion.ValueSchema,
            Value = insertion.Value,
        };

        await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([routed, Change(1, "t")]));

        Assert.Equal(["(1,a)"], await Rows("both_kinds"));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_change_of_the_key_keeps_an_unchanged_value_wherever_the_batch_ends(int firstBatch)
    {
        Header[] newKey = [new("__debezium.newkey", null, new Dictionary<object, object?> { ["id"] = (sbyte)2 })];
        SinkRecord[] records =
        [
            Change(0, "c", 1, "long"),
            Change(1, "d", 1) with
            {
                Headers = newKey,
            },
            Change(2, "d", 1) with
            {
                ValueSchema = null,
                Value = null,
                Headers = newKey,
            },
            Change(3, "c", 2, "__debezium_unavailable_value"),
        ];
        await using SinkTaskDriver sink = await Debezium("delete.enabled=true").Started();

        await sink.PutAsync(records[..firstBatch]);
        await sink.PutAsync(records[(int)Commits[Orders].Offset..]);
        List<string> rows = await Rows(Copy);
        Commits[Orders] = new(0, Note: null);
        await sink.StartAsync();
        await sink.PutAsync(records);

        Assert.Equal(["(2,long)"], rows);
        Assert.Equal(rows, await Rows(Copy));
    }

    [Theory]
    [InlineData("shop.public_orders")]
    [InlineData("shop.public.Orders")]
    public async Task Two_topics_whose_names_give_one_table_are_not_mixed(string other)
    {
        await using SinkTaskDriver sink = await Debezium().Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() =>
            sink.PutAsync([Change(0, "c", 1, "a"), Change(1, "c", 1, "b") with { Topic = other }])
        );

        Assert.Contains("would share the table", wait.Message, StringComparison.Ordinal);
        Assert.Equal(["(1,a)"], await Rows(Copy));
    }

    private static SinkRecord Change(long offset, string operation, int? id = null, string? item = null) =>
        new(Orders, offset)
        {
            Topic = "shop.public.orders",
            KeySchema = id is null ? null : Key,
            Key = id is null ? null : new Struct(Key, [id]),
            ValueSchema = Envelope,
            Value = new Struct(
                Envelope,
                [null, item is null ? null : new Struct(Order, [id, item]), new Struct(Source, ["public", "orders"]), operation]
            ),
        };

    private SinkTaskDriver Debezium(params string[] settings) =>
        Driver([
            "connector.class=io.debezium.connector.jdbc.JdbcSinkConnector",
            "connection.username=postgres",
            "insert.mode=upsert",
            "primary.key.mode=record_key",
            "schema.evolution=basic",
            .. settings,
        ]);
}
