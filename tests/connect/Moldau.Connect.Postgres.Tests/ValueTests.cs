using System.Text;
using Moldau.Connect.Configuration;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>What the golden records cannot show: where Debezium loses values, and what depends on the server.</summary>
public sealed class ValueTests(Servers servers)
{
    [Theory]
    [InlineData("", "value.converter=org.apache.kafka.connect.json.JsonConverter with value.converter.replace.null.with.default=false")]
    [InlineData("value.converter=JsonConverter", "set value.converter.replace.null.with.default=false.")]
    [InlineData("value.converter=AvroConverter", "set value.converter.ignore.default.for.nullables=true.")]
    [InlineData("value.converter=JsonConverter value.converter.replace.null.with.default=FALSE", null)]
    [InlineData(
        "value.converter=StringConverter transforms=u transforms.u.type=ExtractNewRecordState transforms.u.delete.handling.mode=rewrite",
        "set transforms.u.replace.null.with.default=false."
    )]
    public async Task Columns_whose_NULL_becomes_their_default_are_named_at_the_start(string settings, string? remedy)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id serial PRIMARY KEY, seen timestamp DEFAULT now(), n int NOT NULL DEFAULT 1, note text)",
            settings.Split(' ')
        );

        IReadOnlyList<ConfigProblem> problems = await capture.NewDriver().ValidateAsync(Token);
        await capture.StartAsync();

        Assert.Equal(remedy is null ? 0 : 1, capture.Warnings.Count);
        Assert.Equal(capture.Warnings, problems.Select(static problem => problem.ToString()));
        Assert.All(capture.Warnings, warning => Assert.Matches($"a NULL in public.items.seen may .*{remedy}", warning));
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("skipped.operations=t", 0)]
    [InlineData("truncate.handling.mode=skip", 0)]
    public async Task A_truncation_that_is_skipped_by_default_is_logged(string setting, int count)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); CREATE TABLE other (id int PRIMARY KEY); "
                + "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
            "table.include.list=public.items",
            setting
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.SqlAsync("TRUNCATE other", "TRUNCATE other, items");

        Assert.Empty(await capture.DrainAsync());
        Assert.Equal(count, capture.Warnings.Count);
        Assert.All(capture.Warnings, static warning =>
            Assert.StartsWith("Skipped a TRUNCATE of public.items, so", warning, StringComparison.Ordinal)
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
        await capture.SqlAsync("UPDATE items SET id = 1", "ALTER TABLE items REPLICA IDENTITY FULL", "UPDATE items SET id = 2");

        List<SourceRecord> records = await capture.DrainAsync();

        Assert.Equal("Struct{id=1,texts=[__debezium_unavailable_value]}", Text(After(records[1])));
        Assert.Equal(After(records[0]).Values[1..].ToArray(), After(records[^1]).Values[1..].ToArray());
        Assert.Equal(2, capture.Warnings.Count(static warning => warning.Contains("REPLICA IDENTITY to FULL", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_value_that_its_field_cannot_hold_is_null_with_a_warning_or_fails_the_task()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY, price numeric(5, 2) NOT NULL); INSERT INTO items VALUES (1, 'NaN')"
        );
        await capture.StartAsync();

        Struct row = After((await capture.PollAsync(1))[0]);

        Assert.Equal((null, true), (row.Get("price"), row.Schema.Field("price")!.Schema.IsOptional));
        Assert.Contains("public.items.price has a value", Assert.Single(capture.Warnings), StringComparison.Ordinal);
        await capture.With("event.converting.failure.handling.mode=fail").StartAsync();
        await Assert.ThrowsAsync<ConnectException>(() => capture.PollAsync(1));
    }

    [Fact]
    public async Task An_array_of_enums_with_a_NULL_gives_a_record_that_converters_accept()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TYPE mood AS ENUM ('a'); CREATE TABLE items (id int PRIMARY KEY, m mood[]); INSERT INTO items VALUES (1, '{a,NULL}')"
        );
        await capture.StartAsync();

        Struct row = After((await capture.PollAsync(1))[0]);

        row.Validate();
        Assert.Contains("public.items.m has a value", Assert.Single(capture.Warnings), StringComparison.Ordinal);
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

        Assert.Equal("c1 d0 -0", await capture.DrainBriefAsync());
        Assert.Contains($"public.items.{column} is in the key", Assert.Single(capture.Warnings), StringComparison.Ordinal);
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
