using System.Text.Json.Nodes;
using Moldau.Connect.Configuration;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class IncrementalSnapshotTests(Servers servers)
{
    private const string Items =
        "CREATE TABLE items (id int PRIMARY KEY, n int DEFAULT 0); INSERT INTO items SELECT generate_series(1, 5);";
    private const string SignalTable = "CREATE TABLE signals (id varchar(42) PRIMARY KEY, type varchar(32) NOT NULL, data varchar(2048));";
    private const string Filtered = "publication.autocreate.mode=filtered";

    private static readonly string[] WithSignals =
    [
        "signal.data.collection=public.signals",
        "table.include.list=public.items",
        "snapshot.mode=no_data",
        "incremental.snapshot.chunk.size=2",
    ];

    [Theory]
    [InlineData("id > 1); DELETE FROM items; SELECT (1")]
    [InlineData("true) UNION SELECT 1, 2 WHERE (true")]
    [InlineData("true --")]
    [InlineData("true /* */")]
    [InlineData("E'\\'' = ''')")]
    [InlineData("$$)$$ = ''")]
    [InlineData("name = 'open")]
    public void A_condition_that_could_leave_its_parentheses_is_refused(string condition) =>
        Assert.NotNull(Condition.FindProblem(condition));

    [Theory]
    [InlineData("""{"data-collections": ["public.item."]}""", "r1 r2 r3 r4 r5")]
    [InlineData("""{"data-collections": ["\"public\".\"items\""], "type": "INCREMENTAL", "additional-condition": "id > 3"}""", "r4 r5")]
    [InlineData(
        """{"data-collections": [".*items"], "additional-conditions": [{"data-collection": "public.items", "filter": "id % 2 = 1 AND ');' <> ''"}]}""",
        "r1 r3 r5"
    )]
    [InlineData("""{"data-collections": ["public.items"], "additional-condition": "nextval('counter') > 0"}""", "")]
    [InlineData("""{"data-collections": ["public.items"], "additional-condition": "nothing = 1"}""", "")]
    [InlineData("""{"data-collections": ["public.items"], "surrogate-key": "n"}""", "")]
    [InlineData("""{"data-collections": ["public.other"]}""", "")]
    [InlineData("""{"data-collections": 1}""", "")]
    [InlineData("no JSON", "")]
    public async Task A_signal_reads_the_rows_that_it_names_or_is_logged(string data, string expected)
    {
        await using Capture capture = await servers.NewAsync(Items + SignalTable + "CREATE SEQUENCE counter", [Filtered, .. WithSignals]);
        await capture.StartAsync();

        await SignalAsync(capture, "execute-snapshot", data);

        Assert.Equal(expected, BriefOfItems(await capture.SettleAsync()));
        Assert.Equal(expected.Length == 0, !capture.Warnings.IsEmpty);
        Assert.Equal(["public.items Streaming", "public.signals Streaming"], capture.States);
    }

    [Fact]
    public async Task A_snapshot_is_paused_resumed_and_stopped_also_across_a_restart()
    {
        await using Capture capture = await servers.NewAsync(Items + SignalTable, WithSignals);
        await capture.StartAsync();
        const string execute = """INSERT INTO signals VALUES (random(), 'execute-snapshot', '{"data-collections": ["public.items"]}');""";

        await capture.SqlAsync(execute + "INSERT INTO signals VALUES (random(), 'pause-snapshot')");
        List<SourceRecord> records = await capture.DrainAsync();
        await capture.StartAsync();
        records.AddRange(await capture.DrainAsync());
        Assert.Equal("", BriefOfItems(records));
        Assert.Contains("public.items Reading", capture.States);

        await SignalAsync(capture, "resume-snapshot", "");
        Assert.Equal("r1 r2 r3 r4 r5", BriefOfItems(await capture.SettleAsync()));

        await capture.SqlAsync(
            execute + """INSERT INTO signals VALUES (random(), 'stop-snapshot', '{"data-collections": ["public.items"]}')"""
        );
        Assert.Equal("", BriefOfItems(await capture.SettleAsync()));
    }

    [Theory]
    [InlineData("a int, b text, PRIMARY KEY (b, a)")]
    [InlineData("a int, b text")]
    [InlineData("a int UNIQUE, b text")]
    public async Task A_snapshot_that_crashes_after_each_chunk_reads_each_row_once(string columns)
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE TABLE t ({columns}); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t SELECT i, (ARRAY['it''s', E'\\\\', 'Ü'])[i % 3 + 1] FROM generate_series(1, 7) i",
            "snapshot.mode=no_data",
            "incremental.snapshot.chunk.size=2"
        );
        await capture.StartAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["public.t"]), Token);
        List<SourceRecord> records = [];
        while (records.Count < 7)
        {
            records.AddRange(await capture.PollAsync(1));
            await capture.CommitAsync();
            await capture.StartAsync();
        }
        records.AddRange(await capture.SettleAsync());

        Assert.Equal(Enumerable.Range(1, 7), records.Select(static record => (int)After(record).Get("a")!).Order());
        Struct source = (Struct)((Struct)records[0].Value!).Get("source")!;
        Assert.Equal(("incremental", null, null), (source.Get("snapshot"), source.Get("txId"), source.Get("lsn")));
    }

    [Fact]
    public async Task A_chunk_of_large_rows_is_bounded()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE t (id int PRIMARY KEY, body text); INSERT INTO t SELECT i, repeat('x', 1000000) FROM generate_series(1, 10) i",
            "snapshot.mode=no_data"
        );
        await capture.StartAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["t"]), Token);

        Assert.Equal(3, (await capture.PollAsync(1)).Count);
        Assert.Equal(7, (await capture.SettleAsync()).Count);
    }

    [Fact]
    public async Task Under_load_no_row_goes_back_in_time_or_loses_its_large_value()
    {
        await using Capture capture = await servers.NewAsync(
            """
            CREATE TABLE t (id int PRIMARY KEY, n int, body text); ALTER TABLE t ALTER body SET STORAGE EXTERNAL;
            INSERT INTO t SELECT i, 0, repeat('x', 2100) FROM generate_series(1, 200) i
            """,
            "snapshot.mode=no_data",
            "incremental.snapshot.chunk.size=10"
        );
        await capture.StartAsync();
        Task load = capture.SqlAsync(
            "DO $$ BEGIN FOR i IN 1..400 LOOP UPDATE t SET n = n + 1 WHERE id % 10 = i % 10; DELETE FROM t WHERE id = i * 7; COMMIT; PERFORM pg_sleep(0.001); END LOOP; END $$"
        );
        await capture.Driver!.RequestSnapshotAsync(new(["t"]), Token);
        List<SourceRecord> records = await capture.SettleAsync();
        await load;
        records.AddRange(await capture.DrainAsync());

        SortedDictionary<int, (int N, bool HasBody)> copy = [];
        foreach (SourceRecord record in records.Where(static record => record.Value is not null))
        {
            int id = (int)((Struct)record.Key!).Values[0]!;
            copy.Remove(id, out (int N, bool HasBody) before);
            if (((Struct)record.Value!).Get("after") is not Struct row)
                continue;
            copy[id] = ((int)row.Get("n")!, before.HasBody || Text(row.Get("body")).Length == 2100);
            Assert.True(copy[id].N >= before.N);
        }
        Assert.Equal(
            await capture.SqlAsync("SELECT string_agg(id || ':' || n || ':True', ' ' ORDER BY id) FROM t"),
            string.Join(' ', copy.Select(static row => $"{Text(row.Key)}:{Text(row.Value.N)}:{row.Value.HasBody}"))
        );
    }

    [Fact]
    public async Task A_table_that_is_added_is_read_after_the_transactions_that_began_before_it_was_published()
    {
        await using Capture capture = await servers.NewAsync(
            Items + "CREATE TABLE added (id int PRIMARY KEY); INSERT INTO added VALUES (11)",
            Filtered,
            "table.include.list=public.items"
        );
        await capture.StartAsync();
        await capture.SettleAsync();
        await using NpgsqlConnection writer = await capture.BeginAsync("INSERT INTO added VALUES (12)");

        await capture.With("table.include.list=public.items,public.added").StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (6)");
        Assert.Equal("c6", await capture.DrainBriefAsync());
        Assert.Empty(await capture.PollUntilCauseAsync("waits for the end"));
        await using NpgsqlCommand commit = new("COMMIT", writer);
        await commit.ExecuteNonQueryAsync(Token);

        Assert.EndsWith("r11 r12", await capture.SettleBriefAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_that_is_streamed_from_its_creation_is_not_read()
    {
        await using Capture capture = await servers.NewAsync("SELECT 1");
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync("CREATE TABLE bare (id int); ALTER TABLE bare REPLICA IDENTITY FULL; INSERT INTO bare VALUES (1)", Items);

        Assert.Equal("c c1 c2 c3 c4 c5", await capture.SettleBriefAsync());
        Assert.Equal(["public.bare Streaming", "public.items Streaming"], capture.States);
    }

    [Theory]
    [InlineData("id int", "", "no key")]
    [InlineData(
        "id int PRIMARY KEY, aggregatetype text DEFAULT 'a', aggregateid text, payload text",
        "transforms=o transforms.o.type=EventRouter",
        "outbox"
    )]
    public async Task An_outbox_and_a_table_without_a_key_are_read_only_on_request(string columns, string settings, string cause)
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE TABLE empty (id int PRIMARY KEY); CREATE TABLE t ({columns}); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1)",
            ["table.include.list=public.empty", .. settings.Split(' ')]
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.With("table.include.list").StartAsync();
        Assert.Empty(await capture.SettleAsync());
        Assert.Matches($"{cause}.*moldau connector snapshot {capture.Name} public.t$", capture.CauseOf("public.t"));
        await capture.Driver!.RequestSnapshotAsync(new(["public.t"]), Token);

        Assert.Single(await capture.SettleAsync());
        Assert.Equal(["public.empty Streaming", "public.t Streaming"], capture.States);
    }

    [Fact]
    public async Task A_request_with_a_table_that_is_not_captured_is_refused_whole()
    {
        await using Capture capture = await servers.NewAsync(Items, "snapshot.mode=no_data");
        await capture.StartAsync();

        await Assert.ThrowsAsync<ConfigException>(async () =>
            await capture.Driver!.RequestSnapshotAsync(new(["items", "pg_authid"]), Token)
        );

        Assert.Empty(await capture.SettleAsync());
    }

    [Fact]
    public async Task A_snapshot_that_Debezium_has_not_finished_is_taken_over()
    {
        await using Capture capture = await servers.NewAsync(Items, "snapshot.mode=no_data");
        await capture.StartAsync();
        await capture.DrainAsync();
        const string key = "incremental_snapshot_collections";
        JsonArray list =
        [
            new JsonObject
            {
                [key + "_id"] = "public.items",
                [key + "_additional_condition"] = "id > 3",
                [key + "_surrogate_key"] = null,
            },
        ];

        await capture.StartFromAsync(new Dictionary<string, object?> { ["lsn"] = capture.Offset!["lsn"], [key] = list.ToJsonString() });

        Assert.Equal("r4 r5", await capture.SettleBriefAsync());
    }

    [Fact]
    public async Task The_older_changes_of_a_slot_precede_a_new_snapshot_also_after_a_crash()
    {
        await using Capture capture = await servers.NewAsync(Items, "max.batch.size=1");
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        await capture.SqlAsync(
            "DELETE FROM items WHERE id > 2",
            "UPDATE items SET n = 1",
            "ALTER TABLE items ALTER n TYPE bigint USING n * 100"
        );

        await capture.StartFromAsync(null);
        List<SourceRecord> records = [.. await capture.PollAsync(1)];
        await capture.CommitAsync();
        await capture.StartAsync();
        records.AddRange(await capture.SettleAsync());

        Assert.Equal("d3 -3 d4 -4 d5 -5 u1 u2 r1 r2", string.Join(' ', records.Select(Brief)));
        Assert.Equal("Struct{id=2,n=100}", Text(After(records[^1])));
        Assert.Equal(["public.items Streaming"], capture.States);
    }

    [Fact]
    public async Task A_query_replaces_the_table_in_snapshots_that_nobody_has_asked_for()
    {
        await using Capture capture = await servers.NewAsync(
            Items
                + "CREATE TABLE later (id int PRIMARY KEY, n int); INSERT INTO later VALUES (8, 1), (9, 1); CREATE TABLE bad (id int PRIMARY KEY)",
            "table.include.list=public.bad,public.items",
            "snapshot.select.statement.overrides=public.items,public.later,public.bad",
            "snapshot.select.statement.overrides.public.items=SELECT n, id FROM items WHERE id < 3 ORDER BY id DESC;",
            "snapshot.select.statement.overrides.public.later=SELECT id FROM later WHERE id = 9",
            "snapshot.select.statement.overrides.public.bad=SELECT 1 / (2 - id) AS id FROM items WHERE id = 2"
        );
        await capture.StartAsync();
        Assert.Equal("r2 r1", await capture.SettleBriefAsync());
        Assert.Contains("22012", capture.CauseOf("public.bad"), StringComparison.Ordinal);

        await capture.With("table.include.list").StartAsync();

        Assert.Equal("Struct{id=9}", Text(After(Assert.Single(await capture.SettleAsync()))));
    }

    private static string BriefOfItems(IEnumerable<SourceRecord> records) =>
        string.Join(' ', records.Where(static record => record.Topic == "shop.public.items").Select(Brief));

    private static Task<string?> SignalAsync(Capture capture, string type, string data) =>
        capture.SqlAsync($"INSERT INTO signals VALUES (random(), '{type}', {Database.Literal(data)})");
}
