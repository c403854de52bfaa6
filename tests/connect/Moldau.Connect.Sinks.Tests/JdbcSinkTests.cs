namespace Moldau.Connect.Sinks.Tests;

public sealed class JdbcSinkTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    [Fact]
    public async Task Every_type_arrives_in_a_created_table()
    {
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync(FullAndEmpty);

        Assert.Equal(
            [
                """{"id":1,"i8":-8,"i16":300,"i64":-9223372036854775808,"f32":1.5,"f64":1e-07,"flag":true,"text":"Grüße 😀 \"x\" \\","raw":"\\x00ff","amount":-12345678901234567890.25,"day":"2024-02-03","clock":"01:02:03.004","moment":"2024-02-03T04:05:06.789","words":["a,b",null,"NULL"],"counts":{"k": 7},"points":[{"x": 1, "tags": ["p", null]}, {"x": 2, "tags": []}],"status":"paid"}""",
                """{"id":2,"i8":null,"i16":null,"i64":null,"f32":null,"f64":null,"flag":null,"text":null,"raw":null,"amount":null,"day":null,"clock":null,"moment":null,"words":null,"counts":null,"points":null,"status":null}""",
            ],
            await Sql("SELECT row_to_json(o)::text FROM orders o ORDER BY id")
        );
    }

    [Fact]
    public async Task Changes_of_one_key_end_on_the_newest_and_an_added_field_becomes_a_column()
    {
        await using SinkTaskDriver sink = await Sink("delete.enabled=true").Started();

        await sink.PutAsync([
            Record(0, null, key: 9),
            OrderAt(1, 1, "a"),
            OrderAt(2, 1, "b"),
            OrderAt(3, 2, "c"),
            Record(4, null, key: 2),
            Record(5, null, key: 1),
            OrderAt(6, 1, "d"),
            Record(7, new Struct(OrderWithPrice, [3, "e", 5L])),
        ]);

        Assert.Equal(["(1,d,)", "(3,e,5)"], await Rows());
    }

    [Fact]
    public async Task Updates_change_only_existing_rows_and_inserts_can_be_keyed_by_their_offset()
    {
        await Sql("CREATE TABLE orders (id int PRIMARY KEY, item text); INSERT INTO orders VALUES (1, 'old')");
        await using SinkTaskDriver updating = await Sink("insert.mode=update", "pk.mode=record_value").Started();
        await using SinkTaskDriver inserting = await Sink(
                "name=log",
                "insert.mode=insert",
                "pk.mode=kafka",
                "pk.fields=",
                "table.name.format=public.${topic}_LOG",
                "quote.sql.identifiers=never"
            )
            .Started();

        await updating.PutAsync([OrderAt(0, 1, "new"), OrderAt(1, 2, "absent")]);
        await inserting.PutAsync([OrderAt(0, 1, "a"), OrderAt(1, 1, "a")]);

        Assert.Equal(["(1,new)"], await Rows());
        Assert.Equal(["(orders,0,0,1,a)", "(orders,0,1,1,a)"], await Rows("orders_log"));
    }

    [Fact]
    public async Task A_value_that_is_too_large_for_an_index_is_a_bad_record()
    {
        await Sql("CREATE TABLE orders (id int PRIMARY KEY, item text UNIQUE)");
        await using SinkTaskDriver sink = await Sink("errors.tolerance=all").Started();

        await sink.PutAsync([OrderAt(0, 0, Noise(4000)), OrderAt(1, 1, "a"), OrderAt(2, 2, Noise(40_000))]);

        Assert.Equal([0, 2], sink.DeadLetters.Select(static letter => letter.Record.Offset));

        static string Noise(int length) => new Random(1).GetHexString(length);
    }

    [Theory]
    [InlineData("varchar(3)")]
    [InlineData("code")]
    public async Task Bad_rows_are_found_in_a_batch_and_never_cut_to_fit(string type)
    {
        await Sql("CREATE DOMAIN short AS varchar(3); CREATE DOMAIN code AS short");
        await Sql($"CREATE TABLE orders (id int PRIMARY KEY CHECK (id <> 40), item {type})");
        await using SinkTaskDriver sink = await Sink("errors.tolerance=all").Started();

        await sink.PutAsync([
            .. Enumerable
                .Range(0, 100)
                .Select(static id =>
                    OrderAt(
                        id,
                        id,
                        id == 7 ? "long"
                            : id == 8 ? "\0"
                            : "ok"
                    )
                ),
            OrderAt(100, 1, "late"),
        ]);

        Assert.Equal([7, 8, 40, 100], sink.DeadLetters.Select(static letter => letter.Record.Offset));
        Assert.Equal(["97"], await Sql("SELECT count(*)::text FROM orders WHERE item = 'ok'"));
    }

    [Theory]
    [InlineData("CREATE TABLE orders (id int, item text)", "no unique or exclusion constraint")]
    [InlineData("CREATE TABLE orders (id int PRIMARY KEY, item text) PARTITION BY RANGE (id)", "no partition")]
    [InlineData(
        "CREATE TABLE orders (id int PRIMARY KEY, item text); ALTER DATABASE $DB SET default_transaction_read_only = on",
        "read-only"
    )]
    public async Task A_fault_of_the_database_makes_no_dead_letters(string setup, string cause)
    {
        await Sql(setup.Replace("$DB", Database, StringComparison.Ordinal));
        await using SinkTaskDriver sink = await Sink("errors.tolerance=all", "auto.create=false", "auto.evolve=false").Started();

        RetriableException failure = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync([OrderAt(0, 1, "a")]));

        Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task A_refused_login_is_a_passing_failure_without_the_password()
    {
        await using SinkTaskDriver sink = Sink("connection.user=nobody", "connection.password=hunter2");

        RetriableException failure = await Assert.ThrowsAsync<RetriableException>(() => sink.StartAsync());

        Assert.Contains("nobody", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", failure.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_and_defaults_from_records_stay_data()
    {
        const string Name = "x\"; DROP TABLE kept; -- @p $1";
        await Sql("CREATE TABLE kept ()");
        Schema schema = Schema.Struct(("id", Schema.Int32), (Name, Schema.String with { DefaultValue = "\\'); DROP TABLE kept; --" }));
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync([Record(0, new Struct(schema, [1, "v"])) with { Topic = Name }]);

        Assert.Equal(
            ["kept", "moldau_sink_offsets", Name],
            await Sql("SELECT tablename::text FROM pg_tables WHERE schemaname = 'public' ORDER BY 1")
        );
    }

    [Fact]
    public async Task Strings_and_the_times_of_Debezium_take_the_types_of_existing_columns()
    {
        await Sql(
            "CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE orders (id int PRIMARY KEY, u uuid, m mood, c char(3), at timestamp, never timestamp, old date)"
        );
        Schema micros = Schema.Int64 with { Name = "io.debezium.time.MicroTimestamp" };
        Schema schema = Schema.Struct(
            ("id", Schema.Int32),
            ("U", Schema.String),
            ("m", Schema.String),
            ("c", Schema.String),
            ("at", micros),
            ("never", micros),
            ("old", Schema.Date)
        );
        await using SinkTaskDriver sink = await Sink().Started();

        await sink.PutAsync([
            Record(0, new Struct(schema, [1, $"{Guid.Empty}", "ok", "abc", -1L, long.MaxValue, Instant.FromDays(-719_528)])),
        ]);

        Assert.Equal([$"(1,{Guid.Empty},ok,abc,\"1969-12-31 23:59:59.999999\",infinity,\"0001-01-01 BC\")"], await Rows());
    }
}
