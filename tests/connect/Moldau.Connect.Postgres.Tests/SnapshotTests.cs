using Moldau.Processes;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class SnapshotTests(Servers servers)
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY, body text); INSERT INTO items SELECT generate_series(1, 6);";

    [Fact]
    public async Task Snapshot_and_stream_meet_exactly_under_load()
    {
        await using Capture capture = await servers.NewAsync("CREATE TABLE items (id serial PRIMARY KEY)");
        Task load = capture.SqlAsync(
            "DO $$ BEGIN FOR i IN 1..3000 LOOP INSERT INTO items DEFAULT VALUES; COMMIT; PERFORM pg_sleep(0.0001 * (i % 10 / 9)); END LOOP; END $$"
        );

        await capture.StartAsync();
        await load;

        Assert.Equal(Enumerable.Range(1, 3000), (await capture.DrainAsync()).Select(static record => (int)After(record).Get("id")!));
    }

    [Theory]
    [InlineData("initial", "r1 c2", "c3")]
    [InlineData("exported", "r1 c2", "c3")]
    [InlineData("when_needed", "r1 c2", "c3")]
    [InlineData("no_data", "c2", "c3")]
    [InlineData("NEVER", "c2", "c3")]
    [InlineData("always", "r1 c2", "c3 r1 r2 r3")]
    public async Task The_mode_decides_when_rows_are_read(string mode, string first, string second)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)",
            $"snapshot.mode={mode}"
        );
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (2)");
        Assert.Equal(first, await capture.DrainBriefAsync());

        await capture.SqlAsync("INSERT INTO items VALUES (3)");
        await capture.StartAsync();

        Assert.Equal(second, await capture.DrainBriefAsync());
    }

    [Fact]
    public async Task Initial_only_needs_no_slot_and_reads_once()
    {
        await using Capture capture = await servers.NewAsync(Items, "snapshot.mode=initial_only", "max.batch.size=2");
        // Rows that are younger than an open transaction, such as one of another test, would be read again.
        await capture.UntilAsync("SELECT max(xmin::text::bigint) < txid_snapshot_xmin(txid_current_snapshot()) FROM items", polls: false);
        List<SourceRecord> records = [];
        for (int start = 0; start < 5; start++)
        {
            await capture.StartAsync();
            for (int poll = 0; poll < 3; poll++)
                records.AddRange(await capture.Driver!.PollAsync(Token));
            await capture.CommitAsync();
        }

        Assert.Equal("r1 r2 r3 r4 r5 r6", string.Join(' ', records.Select(Brief)));
        Assert.Equal(
            "0",
            await capture.SqlAsync(
                $"SELECT (SELECT count(*) FROM pg_publication) + count(*) FROM pg_replication_slots WHERE database = '{capture.Name}'"
            )
        );
    }

    [Fact]
    public async Task A_snapshot_that_crashes_after_each_row_reads_each_once()
    {
        const string more = """
            CREATE TABLE keyless (n int); ALTER TABLE keyless REPLICA IDENTITY FULL; INSERT INTO keyless VALUES (1), (1);
            CREATE TABLE nothing (id int PRIMARY KEY);
            CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY LIST (id);
            CREATE TABLE x_a PARTITION OF parts FOR VALUES IN (7); CREATE TABLE x_b PARTITION OF parts FOR VALUES IN (8);
            INSERT INTO parts VALUES (7), (8);
            """;
        await using Capture capture = await servers.NewAsync(
            Items + more,
            "max.batch.size=1",
            "table.exclude.list=.*x_.",
            "publish.via.partition.root=true"
        );
        List<SourceRecord> records = [];
        for (int i = 0; i < 10; i++)
        {
            await capture.StartAsync();
            records.AddRange(await capture.PollAsync(1));
            await capture.CommitAsync();
            await capture.SqlAsync(i < 3 ? $"INSERT INTO items VALUES ({11 + i})" : "SELECT 1");
        }
        records.AddRange(await capture.DrainAsync());

        Assert.Equal("r1 r2 r3 r4 r5 r6 r r r7 r8 c11 c12 c13", string.Join(' ', records.Select(Brief)));
    }

    [Theory]
    [InlineData("", "DELETE FROM items WHERE id IN (1, 5); UPDATE items SET body = 'b' WHERE id IN (2, 4)", "r3 r6 d1 -1 d5 -5 u2 u4")]
    [InlineData("", "VACUUM FULL items", "r1 r2 r3 r4 r5 r6")]
    [InlineData("", "ALTER TABLE items ALTER id TYPE bigint", "r1 r2 r3 r4 r5 r6")]
    [InlineData("", "CREATE TABLE added (id int PRIMARY KEY)", "r1 r2 r3 r4 r5 r6")]
    [InlineData("skipped.operations=u", "UPDATE items SET body = 'b' WHERE id = 4", "r3 r5 r6 r4")]
    [InlineData("skipped.operations=c", "INSERT INTO items VALUES (7)", "r3 r4 r5 r6 r7")]
    public async Task An_interrupted_snapshot_misses_no_row_whatever_happens_meanwhile(string setting, string change, string expected)
    {
        await using Capture capture = await servers.NewAsync(Items, "max.batch.size=2", setting);
        await capture.StartAsync();
        await capture.PollAsync(2);
        await capture.CommitAsync();
        await capture.StopAsync();

        await capture.SqlAsync(change);
        await capture.StartAsync();

        // A table with new values is also read in chunks afterwards.
        Assert.Equal(
            expected,
            string.Join(' ', (await capture.DrainAsync()).Select(Brief).Take(change.Contains("TYPE", StringComparison.Ordinal) ? 6 : 99))
        );
    }

    [Fact]
    public async Task An_interrupted_snapshot_reads_a_changed_row_whose_update_lacks_its_large_value()
    {
        await using Capture capture = await servers.NewAsync(
            Items + "ALTER TABLE items ADD n int, ALTER body SET STORAGE EXTERNAL; UPDATE items SET body = repeat('x', 3000)",
            "max.batch.size=2"
        );
        await capture.StartAsync();
        await capture.PollAsync(2);
        await capture.CommitAsync();

        await capture.SqlAsync("UPDATE items SET n = 1 WHERE id = 4");
        await capture.StartAsync();

        List<SourceRecord> records = await capture.DrainAsync();
        Assert.Equal("r3 r5 r6 r4 u4", string.Join(' ', records.Select(Brief)));
        Assert.Equal(new string('x', 3000), After(records[3]).Get("body"));
    }

    [Fact]
    [Trait("category", "full")]
    public async Task An_interrupted_snapshot_continues_although_its_slot_was_created_amid_rollbacks()
    {
        const string begin = "BEGIN; SELECT txid_current()";
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(server, "shop", Items, "max.batch.size=2");
        await using NpgsqlConnection one = await capture.ConnectAsync();
        await using NpgsqlConnection other = await capture.ConnectAsync();
        string? xid = await RunAsync(one, begin);
        Task starting = capture.StartAsync();
        // A new slot waits twice for the open transactions.
        foreach ((NpgsqlConnection older, NpgsqlConnection newer) in new[] { (one, other), (other, one) })
        {
            await capture.UntilAsync($"SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND transactionid = '{xid}'", polls: false);
            xid = await RunAsync(newer, begin);
            await RunAsync(older, "ROLLBACK");
        }
        await starting;
        await capture.PollAsync(2);
        await capture.CommitAsync();

        await capture.StartAsync();

        Assert.Equal("r3 r4 r5 r6", await capture.DrainBriefAsync());
    }

    [Fact]
    public async Task An_interrupted_snapshot_reads_a_row_that_a_subtransaction_has_moved_among_those_that_are_done()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY, body text)",
            "snapshot.mode=initial_only",
            "max.batch.size=2"
        );
        // The first place of the page becomes free, and the update takes it.
        await capture.SqlAsync("BEGIN; INSERT INTO items VALUES (0); ROLLBACK", "INSERT INTO items SELECT generate_series(1, 6)");
        await capture.SqlAsync("VACUUM items");
        await using NpgsqlConnection open = await capture.ConnectAsync();
        await RunAsync(open, "BEGIN; SAVEPOINT s; UPDATE items SET body = 'b' WHERE id = 5");
        await capture.SqlAsync("SELECT txid_current()");
        await capture.StartAsync();
        await capture.PollAsync(2);
        await capture.CommitAsync();
        await RunAsync(open, "COMMIT");

        await capture.StartAsync();
        List<SourceRecord> records = [];
        while (capture.Offset!.ContainsKey("snapshot"))
        {
            records.AddRange(await capture.Driver!.PollAsync(Token));
            await capture.CommitAsync();
        }

        Assert.Contains("r5", records.Select(Brief));
    }

    [Fact]
    public async Task A_table_that_is_rewritten_during_the_snapshot_does_not_look_empty()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.Driver!.PollAsync(Token);
        await capture.CommitAsync();
        await capture.SqlAsync("ALTER TABLE items ALTER id TYPE bigint");

        await Assert.ThrowsAsync<RetriableException>(() => capture.PollAsync(1));
        await capture.StartAsync();

        Assert.StartsWith("r1 r2 r3 r4 r5 r6", await capture.DrainBriefAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_task_stops_within_a_large_table_without_reading_it_to_the_end()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items AS SELECT i AS id, repeat('x', 1000000) AS body FROM generate_series(1, 200) i",
            "snapshot.mode=initial_only"
        );
        await capture.StartAsync();
        await capture.PollAsync(1);

        await capture.StopAsync();

        await capture.UntilAsync($"SELECT count(*) = 1 FROM pg_stat_activity WHERE datname = '{capture.Name}'", polls: false);
        Assert.Equal(1, capture.Driver!.Gauges["snapshot_remaining_tables"]);
    }

    [Fact]
    public async Task A_role_that_may_read_only_some_columns_can_take_the_snapshot()
    {
        await using Capture capture = await servers.NewAsync(
            Items
                + "CREATE ROLE narrow LOGIN REPLICATION; GRANT SELECT (id) ON items TO narrow; CREATE PUBLICATION dbz_publication FOR TABLE items",
            "database.user=narrow",
            "column.exclude.list=public.items.body"
        );
        await capture.StartAsync();

        Assert.Equal("r1 r2 r3 r4 r5 r6", await capture.DrainBriefAsync());
    }

    private static async Task<string?> RunAsync(NpgsqlConnection connection, string sql)
    {
        await using NpgsqlCommand command = new(sql, connection) { AllResultTypesAreUnknown = true };
        return await command.ExecuteScalarAsync(Token) as string;
    }
}
