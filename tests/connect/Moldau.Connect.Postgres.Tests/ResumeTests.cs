using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>A task that starts from a committed offset repeats no record and skips none.</summary>
public sealed class ResumeTests(Servers servers)
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY, n int);";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_record_comes_once_although_the_task_crashes_after_each(bool hasMetadata)
    {
        await using Capture capture = await servers.NewAsync(
            Items,
            "skipped.operations=none",
            $"provide.transaction.metadata={hasMetadata}"
        );
        await capture.StartAsync();
        await capture.DrainAsync();
        IReadOnlyDictionary<string, object?> beginning = capture.Offset!;
        await using (Npgsql.NpgsqlConnection early = await capture.ConnectAsync())
        {
            // The rows of this transaction have lower LSNs than those of one that commits before it. Those of the COPY share one.
            await new Npgsql.NpgsqlCommand("BEGIN; INSERT INTO items VALUES (1), (2)", early).ExecuteNonQueryAsync(Token);
            await capture.SqlAsync("COPY items (id) FROM PROGRAM 'seq 3 5'", "SELECT pg_logical_emit_message(false, 'a', '')");
            await new Npgsql.NpgsqlCommand("COMMIT", early).ExecuteNonQueryAsync(Token);
        }
        await capture.SqlAsync(
            "SELECT pg_logical_emit_message(true, 'b', ''); UPDATE items SET id = 6 WHERE id = 1; DELETE FROM items WHERE id = 2; TRUNCATE items"
        );
        await capture.With("lsn.flush.mode=manual").StartFromAsync(beginning);
        List<SourceRecord> all = await capture.DrainAsync();

        await capture.With("max.batch.size=1").StartFromAsync(beginning);
        List<SourceRecord> pieces = [];
        while (pieces.Count < all.Count)
        {
            pieces.AddRange(await capture.PollAsync(1));
            await capture.CommitAsync();
            await capture.StartAsync();
        }

        Assert.Equal(
            "c3 c4 c5 ma c1 c2 mb d1 -1 c6 d2 -2 t",
            string.Join(' ', all.Where(static r => r.Topic != "shop.transaction").Select(Brief))
        );
        Assert.Equal(all.Select(Describe), pieces.Select(Describe));
        Assert.Empty(await capture.DrainAsync());

        static string Describe(SourceRecord record) =>
            record.Topic == "shop.transaction" ? Text(record.Value) : $"{Brief(record)} {(record.Value as Struct)?.Get("transaction")}";
    }

    [Fact]
    public async Task A_transaction_of_any_size_comes_in_bounded_batches_and_continues_after_a_crash()
    {
        await using Capture capture = await servers.NewAsync("CREATE TABLE items (id int PRIMARY KEY, body text)");
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO items SELECT i, repeat('x', 100000) FROM generate_series(1, 200) i");

        IReadOnlyList<SourceRecord> first = await capture.PollAsync(1);
        await capture.CommitAsync();
        await capture.PollAsync(1);
        await capture.StartAsync();

        Assert.InRange(first.Count, 1, 21);
        Assert.Equal(Enumerable.Range(1, 200).Select(static id => $"c{id}"), first.Concat(await capture.DrainAsync()).Select(Brief));
    }

    [Fact]
    public async Task Only_the_last_record_of_a_key_change_moves_the_offset()
    {
        await using Capture capture = await servers.NewAsync(Items + "INSERT INTO items VALUES (1)", "snapshot.mode=no_data");
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = 2");

        IReadOnlyList<SourceRecord> records = await capture.PollAsync(3);

        Assert.Equal([false, false, true], records.Select(static record => record.SourceOffset is not null));
    }

    [Theory]
    [InlineData("3.7", 2, "c3 c4 c5")]
    [InlineData("2.7", 2, "c2 c3 c4 c5")]
    [InlineData("1.9", 2, "c1 c2 c3 c4 c5")]
    [InlineData("3.7", 4, "c5")]
    [InlineData("2.7", 4, "c5")]
    [InlineData("1.9", 4, "c4 c5")]
    public async Task An_offset_of_Debezium_repeats_only_the_rows_that_it_cannot_tell_apart(string version, int done, string expected)
    {
        await using Capture capture = await servers.NewAsync(Items, "lsn.flush.mode=manual");
        await capture.StartAsync();
        await capture.SqlAsync("COPY items (id) FROM PROGRAM 'seq 1 3'; INSERT INTO items VALUES (4)", "INSERT INTO items VALUES (5)");
        IReadOnlyDictionary<string, object?> own = (await capture.PollAsync(5))[done - 1].SourceOffset!;
        string[] keys = version switch
        {
            "3.7" => ["lsn", "lsn_proc", "lsn_commit", "txId", "ts_usec", "messageType", "lsn_events_processed"],
            "2.7" => ["lsn", "lsn_proc", "lsn_commit", "txId", "ts_usec", "messageType"],
            _ => ["lsn", "lsn_proc", "txId", "ts_usec"],
        };

        await capture.StartFromAsync(keys.ToDictionary(static key => key, key => own[key]));

        Assert.Equal(expected, await capture.DrainBriefAsync());
        Assert.Contains("system_id", capture.Offset!.Keys);
    }

    [Fact]
    public async Task An_offset_of_Debezium_within_a_key_change_does_not_lose_the_new_key()
    {
        await using Capture capture = await servers.NewAsync(Items + "INSERT INTO items VALUES (1)", "snapshot.mode=no_data");
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items SET id = 2");
        IReadOnlyDictionary<string, object?> own = (await capture.PollAsync(3))[2].SourceOffset!;

        await capture.StartFromAsync(own.Where(static entry => entry.Key is not ("system_id" or "timeline")).ToDictionary());

        Assert.Equal("-1 c2", await capture.DrainBriefAsync());
    }

    [Theory]
    [InlineData(true, true, "c2")]
    [InlineData("INITIAL", true, "c2")]
    [InlineData(true, false, "c2 r1 r2")]
    [InlineData("INITIAL", false, "c2 r1 r2")]
    public async Task A_snapshot_of_Debezium_is_repeated_only_if_it_is_unfinished(object mark, bool isFinished, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            Items + "INSERT INTO items VALUES (1); CREATE PUBLICATION dbz_publication FOR ALL TABLES"
        );
        long lsn = Database.Lsn(
            (await capture.SqlAsync($"SELECT lsn FROM pg_create_logical_replication_slot('{capture.Name}', 'pgoutput')"))!
        );
        await capture.SqlAsync("INSERT INTO items VALUES (2)");

        await capture.StartFromAsync(
            new Dictionary<string, object?>
            {
                ["lsn"] = lsn,
                ["txId"] = 7,
                ["snapshot"] = mark,
                ["last_snapshot_record"] = isFinished,
            }
        );

        Assert.Equal(expected, await capture.DrainBriefAsync());
    }

    [Fact]
    public async Task An_offset_whose_transaction_never_comes_skips_nothing()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (1)", "INSERT INTO items VALUES (2)");
        object? start = capture.Offset!["lsn"];

        await capture.StartFromAsync(
            new Dictionary<string, object?>
            {
                ["lsn"] = start,
                ["lsn_proc"] = start,
                ["txId"] = 3,
                ["messageType"] = "INSERT",
            }
        );

        Assert.Equal("c1 c2", await capture.DrainBriefAsync());
    }

    [Fact]
    public async Task Offsets_have_the_entries_that_Debezium_reads()
    {
        await using Capture capture = await servers.NewAsync(Items, "provide.transaction.metadata=true");
        await capture.StartAsync();
        string? txId = await capture.SqlAsync("INSERT INTO items VALUES (1) RETURNING xmin");

        IReadOnlyList<SourceRecord> records = await capture.PollAsync(3);

        (IReadOnlyDictionary<string, object?> row, IReadOnlyDictionary<string, object?> end) = (
            records[1].SourceOffset!,
            records[2].SourceOffset!
        );
        Struct source = (Struct)((Struct)records[1].Value!).Get("source")!;
        Assert.Equal("shop", Assert.Single(records[1].SourcePartition, static entry => entry.Key == "server").Value);
        Assert.Equal(
            [source.Get("lsn"), source.Get("lsn"), source.Get("ts_us"), "INSERT", 1L],
            (object?[])[row["lsn"], row["lsn_proc"], row["ts_usec"], row["messageType"], row["lsn_events_processed"]]
        );
        Assert.Equal(
            [txId, txId, "1"],
            (string[])[Text(row["txId"]), Text(row["transaction_id"]), Text(row["transaction_data_collection_order_public.items"])]
        );
        Assert.Equal($"[null,\"{Text(row["lsn"])}\"]", source.Get("sequence"));
        Assert.Equal(("COMMIT", end["lsn"], false), (end["messageType"], end["lsn_commit"], end.ContainsKey("lsn_proc")));
        Assert.True((long)end["lsn_commit"]! > (long)row["lsn"]!);
    }

    [Theory]
    [InlineData("other", 1L, "partition")]
    [InlineData("shop", null, "'lsn'")]
    [InlineData("shop", "0/16B3748", "whole number")]
    public async Task An_invalid_offset_is_refused_when_it_is_altered(string server, object? lsn, string expected)
    {
        await using Capture capture = await servers.NewAsync(Items);
        await using PostgresConnector connector = new();
        SourcePosition position = new(
            new Dictionary<string, object?> { ["server"] = server },
            new Dictionary<string, object?> { ["lsn"] = lsn }
        );

        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(async () =>
            await connector.AlterOffsetsAsync(connector.Config.Parse(capture.Config), capture.NewDriver(), [position], Token)
        );

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }
}
