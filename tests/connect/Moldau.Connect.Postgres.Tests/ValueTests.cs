using System.Text;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>What the golden records cannot show: where Debezium loses values, and what depends on the server.</summary>
public sealed class ValueTests(Servers servers)
{
    [Theory]
    [InlineData("", "t")]
    [InlineData("skipped.operations=t", "")]
    [InlineData("truncate.handling.mode=skip", "")]
    public async Task A_truncation_has_its_record_unless_it_is_skipped(string setting, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); CREATE TABLE other (id int PRIMARY KEY)",
            "table.include.list=public.items",
            setting
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.SqlAsync("TRUNCATE other", "TRUNCATE other, items");

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Empty(capture.Warnings);
    }

    [Theory]
    [InlineData("", "Struct{id=1,p=(1,x),l=1/2,m=[1.50],x=[<a/>]}")]
    [InlineData("include.unknown.datatypes=false", "Struct{id=1}")]
    public async Task A_column_of_an_unknown_type_arrives_as_its_text(string setting, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            """
            CREATE TYPE pair AS (a int, b text); CREATE TABLE items (id int PRIMARY KEY, p pair, l pg_lsn, m money[], x xml[]);
            INSERT INTO items VALUES (1, (1, 'x'), '1/2', '{1.5}', '{<a/>}')
            """,
            setting
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = 1");

        Assert.Equal([expected, expected], (await capture.DrainAsync()).Select(static record => Text(After(record))));
    }

    [Theory]
    [InlineData("ALTER TABLE items RENAME id TO number")]
    [InlineData("ALTER TABLE items RENAME id TO number; ALTER TABLE items DROP a; ALTER TABLE items RENAME b TO c")]
    [InlineData("DROP TABLE items")]
    public async Task With_a_full_identity_changes_keep_the_key_of_their_time(string ddl)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (a int, id int PRIMARY KEY, b int); ALTER TABLE items REPLICA IDENTITY FULL"
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (1, 2, 3); DELETE FROM items", ddl);

        await capture.StartAsync();

        Assert.Equal(Enumerable.Repeat("Struct{id=2}", 3), (await capture.DrainAsync()).Select(static record => Text(record.Key)));
    }

    [Theory]
    [InlineData("reselector.")]
    [InlineData("post.processors.reselector.")]
    public async Task The_post_processor_reads_unchanged_large_values(string prefix)
    {
        await using Capture capture = await servers.NewAsync(
            """
            CREATE TABLE items (id int PRIMARY KEY, a text, b text, none text); ALTER TABLE items ALTER a SET STORAGE EXTERNAL, ALTER b SET STORAGE EXTERNAL;
            INSERT INTO items SELECT i, repeat('a', 3000), repeat('b', 3000) FROM generate_series(1, 2) i
            """,
            "snapshot.mode=no_data",
            "post.processors=reselector",
            $"{prefix}type=io.debezium.processors.reselect.ReselectColumnsPostProcessor",
            $"{prefix}reselect.columns.exclude.list=public.items:b"
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = id; DELETE FROM items WHERE id = 2");

        List<SourceRecord> records = await capture.DrainAsync();

        Assert.Equal($"Struct{{id=1,a={new string('a', 3000)},b=__debezium_unavailable_value}}", Text(After(records[0])));
        Assert.Equal("__debezium_unavailable_value", After(records[1]).Get("a"));
        Assert.DoesNotContain(PostgresKeys.All.Validate(capture.Config), problem =>
            problem.Key.StartsWith(prefix, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_plain_numeric_propagates_the_length_0_and_no_scale()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY, n numeric); INSERT INTO items VALUES (1)",
            "column.propagate.source.type=.*"
        );
        await capture.StartAsync();

        Schema schema = After((await capture.PollAsync(1))[0]).Schema.Field("n")!.Schema;

        Assert.Equal(
            ("0", null),
            (schema.Parameter("__debezium.source.column.length"), schema.Parameter("__debezium.source.column.scale"))
        );
    }

    [Fact]
    public async Task Changes_keep_their_key_and_NULLs_although_the_catalog_has_moved_on()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TYPE mood AS ENUM ('a'); CREATE TABLE items (id int PRIMARY KEY, n int, m mood); CREATE TABLE gone (id int PRIMARY KEY)"
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        await capture.SqlAsync(
            "INSERT INTO items VALUES (1, NULL, 'a'); INSERT INTO gone VALUES (2)",
            "UPDATE items SET n = 5; ALTER TABLE items ALTER n SET NOT NULL; ALTER TABLE items RENAME id TO number; DROP TABLE gone",
            "ALTER TYPE mood RENAME VALUE 'a' TO 'b'"
        );

        await capture.StartAsync();

        List<SourceRecord> records = await capture.DrainAsync();
        Assert.Equal(["Struct{id=1}", "Struct{id=2}", "Struct{id=1}"], records.Select(static record => Text(record.Key)));
        Assert.Equal(["Struct{id=1,m=a}", "Struct{id=2}", "Struct{id=1,n=5,m=a}"], records.Select(static record => Text(After(record))));
        Assert.All(records, static record => ((Struct)record.Value!).Validate());
    }

    [Fact]
    public async Task Large_values_come_from_the_old_row_if_the_identity_is_full()
    {
        await using Capture capture = await servers.NewAsync(
            """
            CREATE TABLE items (id int PRIMARY KEY, texts text[], numbers float8[] NOT NULL);
            ALTER TABLE items ALTER texts SET STORAGE EXTERNAL, ALTER numbers SET STORAGE EXTERNAL;
            INSERT INTO items SELECT 1, array_agg('x'::text), array_agg(1.5) FROM generate_series(1, 1000)
            """
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = 1");
        List<SourceRecord> records = await capture.SettleAsync();
        Assert.Contains("numbers is null", capture.CauseOf("public.items"), StringComparison.Ordinal);

        await capture.SqlAsync("ALTER TABLE items REPLICA IDENTITY FULL", "UPDATE items SET id = 2");
        records.AddRange(await capture.DrainAsync());

        Assert.Equal("Struct{id=1,texts=[__debezium_unavailable_value]}", Text(After(records[1])));
        Assert.Equal(After(records[0]).Values[1..].ToArray(), After(records[^1]).Values[1..].ToArray());
        Assert.Contains(capture.Warnings, static warning => warning.Contains("items.texts has a placeholder", StringComparison.Ordinal));
        // The other column has no room for a placeholder, so the table is read again now that the identity is full.
        Assert.Equal(After(records[^1]).Values.ToArray(), After(Assert.Single(await capture.SettleAsync())).Values.ToArray());
        Assert.Equal(["public.items Streaming"], capture.States);
    }

    [Fact]
    public async Task A_value_that_its_field_cannot_hold_makes_the_table_incomplete_until_the_mode_is_changed()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY, price numeric(5, 2) NOT NULL); INSERT INTO items VALUES (1, 'NaN')"
        );
        await capture.StartAsync();

        Struct row = After((await capture.SettleAsync())[0]);

        Assert.Equal((null, true), (row.Get("price"), row.Schema.Field("price")!.Schema.IsOptional));
        await capture.StartAsync();
        Assert.Matches("The column price .*Set decimal.handling.mode=string", capture.CauseOf("public.items"));
        await capture.With("decimal.handling.mode=string").StartAsync();
        Assert.Equal("NAN", After(Assert.Single(await capture.SettleAsync())).Get("price"));
        Assert.Equal(["public.items Streaming"], capture.States);
        await capture.With("decimal.handling.mode", "event.converting.failure.handling.mode=fail").StartFromAsync(null);
        await Assert.ThrowsAsync<ConnectException>(() => capture.PollAsync(1));
    }

    [Fact]
    public async Task An_array_of_enums_with_a_NULL_gives_a_record_that_converters_accept()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TYPE mood AS ENUM ('a'); CREATE TABLE items (id int PRIMARY KEY, m mood[]); INSERT INTO items VALUES (1, '{a,NULL}')"
        );
        await capture.StartAsync();

        Struct row = After((await capture.SettleAsync())[0]);

        row.Validate();
        Assert.Contains("The column m has a value", capture.CauseOf("public.items"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("USING INDEX items_code_key", "", "id")]
    [InlineData("DEFAULT", "message.key.columns=public.items:code", "code")]
    public async Task A_column_of_the_key_that_deletes_lack_is_named(string identity, string setting, string column)
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE TABLE items (id int PRIMARY KEY, code int NOT NULL UNIQUE); ALTER TABLE items REPLICA IDENTITY {identity}",
            setting
        );
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (1, 1)", "DELETE FROM items");

        Assert.Equal("c1 d0 -0", await capture.SettleBriefAsync());
        Assert.Contains($"{column} is in the key", capture.CauseOf("public.items"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_do_not_depend_on_the_settings_or_the_encoding_of_the_database()
    {
        const string row =
            "'2024-03-02 01:00+05', '1 day 2 hours', 0.1::float8 + 0.2, '\\x5c00', E'Gr\\u00fc\\\\N\\b\\f\\r\\x0b', 12345, '{{1,2},{3,4}}'";
        await using Capture first = await servers.NewAsync("SELECT 1");
        await first.SqlAsync(
            "CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1'",
            "ALTER DATABASE latin SET DateStyle = 'German'; ALTER DATABASE latin SET IntervalStyle = 'iso_8601'; ALTER DATABASE latin SET TimeZone = 'Asia/Kathmandu'",
            "ALTER DATABASE latin SET extra_float_digits = -3; ALTER DATABASE latin SET bytea_output = 'escape'"
        );
        await using Capture capture = first.Beside("latin").With("binary.handling.mode=hex", "decimal.handling.mode=string");
        await capture.SqlAsync(
            $"CREATE TABLE items (id int PRIMARY KEY, t timestamptz, i interval, f float8, b bytea, s text, n numeric(3, -2), a int[]); INSERT INTO items VALUES (1, {row})"
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = 1");

        Assert.Equal(
            Enumerable.Repeat(
                "Struct{id=1,t=2024-03-01T20:00:00.000000Z,i=93600000000,f=0.30000000000000004,b=5c00,s=Grü\\N\b\f\r\v,n=12300,a=[1, 2, 3, 4]}",
                2
            ),
            (await capture.DrainAsync()).Select(static record => Text(After(record)))
        );
    }

    [Fact]
    public async Task The_origin_of_a_replicated_transaction_is_in_its_source()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); SELECT pg_replication_origin_create('east')"
        );
        await capture.StartAsync();
        await capture.SqlAsync(
            "SELECT pg_replication_origin_session_setup('east')",
            "SELECT pg_replication_origin_xact_setup('0/10', now()); INSERT INTO items VALUES (1)"
        );

        Struct source = (Struct)((Struct)(await capture.PollAsync(1))[0].Value!).Get("source")!;

        Assert.Equal(("east", 16L), (source.Get("origin"), source.Get("origin_lsn")));
    }

    [Fact]
    public void Dates_are_read_and_written_as_DateTime_does()
    {
        Random random = new(1);
        for (int i = 0; i < 5000; i++)
        {
            DateTime time = new(random.NextInt64(DateTime.MaxValue.Ticks) / 10 * 10);
            long microseconds = (time - DateTime.UnixEpoch).Ticks / 10;

            Assert.Equal(
                microseconds,
                TimeText.ParseTimestamp(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{time:yyyy-MM-dd HH:mm:ss.FFFFFF}+00")))
            );
            Assert.Equal(FormattableString.Invariant($"{time:yyyy-MM-ddTHH:mm:ss.ffffff}Z"), TimeText.FormatTimestamp(microseconds, 6));
        }
    }

    [Theory]
    [InlineData("vector", "[1.5,-2]", "[1.5, -2.0]")]
    [InlineData("halfvec", "[0.25]", "[0.25]")]
    [InlineData("sparsevec", "{1:0.5,3:2}/5", "Struct{dimensions=5,vector={1=0.5, 3=2.0}}")]
    [InlineData("geometry", "0101000020E6100000000000000000F03F0000000000000040", "4326")]
    [InlineData("geography", "0101000000000000000000F03F0000000000000040", "")]
    public void Types_of_PostGIS_and_pgvector_are_read(string name, string text, string expected)
    {
        ColumnType type = SpatialTypes.Find(name)!;
        object value = type.Parse(Encoding.ASCII.GetBytes(text))!;

        type.Schema.Validate(value);
        Assert.Equal(
            expected,
            name[0] == 'g' ? Text(((Struct)value).Get("srid")) : Text(new Struct(Schema.Struct(("v", type.Schema)), [value]))[9..^1]
        );
    }
}
