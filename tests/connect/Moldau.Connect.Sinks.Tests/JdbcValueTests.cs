namespace Moldau.Connect.Sinks.Tests;

/// <summary>Tests that a value arrives with its meaning, or not at all.</summary>
public sealed class JdbcValueTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    private const string Placeholder = "__debezium_unavailable_value";

    private static readonly Schema VariableScale = Schema.Struct(("scale", Schema.Int32), ("value", Schema.Bytes)) with
    {
        Name = "io.debezium.data.VariableScaleDecimal",
    };

    private static readonly Struct Price = new(VariableScale, [2, new byte[] { 1, 199 }]);

    private long offset;

    [Fact]
    public async Task The_default_types_of_Debezium_get_real_columns()
    {
        Schema nested = Schema.Struct(("prices", Schema.Array(VariableScale.Optional())), ("n", Schema.Int32));
        (Schema Schema, object Value, string Stored)[] cases =
        [
            (VariableScale, Price, "numeric 4.55"),
            (Schema.Array(VariableScale.Optional()), new object?[] { Price, null }, "numeric[] {4.55,NULL}"),
            (nested, new Struct(nested, [new object?[] { Price, null }, 7]), """jsonb {"n": 7, "prices": [4.55, null]}"""),
            (Time(Schema.Int32, "Date"), 19_756, "date 2024-02-03"),
            (Time(Schema.Int32, "Date"), 2146033979, "date infinity"),
            (Time(Schema.Int32, "Time"), 3_723_004, "time without time zone 01:02:03.004"),
            (Time(Schema.Int64, "MicroTime"), 86_400_000_000, "time without time zone 24:00:00"),
            (Time(Schema.Int64, "Timestamp"), 1_706_933_106_789, "timestamp without time zone 2024-02-03 04:05:06.789"),
            (Time(Schema.Int64, "MicroTimestamp"), -1L, "timestamp without time zone 1969-12-31 23:59:59.999999"),
            (Time(Schema.Int64, "NanoTimestamp"), long.MinValue, "timestamp without time zone -infinity"),
            (Time(Schema.Int64, "MicroDuration"), -90_000_001L, "interval -00:01:30.000001"),
            (Time(Schema.String, "Interval"), "P1Y2M-3DT4H5M6.7S", "interval 1 year 2 mons -3 days +04:05:06.7"),
            (
                Time(Schema.String, "ZonedTimestamp"),
                "2024-02-03T04:05:06.123456Z",
                "timestamp with time zone 2024-02-03 04:05:06.123456+00"
            ),
            (Time(Schema.String, "ZonedTimestamp"), "-0043-03-15T12:00:00Z", "timestamp with time zone 0044-03-15 12:00:00+00 BC"),
            (Time(Schema.String, "ZonedTimestamp"), "+12345-01-01T00:00:00Z", "timestamp with time zone 12345-01-01 00:00:00+00"),
            (Time(Schema.String, "ZonedTime"), "04:05:06Z", "time with time zone 04:05:06+00"),
            (Time(Schema.String, "IsoDate"), "2024-02-03Z", "date 2024-02-03"),
            (Schema.String with { Name = "io.debezium.data.Json" }, """{"b": 1,  "a": 2}""", """json {"b": 1,  "a": 2}"""),
        ];
        await using SinkTaskDriver sink = await Sink().Started();

        foreach ((Schema schema, object value, string stored) in cases)
        {
            await PutAsync(sink, schema, value);
            Assert.Equal([stored], await Sql($"SELECT pg_typeof(v) || ' ' || v::text FROM t{offset}"));
        }
    }

    [Fact]
    public async Task A_value_that_its_column_keeps_is_written()
    {
        (string Column, Schema Schema, object Value, string Stored)[] cases =
        [
            ("int", Schema.String, "-123", "-123"),
            ("smallint", Schema.Int64, -32768L, "-32768"),
            ("int", Schema.Float64, 4.0, "4"),
            ("real", Schema.Float64, 0.1, "0.1"),
            ("float8", Schema.Decimal(2), BigDecimal.Parse("4.55"), "4.55"),
            ("numeric(4,2)", Schema.Decimal(3), BigDecimal.Parse("99.990"), "99.99"),
            ("numeric(4,2)", Schema.String, "NAN", "NaN"),
            ("numeric", Schema.Float64, 1e-7, "0.00000010"),
            ("jsonb", VariableScale, Price, "4.55"),
            ("bigint", Time(Schema.Int64, "MicroTimestamp"), 5L, "5"),
            ("date", Schema.Timestamp, Instant.FromDays(1), "1970-01-02"),
            ("timestamp(0)", Schema.String, "2024-02-03T04:05:06.000Z", "2024-02-03 04:05:06"),
            ("timestamptz", Schema.String, "2024-02-03 04:05:06+02:00", "2024-02-03 02:05:06+00"),
            ("boolean", Schema.Int16, (short)1, "true"),
            ("varchar(2)", Schema.String, "😀 ", "😀 "),
        ];
        await using SinkTaskDriver sink = await Sink("auto.evolve=false").Started();

        foreach ((string column, Schema schema, object value, string stored) in cases)
        {
            await PutAsync(sink, schema, value, column);
            Assert.Equal([stored], await Sql($"SELECT v::text FROM t{offset}"));
        }
    }

    [Fact]
    public async Task A_value_that_its_column_would_change_waits_unless_a_key_accepts_that()
    {
        (string Column, Schema Schema, object Value, string Effect, string? Accepted)[] cases =
        [
            ("int", Schema.String, "00123", "spelling", "123"),
            ("int", Schema.String, "A-1", "no number", null),
            ("int", Schema.Float64, 4.5, "round", "5"),
            ("smallint", Schema.Int32, 32768, "overflow", null),
            ("real", Schema.Float64, 0.123456789, "round", "0.12345679"),
            ("real", Schema.Float64, 1e300, "overflow", null),
            ("float8", Schema.Int64, (1L << 53) + 1, "round", "9.007199254740992e+15"),
            ("numeric(4,1)", VariableScale, Price, "round", "4.6"),
            ("numeric(2,2)", VariableScale, Price, "overflow", null),
            ("numeric(4,1)[]", Schema.Array(Schema.Float64), new object?[] { 1.5, 1.25 }, "round", "{1.5,1.3}"),
            ("timestamp", Schema.Int64, 1_760_000_101L, "no unit", "176000-01-01 00:00:00"),
            ("timestamp", Schema.String, "1760000101", "guess", "176000-01-01 00:00:00"),
            ("timestamp", Schema.String, "2024-02-03T04:05:06+02:00", "offset", "2024-02-03 04:05:06"),
            ("timestamp(0)", Schema.Timestamp, new Instant(1600), "round", "1970-01-01 00:00:02"),
            ("timestamp", Time(Schema.Int64, "NanoTimestamp"), 1001L, "round", "1970-01-01 00:00:00.000001"),
            ("date", Schema.Timestamp, new Instant(1), "time of day", "1970-01-01"),
            ("date", Schema.String, "2024-02-03T04:05:06Z", "time of day", "2024-02-03"),
            ("date", Schema.Time, new Instant(1), "that type", null),
            ("boolean", Schema.String, "y", "true or false", "true"),
            ("int", Schema.Boolean, true, "that type", null),
            ("text", Schema.Bytes, new byte[] { 65 }, "hexadecimal", @"\x41"),
            ("varchar(2)", Schema.String, "ab  ", "cut", "ab"),
        ];
        await using SinkTaskDriver strict = await Sink("auto.evolve=false", "errors.tolerance=all").Started();
        await using SinkTaskDriver lossy = await Sink("name=lossy", "auto.evolve=false", "errors.tolerance=all", "moldau.lossy.columns=v")
            .Started();

        foreach ((string column, Schema schema, object value, string effect, string? accepted) in cases)
        {
            MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => PutAsync(strict, schema, value, column));
            Assert.Contains(effect, wait.Message, StringComparison.Ordinal);
            Assert.Equal(accepted is not null, wait.Message.Contains("moldau.lossy.columns=v", StringComparison.Ordinal));
            Exception? failure = await Xunit.Record.ExceptionAsync(() => PutAsync(lossy, schema, value, column));
            Assert.Equal(accepted is null, failure is MismatchException);
            Assert.Equal(accepted, (await Sql($"SELECT v::text FROM t{offset}")).SingleOrDefault());
        }
    }

    [Theory]
    [InlineData("timestamp", "2024-02-03 05:05:06.789")]
    [InlineData("timestamptz", "2024-02-03 04:05:06.789+00")]
    public async Task A_time_zone_applies_to_columns_that_have_none(string column, string stored)
    {
        await using SinkTaskDriver sink = await Sink("db.timezone=Europe/Prague").Started();

        await PutAsync(sink, Schema.Timestamp, new Instant(1_706_933_106_789), column);

        Assert.Equal([stored], await Sql("SELECT v::text FROM t1"));
    }

    [Theory]
    [InlineData("upsert")]
    [InlineData("update")]
    public async Task The_placeholder_of_an_unchanged_value_leaves_its_column_as_it_is(string mode)
    {
        Schema schema = Schema.Struct(("id", Schema.Int32), ("body", Schema.String), ("raw", Schema.Bytes), ("n", Schema.Int32));
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(Placeholder);
        await Sql(
            "CREATE TABLE orders (id int PRIMARY KEY, body jsonb NOT NULL, raw bytea, n int); INSERT INTO orders VALUES (1, '0', '', 0)"
        );
        await using SinkTaskDriver sink = await Sink($"insert.mode={mode}").Started();

        await sink.PutAsync([
            Record(0, new Struct(schema, [1, "1", new byte[] { 1 }, 1])),
            Record(1, new Struct(schema, [1, Placeholder, new byte[] { 2 }, 2])),
            Record(2, new Struct(schema, [1, Placeholder, bytes, 3])),
            Record(3, new Struct(schema, [1, Placeholder, bytes, 4])),
        ]);

        Assert.Equal([@"1 \x02 4"], await Sql("SELECT concat_ws(' ', body, raw, n) FROM orders"));
    }

    [Theory]
    [InlineData("upsert")]
    [InlineData("insert")]
    public async Task A_placeholder_in_a_new_row_waits_unless_a_key_accepts_the_loss(string mode)
    {
        SinkRecord[] records = [OrderAt(0, 1, "a"), OrderAt(1, 2, Placeholder)];
        await using SinkTaskDriver strict = await Sink($"insert.mode={mode}", "errors.tolerance=all").Started();
        await using SinkTaskDriver lossy = await Sink($"insert.mode={mode}", "moldau.lossy.columns=item").Started();

        MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => strict.PutAsync(records));
        await lossy.PutAsync(records[1..]);

        Assert.Contains("moldau.lossy.columns=item", wait.Message, StringComparison.Ordinal);
        Assert.Equal(["(1,a)", "(2,)"], await Rows());
    }

    private static Schema Time(Schema schema, string name) => schema with { Name = "io.debezium.time." + name };

    // Each value goes to a table of its own, which is named after its offset.
    private async Task PutAsync(SinkTaskDriver sink, Schema schema, object value, string? column = null)
    {
        offset++;
        if (column is not null)
            await Sql($"CREATE TABLE t{offset} (id int PRIMARY KEY, v {column})");
        Struct row = new(Schema.Struct(("id", Schema.Int32), ("v", schema)), [1, value]);
        await sink.PutAsync([Record(offset, row) with { Topic = $"t{offset}" }]);
    }
}
