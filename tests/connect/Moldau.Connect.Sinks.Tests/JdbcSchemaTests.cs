namespace Moldau.Connect.Sinks.Tests;

/// <summary>Tests that a schema which does not fit is followed or waited for, and never skipped.</summary>
public sealed class JdbcSchemaTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    private static readonly Schema Strict = Schema.Struct(("id", Schema.Int32), ("item", Schema.String));

    private static readonly Dictionary<string, Struct> Changes = new()
    {
        ["dropped column"] = new(Schema.Struct(("id", Schema.Int32)), [2]),
        ["dropped NOT NULL"] = new(Order, [2, null]),
        ["wider key"] = new(Schema.Struct(("id", Schema.Int64), ("item", Schema.String)), [5_000_000_000, "b"]),
        ["decimal key"] = new(Schema.Struct(("id", Schema.Decimal(1)), ("item", Schema.String)), [BigDecimal.Parse("2.5"), "b"]),
    };

    [Theory]
    [InlineData("dropped column", "has no such field", "(2,)")]
    [InlineData("dropped NOT NULL", "its field is optional", "(2,)")]
    [InlineData("wider key", "would overflow", "(5000000000,b)")]
    [InlineData("decimal key", "would round", "(2.5,b)")]
    public async Task A_change_at_the_source_is_waited_for_or_followed(string change, string cause, string row)
    {
        SinkRecord[] records = [Record(0, new Struct(Strict, [1, "a"])), Record(1, Changes[change])];
        await using SinkTaskDriver waiting = await Sink("pk.mode=record_value", "errors.tolerance=all", "auto.evolve=false").Started();
        await using SinkTaskDriver following = await Sink("pk.mode=record_value", "errors.tolerance=all").Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => waiting.PutAsync(records));
        Assert.Equal(1, Commits[Orders].Offset);
        await following.PutAsync(records[1..]);

        Assert.Matches($"{cause}.*auto.evolve=true", wait.Message);
        Assert.Equal(["(1,a)", row], await Rows());
        Assert.Empty(waiting.DeadLetters.Concat(following.DeadLetters));
    }

    [Theory]
    [InlineData("names 'ID', but the fields of the value are id, item", "pk.mode=record_value", "pk.fields=ID")]
    [InlineData("the field is spelled 'item'", "fields.whitelist=id,Item")]
    [InlineData("needs one name", "pk.fields=")]
    [InlineData("does not exist", "auto.create=false")]
    [InlineData("cannot be a name", "table.name.format=a..b")]
    [InlineData("must be a struct", "transforms=x", "transforms.x.type=ExtractField$Value", "transforms.x.field=item")]
    public async Task A_configuration_that_fits_no_record_skips_none(string cause, params string[] settings)
    {
        await using SinkTaskDriver sink = await Sink(["errors.tolerance=all", .. settings]).Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => sink.PutAsync([OrderAt(0, 1, "a")]));

        Assert.Contains(cause, wait.Message, StringComparison.Ordinal);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task An_added_column_fills_old_rows_with_a_constant_default_but_not_with_a_stand_in()
    {
        Schema added = Schema.Struct(
            ("id", Schema.Int32),
            ("state", Schema.String with { DefaultValue = "new" }),
            ("at", Schema.Timestamp with { DefaultValue = new Instant(0) }),
            ("uid", Schema.String with { Name = "io.debezium.data.Uuid", DefaultValue = $"{Guid.Empty}" })
        );
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync([OrderAt(0, 1, "a"), Record(1, new Struct(added, [2, "x", new Instant(1), $"{Guid.AllBitsSet}"]))]);

        Assert.Equal("(1,a,new,,)", (await Rows())[0]);
    }

    [Fact]
    public async Task A_required_column_that_a_trigger_fills_needs_no_field()
    {
        await Sql(
            "CREATE TABLE orders (id int PRIMARY KEY, item text, stamp int NOT NULL); "
                + "CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.stamp = 7; RETURN NEW; END$$; "
                + "CREATE TRIGGER stamp BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION stamp()"
        );
        await using SinkTaskDriver sink = await Sink("auto.evolve=false").Started();

        await sink.PutAsync([OrderAt(0, 1, "a")]);

        Assert.Equal(["(1,a,7)"], await Rows());
    }

    [Fact]
    public async Task A_running_task_follows_a_column_that_was_widened_or_narrowed()
    {
        Schema schema = Schema.Struct(("id", Schema.Int32), ("size", Schema.Float64), ("at", Schema.Timestamp));
        await Sql("CREATE TABLE orders (id int PRIMARY KEY, size real, at date)");
        await using SinkTaskDriver sink = await Sink("auto.evolve=false", "moldau.lossy.columns=orders.at").Started();
        await sink.PutAsync([Record(0, new Struct(schema, [1, 0.5, new Instant(1000)]))]);

        await Sql("ALTER TABLE orders ALTER at TYPE timestamp");
        await sink.PutAsync([Record(1, new Struct(schema, [2, 0.5, new Instant(1000)]))]);
        await Sql("ALTER TABLE orders ALTER size TYPE float8");
        await sink.PutAsync([Record(2, new Struct(schema, [3, 0.123456789012, new Instant(1000)]))]);
        List<string> rows = await Rows();
        await Sql("ALTER TABLE orders ALTER size TYPE real");

        await Assert.ThrowsAsync<MismatchException>(() =>
            sink.PutAsync([Record(3, new Struct(schema, [4, 0.123456789012, new Instant(0)]))])
        );
        Assert.Equal(
            ["(1,0.5,\"1970-01-01 00:00:00\")", "(2,0.5,\"1970-01-01 00:00:01\")", "(3,0.123456789012,\"1970-01-01 00:00:01\")"],
            rows
        );
        Assert.Equal(3, (await Rows()).Count);
    }
}
