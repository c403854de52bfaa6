using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class ReselectionTests(Servers servers)
{
    /// <summary>A table whose values of <c>body</c> are so large that an update does not carry them.</summary>
    internal const string Documents = """
        CREATE TABLE docs (id int PRIMARY KEY, n int DEFAULT 0, body text); ALTER TABLE docs ALTER body SET STORAGE EXTERNAL;
        INSERT INTO docs SELECT i, 0, repeat('a', 3000) FROM generate_series(1, 3) i;
        """;

    internal static readonly string[] PostProcessor =
    [
        "post.processors=again",
        "again.type=io.debezium.processors.reselect.ReselectColumnsPostProcessor",
    ];

    [Theory]
    [InlineData("CREATE TABLE heir (PRIMARY KEY (id)) INHERITS (docs); INSERT INTO heir VALUES (1, 0, 'b')")]
    [InlineData(
        """
            ALTER TABLE docs RENAME TO part; CREATE TABLE docs (LIKE part INCLUDING ALL) PARTITION BY LIST (id);
            ALTER TABLE docs ATTACH PARTITION part DEFAULT
            """
    )]
    public async Task The_row_is_found_in_a_partition_and_not_in_a_table_that_inherits(string layout)
    {
        await using Capture capture = await StartedAsync(Documents + layout, ["table.include.list=public.docs", .. PostProcessor]);

        await capture.SqlAsync("UPDATE docs SET n = 1 WHERE id = 1");

        Assert.Equal("u1:a", Bodies(await capture.SettleAsync()));
        Assert.Empty(capture.Warnings);
    }

    [Fact]
    public async Task A_locked_table_holds_up_no_other_and_is_read_again_afterwards()
    {
        await using Capture capture = await StartedAsync(Documents + "CREATE TABLE other (id int PRIMARY KEY, body text)", PostProcessor);
        await capture.SqlAsync("UPDATE docs SET n = 1", "INSERT INTO other VALUES (7, 'x')");

        await using (NpgsqlConnection migration = await capture.BeginAsync("LOCK docs"))
        {
            Assert.Equal("u1:_ u2:_ u3:_ c7:x", Bodies(await capture.DrainAsync()));
            Assert.Empty(await capture.PollUntilCauseAsync("waits for a lock"));
        }

        Assert.Equal("r1:a r2:a r3:a", Bodies(await capture.SettleAsync()));
        Assert.Equal(["public.docs Streaming", "public.other Streaming"], capture.States);
    }

    [Fact]
    public async Task With_the_mode_fail_no_placeholder_is_sent_while_the_table_is_locked()
    {
        await using Capture capture = await StartedAsync(Documents, [.. PostProcessor, "again.reselect.error.handling.mode=fail"]);
        await capture.SqlAsync("UPDATE docs SET n = 1 WHERE id = 1");

        await using (NpgsqlConnection migration = await capture.BeginAsync("LOCK docs"))
            await Assert.ThrowsAsync<RetriableException>(() => capture.PollAsync(1));
        await capture.StartAsync();

        Assert.Equal("u1:a", Bodies(await capture.SettleAsync()));
    }

    [Theory]
    [InlineData("ALTER TABLE docs ENABLE ROW LEVEL SECURITY", "ALTER ROLE \\S+ BYPASSRLS")]
    [InlineData("REVOKE SELECT ON docs FROM PUBLIC", "GRANT SELECT ON \\S+ TO \"\\w+\"")]
    public async Task A_table_that_the_role_cannot_read_is_named_and_is_read_once_the_advice_is_followed(string sql, string advice)
    {
        await using Capture capture = await servers.NewAsync(
            Documents + "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
            PostProcessor
        );
        await capture.UseRoleAsync("GRANT SELECT ON docs TO PUBLIC");
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(sql, "UPDATE docs SET n = 1 WHERE id = 1");
        Assert.Equal("u1:_", Bodies(await capture.SettleAsync()));
        await capture.FollowAdviceAsync("public.docs", advice);
        ((SkippingTime)capture.Time).Skip(TimeSpan.FromMinutes(1));

        Assert.Equal("r1:a r2:a r3:a", Bodies(await capture.PollAsync(3)));
        Assert.Empty(await capture.SettleAsync());
        Assert.Equal(["public.docs Streaming"], capture.States);
    }

    [Fact]
    public async Task A_query_that_is_refused_makes_its_table_incomplete()
    {
        await using Capture capture = await StartedAsync(Documents, PostProcessor);

        await capture.SqlAsync("UPDATE docs SET n = 1 WHERE id = 1", "ALTER TABLE docs RENAME body TO content");

        Assert.Equal("u1:_", Bodies(await capture.SettleAsync()));
        Assert.Matches("body could not be read again.*42703", capture.CauseOf("public.docs"));
    }

    [Theory]
    [InlineData("SET n = 1 WHERE id = 3", "u3:a")]
    [InlineData("SET id = 0 WHERE id = 3", "c0:a")]
    [InlineData("SET id = 9 WHERE id = 3", "c9:a")]
    public async Task A_change_of_a_row_that_a_snapshot_has_not_reached_has_its_large_value(string update, string expected)
    {
        await using Capture capture = await StartedAsync(Documents, "snapshot.mode=no_data", "incremental.snapshot.chunk.size=1");
        await capture.Driver!.RequestSnapshotAsync(new(["docs"]), Token);
        List<SourceRecord> records = [.. await capture.PollAsync(1)];

        await capture.SqlAsync($"UPDATE docs {update}");
        records.AddRange(await capture.SettleAsync());

        Assert.Equal(expected, Bodies(records.Where(static record => Brief(record)[0] is 'u' or 'c')));
        await capture.SqlAsync("UPDATE docs SET n = 2 WHERE id = 1");
        Assert.Equal("u1:_", Bodies(await capture.DrainAsync()));
    }

    /// <summary>Returns each change with the first character of its <c>body</c>, which for the placeholder is an underscore.</summary>
    internal static string Bodies(IEnumerable<SourceRecord> records) =>
        string.Join(' ', records.Select(static record => $"{Brief(record)}:{Text(After(record).Get("body"))[0]}"));

    private async Task<Capture> StartedAsync(string sql, params string[] config)
    {
        Capture capture = await servers.NewAsync(sql, config);
        await capture.StartAsync();
        await capture.SettleAsync();
        return capture;
    }
}
