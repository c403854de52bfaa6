using Moldau.Connect.Configuration;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class PublicationTests(Servers servers)
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY);";
    private const string Published = "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables";

    [Theory]
    [InlineData("CREATE TABLE bare (id int)")]
    [InlineData("CREATE TABLE bare (id int UNIQUE NOT NULL)")]
    [InlineData("CREATE TABLE bare (id int PRIMARY KEY DEFERRABLE)")]
    [InlineData("CREATE TABLE bare (id int PRIMARY KEY); ALTER TABLE bare REPLICA IDENTITY NOTHING")]
    [InlineData("CREATE TABLE parts (id int) PARTITION BY LIST (id); CREATE TABLE bare PARTITION OF parts DEFAULT")]
    public async Task A_publication_that_would_make_updates_fail_is_refused_until_the_advice_is_followed(string table)
    {
        await using Capture capture = await servers.NewAsync($"{Items} {table}; INSERT INTO bare VALUES (1)");

        ConfigProblem problem = Assert.Single(await capture.NewDriver().ValidateAsync(Token));
        ConfigException refusal = await Assert.ThrowsAsync<ConfigException>(capture.StartAsync);

        Assert.Equal((problem.Message, false), (refusal.Problem, problem.IsWarning));
        Assert.StartsWith("publishing public.bare would", refusal.Problem, StringComparison.Ordinal);
        Assert.Null(
            await capture.SqlAsync(
                $"SELECT 1 FROM pg_publication UNION SELECT 1 FROM pg_replication_slots WHERE database = '{capture.Name}'"
            )
        );
        await capture.SqlAsync(System.Text.RegularExpressions.Regex.Match(refusal.Problem, "ALTER TABLE .* FULL").Value);
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE bare SET id = 1");
        Assert.Contains('u', await capture.DrainBriefAsync());
    }

    [Theory]
    [InlineData("publication.autocreate.mode=filtered", "table.exclude.list=public.bare")]
    [InlineData("skipped.operations=u,d", "")]
    [InlineData("replica.identity.autoset.values=public.bare:FULL", "")]
    public async Task A_table_without_a_key_is_accepted_if_its_updates_keep_working(string setting, string other)
    {
        await using Capture capture = await servers.NewAsync(
            Items + "CREATE TABLE bare (id int); INSERT INTO bare VALUES (1)",
            setting,
            other
        );

        await capture.StartAsync();

        Assert.Equal("2", await capture.SqlAsync("UPDATE bare SET id = 2 RETURNING id"));
    }

    [Fact]
    public async Task A_filtered_publication_follows_the_filters_but_takes_no_table_without_a_key()
    {
        await using Capture capture = await servers.NewAsync(
            Items + """CREATE TABLE "Two words" (id int PRIMARY KEY); CREATE TABLE bare (id int)""",
            "publication.autocreate.mode=filtered",
            "table.include.list=public.items"
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        Assert.Equal("items", await capture.SqlAsync(Published));

        await capture.With("table.include.list=PUBLIC.two.*").StartAsync();
        Assert.Equal("Two words", await capture.SqlAsync(Published));

        await capture.With("table.include.list=public.*").StartAsync();
        Assert.Equal("Two words items", await capture.SqlAsync(Published));
    }

    [Theory]
    [InlineData("")]
    [InlineData("CREATE PUBLICATION dbz_publication")]
    public async Task A_filtered_publication_leaves_out_an_excluded_table_that_inherits_from_a_captured_one(string publication)
    {
        await using Capture capture = await servers.NewAsync(
            $"{Items} CREATE TABLE heir () INHERITS (items); INSERT INTO heir VALUES (1); {publication}",
            "publication.autocreate.mode=filtered",
            "table.exclude.list=public.heir"
        );

        await capture.StartAsync();

        Assert.Equal("items", await capture.SqlAsync(Published));
        Assert.Equal("2", await capture.SqlAsync("UPDATE items SET id = 2 RETURNING id"));
    }

    [Theory]
    [InlineData("publication.autocreate.mode=disabled", "publication.name")]
    [InlineData("publication.autocreate.mode=filtered", "table.include.list")]
    public async Task Nothing_to_publish_is_an_error(string setting, string key)
    {
        await using Capture capture = await servers.NewAsync(Items, setting, "table.include.list=public.misspelled");

        Assert.Equal(key, (await Assert.ThrowsAsync<ConfigException>(capture.StartAsync)).Key);
    }

    [Fact]
    public async Task A_stream_does_not_continue_with_a_publication_that_is_younger_than_its_changes()
    {
        await using Capture capture = await servers.NewAsync(Items, "lsn.flush.mode=manual");
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        IReadOnlyDictionary<string, object?> offset = capture.Offset!;
        await capture.SqlAsync("INSERT INTO items VALUES (1)");

        ConfigException refusal = await Assert.ThrowsAsync<ConfigException>(capture.With("publication.name=other").StartAsync);
        await capture.SqlAsync("CREATE PUBLICATION other FOR ALL TABLES");
        await capture.StartFromAsync(offset);
        ConnectException failure = await Assert.ThrowsAsync<ConnectException>(capture.DrainAsync);
        await capture.With("publication.name").StartFromAsync(offset);

        Assert.Equal("publication.name", refusal.Key);
        Assert.Contains("older than the publication", failure.Message, StringComparison.Ordinal);
        Assert.Equal("c1", await capture.DrainBriefAsync());
    }

    [Theory]
    [Trait("category", "long")]
    [InlineData(true, "INSERT INTO items VALUES (3)")]
    [InlineData(true, "SELECT")]
    [InlineData(false, "INSERT INTO items VALUES (3)")]
    [InlineData(false, "SELECT")]
    public async Task A_change_that_PostgreSQL_18_skips_for_want_of_the_publication_stops_the_stream(bool isRunning, string later)
    {
        const string Drop = "DROP PUBLICATION dbz_publication",
            Create = "CREATE PUBLICATION dbz_publication FOR ALL TABLES";
        await using PostgresServer postgres = await PostgresServer.StartedAsync(
            ForeignProgramFinder.Postgres18,
            "wal_level = logical",
            "client_min_messages = error"
        );
        await using Capture capture = await CreateAsync(postgres, "shop", Items);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.SqlAsync(Drop, Create, "INSERT INTO items VALUES (1)");
        Assert.Equal("c1", await capture.DrainBriefAsync());

        await (isRunning ? Task.CompletedTask : capture.StopAsync());
        await capture.SqlAsync(Drop, "INSERT INTO items VALUES (2)", Create, later);
        await (isRunning ? Task.CompletedTask : capture.StartAsync());
        ConnectException failure = await Assert.ThrowsAsync<ConnectException>(capture.DrainAsync);
        await capture.StartAsync();

        Assert.Contains("older than the publication", failure.Message, StringComparison.Ordinal);
        Assert.Equal(failure.Message, (await Assert.ThrowsAsync<ConnectException>(capture.DrainAsync)).Message);
    }

    [Theory]
    [InlineData("CREATE PUBLICATION dbz_publication FOR TABLE parts", ".*", "public.items")]
    [InlineData(
        "CREATE PUBLICATION dbz_publication FOR ALL TABLES WITH (publish_via_partition_root)",
        "public.(items|leaf)",
        "public.leaf"
    )]
    [InlineData("CREATE UNLOGGED TABLE fast (id int)", ".*", "public.fast")]
    public async Task A_captured_table_whose_changes_are_not_sent_is_named(string sql, string included, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            $"{Items} CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE leaf PARTITION OF parts DEFAULT; {sql}",
            $"table.include.list={included}"
        );
        await capture.StartAsync();

        Assert.Equal(1, capture.Driver!.Gauges["unpublished_tables"]);
        Assert.StartsWith($"The table {expected} is incomplete", Assert.Single(capture.Warnings), StringComparison.Ordinal);
    }
}
