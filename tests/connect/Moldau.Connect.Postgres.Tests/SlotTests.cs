using Microsoft.Extensions.Time.Testing;
using Moldau.Connect.Configuration;
using Moldau.Processes;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class SlotTests(Servers servers)
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY); CREATE TABLE other (id int PRIMARY KEY);";

    [Fact]
    public async Task The_slot_is_confirmed_only_after_the_offset_is_committed()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (1)");
        long row = (long)(await capture.PollAsync(1))[0].SourceOffset!["lsn"]!;

        for (int tick = 0; tick < 5; tick++)
            await capture.Driver!.PollAsync(Token);
        Assert.True(await capture.ConfirmedAsync() <= row);

        await capture.UntilAsync(IsConfirmedPast(capture, Database.LsnText(row)));
        Assert.True(await capture.ConfirmedAsync() <= (long)capture.Offset!["lsn_commit"]!);
    }

    [Theory]
    [InlineData("all_tables")]
    [InlineData("filtered")]
    public async Task The_slot_releases_WAL_while_the_captured_tables_are_quiet(string mode)
    {
        await using Capture capture = await servers.NewAsync(
            Items,
            "table.include.list=public.items",
            $"publication.autocreate.mode={mode}"
        );
        await capture.StartAsync();

        string? written = await capture.SqlAsync("INSERT INTO other SELECT generate_series(1, 1000) RETURNING pg_current_wal_insert_lsn()");
        await capture.UntilAsync(IsConfirmedPast(capture, written!));

        await capture.SqlAsync("INSERT INTO items VALUES (1)");
        await capture.StartAsync();
        Assert.Equal("c1", await capture.DrainBriefAsync());
        while (!capture.Driver!.Gauges.ContainsKey("retained_wal_bytes"))
            await capture.Driver.PollAsync(Token);
        Assert.True(capture.Driver.Gauges["retained_wal_bytes"] > 0);
    }

    [Theory]
    [InlineData("flush.lsn.source=false")]
    [InlineData("lsn.flush.mode=manual")]
    public async Task A_slot_that_the_user_advances_is_never_confirmed(string setting)
    {
        await using Capture capture = await servers.NewAsync(Items, setting);
        await capture.StartAsync();
        long created = await capture.ConfirmedAsync();

        await capture.SqlAsync("INSERT INTO items VALUES (1)");
        await capture.DrainAsync();
        await capture.StopAsync();

        Assert.Equal(created, await capture.ConfirmedAsync());
        Assert.Contains(capture.Warnings, static warning => warning.Contains("never confirmed", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("SELECT pg_drop_replication_slot('{0}')", "does not exist")]
    [InlineData(
        "SELECT pg_drop_replication_slot('{0}'); SELECT pg_create_logical_replication_slot('{0}', 'pgoutput')",
        "has only the changes after"
    )]
    [InlineData("SELECT pg_replication_slot_advance('{0}', pg_current_wal_flush_lsn())", "has only the changes after")]
    public async Task A_gap_stops_the_task_and_each_remedy_works(string damage, string cause)
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        IReadOnlyDictionary<string, object?> offset = capture.Offset!;
        await capture.SqlAsync([
            "INSERT INTO items VALUES (1)",
            .. damage.Replace("{0}", capture.Name, StringComparison.Ordinal).Split(';'),
        ]);

        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(capture.StartAsync);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"DELETE /connectors/{capture.Name}/offsets", refusal.Message, StringComparison.Ordinal);

        await capture.With("offset.mismatch.strategy=trust_slot").StartFromAsync(offset);
        Assert.Equal("r1", await capture.SettleBriefAsync());
        Assert.Contains("cannot be known", capture.CauseOf("public.items"), StringComparison.Ordinal);
        Assert.Contains(capture.Warnings, static warning => warning.StartsWith("Changes may be missing", StringComparison.Ordinal));
        await capture.With("offset.mismatch.strategy").StartAsync();
        await capture.StartFromAsync(null);
        Assert.Equal("r1", await capture.DrainBriefAsync());
        await capture.With("snapshot.mode=when_needed").StartFromAsync(offset);
        Assert.Equal("r1", await capture.DrainBriefAsync());
    }

    [Theory]
    [InlineData("system_id", "1", "belongs to the PostgreSQL system 1")]
    [InlineData("timeline", 2L, "timeline 2")]
    [InlineData("lsn_commit", 1L << 50, "restored or replaced")]
    public async Task Another_database_behind_the_address_stops_the_task(string key, object value, string cause)
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.DrainAsync();

        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(() =>
            capture.StartFromAsync(new Dictionary<string, object?>(capture.Offset!) { [key] = value })
        );

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("offset.mismatch.strategy=trust_greater_lsn")]
    [InlineData("slot.drop.on.stop=true")]
    public async Task A_setting_that_accepts_gaps_does_not_accept_another_system(string setting)
    {
        await using Capture capture = await servers.NewAsync(Items, setting);
        await capture.StartAsync();
        await capture.DrainAsync();

        await Assert.ThrowsAsync<ConnectException>(() =>
            capture.StartFromAsync(new Dictionary<string, object?>(capture.Offset!) { ["system_id"] = "1" })
        );
    }

    [Fact]
    public async Task A_slot_that_is_in_use_is_waited_for_and_one_of_another_database_is_refused()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await using Capture stranger = await servers.NewAsync(Items, $"slot.name={capture.Name}");
        await capture.StartAsync();
        await capture.DrainAsync();
        await using Testing.SourceTaskDriver second = capture.NewDriver();

        Assert.Contains(
            "in use",
            (await Assert.ThrowsAsync<RetriableException>(() => second.StartAsync(Token))).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"the database {capture.Name}",
            (await Assert.ThrowsAsync<ConfigException>(stranger.StartAsync)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_connector_that_meets_the_slot_of_another_is_warned()
    {
        await using Capture first = await servers.NewAsync(Items);
        await using Capture second = first.Beside(first.Name).With("name=second", "topic.prefix=second");
        await first.StartAsync();
        await first.DrainAsync();
        await first.StartAsync();
        await first.UntilAsync($"SELECT active FROM pg_replication_slots WHERE slot_name = '{first.Name}'");

        Assert.Empty(await first.NewDriver().ValidateAsync(Token));
        Assert.Single(await second.NewDriver().ValidateAsync(Token));
        await first.StopAsync();
        ConfigProblem problem = Assert.Single(await second.NewDriver().ValidateAsync(Token));
        await second.StartAsync();

        Assert.Empty(first.Warnings);
        Assert.Equal(("slot.name", true), (problem.Key, problem.IsWarning));
        Assert.Equal(problem.ToString(), Assert.Single(second.Warnings));
    }

    [Fact]
    public async Task A_query_for_the_gauges_that_gets_no_answer_is_a_retriable_failure()
    {
        FakeTimeProvider time = new();
        await using Capture capture = await servers.NewAsync(Items, "snapshot.mode=no_data");
        capture.Time = time;
        await capture.StartAsync();
        await using NpgsqlConnection blocker = await capture.ConnectAsync();
        await using NpgsqlCommand block = new("BEGIN; LOCK pg_catalog.pg_inherits", blocker);
        await block.ExecuteNonQueryAsync(Token);

        time.Advance(TimeSpan.FromMinutes(1));
        Task<RetriableException> failure = Assert.ThrowsAsync<RetriableException>(() => capture.PollAsync(1));
        while (!failure.IsCompleted)
        {
            await capture.Beside("postgres").SqlAsync("SELECT 1");
            time.Advance(TimeSpan.FromSeconds(2));
        }

        Assert.Contains("within 30 s", (await failure).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_task_that_waits_to_create_its_slot_names_the_transaction()
    {
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(server, "shop", Items);
        await using Testing.SourceTaskDriver driver = capture.NewDriver();
        Task starting;
        await using (NpgsqlConnection open = await capture.BeginAsync("INSERT INTO items VALUES (1)"))
        {
            starting = driver.StartAsync(Token);
            while (driver.Wait?.Contains($"server process {Text(open.ProcessID)}:", StringComparison.Ordinal) != true)
                Assert.False(await capture.SqlAsync("SELECT pg_sleep(0.05)") is null || starting.IsCompleted);
        }

        await starting;
        Assert.Null(driver.Wait);
    }

    [Fact]
    public async Task A_slot_of_another_decoder_is_taken_over_as_the_message_says()
    {
        await using Capture capture = await servers.NewAsync(
            Items + "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
            "plugin.name=decoderbufs"
        );
        long lsn = Database.Lsn(
            (await capture.SqlAsync($"SELECT lsn FROM pg_create_logical_replication_slot('{capture.Name}', 'test_decoding')"))!
        );
        await capture.SqlAsync("INSERT INTO items VALUES (1)");

        ConfigException refusal = await Assert.ThrowsAsync<ConfigException>(() =>
            capture.StartFromAsync(new Dictionary<string, object?> { ["lsn"] = lsn })
        );
        await capture.SqlAsync(
            refusal.Message[
                refusal.Message.IndexOf("SELECT", StringComparison.Ordinal)..(refusal.Message.IndexOf(')', StringComparison.Ordinal) + 1)
            ]
        );
        await capture.With($"slot.name={capture.Name}_2").StartAsync();

        Assert.Equal("c1", await capture.DrainBriefAsync());
    }

    [Fact]
    public async Task The_slot_is_dropped_on_stop_if_the_configuration_asks()
    {
        await using Capture capture = await servers.NewAsync(Items, "slot.drop.on.stop=true");
        await capture.StartAsync();
        await capture.DrainAsync();

        await capture.StopAsync();

        Assert.Null(await capture.SqlAsync($"SELECT 1 FROM pg_replication_slots WHERE slot_name = '{capture.Name}'"));
        await capture.StartAsync();
    }

    [Fact]
    public async Task A_task_that_is_not_polled_leaves_the_slot_and_continues_later()
    {
        FakeTimeProvider time = new();
        await using Capture capture = await servers.NewAsync(Items, "max.batch.size=1");
        capture.Time = time;
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (1), (2), (3)");
        await capture.PollAsync(1);

        time.Advance(TimeSpan.FromSeconds(20));
        await capture.UntilAsync($"SELECT NOT active FROM pg_replication_slots WHERE slot_name = '{capture.Name}'", polls: false);

        Assert.Equal(["c2", "c3"], (await capture.PollAsync(2)).Select(Brief));
    }

    [Fact]
    public async Task Heartbeats_run_their_query_and_carry_the_offset()
    {
        await using Capture capture = await servers.NewAsync(
            Items,
            "heartbeat.interval.ms=10",
            "heartbeat.action.query=INSERT INTO items VALUES (1) ON CONFLICT DO NOTHING",
            "heartbeat.topics.prefix=beat"
        );
        await capture.StartAsync();

        List<SourceRecord> records = [];
        while (!records.Exists(static record => record.Topic == "shop.public.items"))
            records.AddRange(await capture.PollAsync(1));

        Assert.Equal(("beat.shop", 0, "Struct{serverName=shop}"), (records[0].Topic, records[0].Partition, Text(records[0].Key)));
        Assert.NotNull(records[0].SourceOffset);
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_task_survives_a_shutdown_a_crash_and_a_promotion_of_the_server()
    {
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(server, "shop", Items);
        Func<Task>[] restarts =
        [
            // Nothing is confirmed at this point, which must not hold the shutdown up.
            () => RestartAsync(server.StopAsync()),
            () => RestartAsync(server.CrashAsync()),
            server.BeginTimelineAsync,
        ];
        await capture.StartAsync();
        for (int id = 0; id < restarts.Length; id++)
        {
            await capture.DrainAsync();
            await capture.SqlAsync($"INSERT INTO items VALUES ({id})");
            await capture.PollAsync(1);
            Task failure = Assert.ThrowsAsync<RetriableException>(() => capture.PollAsync(1));
            await restarts[id]();
            await failure;
            await capture.StartAsync();
            Assert.Equal($"c{id}", await capture.DrainBriefAsync());
        }

        Assert.Equal(2L, capture.Offset!["timeline"]);
        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(() =>
            capture.StartFromAsync(new Dictionary<string, object?>(capture.Offset) { ["timeline"] = 1L })
        );
        Assert.Contains("which timeline 2 of this server does not contain", refusal.Message, StringComparison.Ordinal);

        async Task RestartAsync(Task stopping)
        {
            await stopping;
            await server.StartAsync();
        }
    }

    [Fact]
    [Trait("category", "full")]
    public async Task A_slot_that_has_lost_its_WAL_stops_the_task_until_a_new_snapshot_is_asked_for()
    {
        await using PostgresServer server = await Servers.StartOwnAsync("max_slot_wal_keep_size = 1MB");
        await using Capture capture = await CreateAsync(server, "shop", Items);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        for (int id = 1; id <= 2; id++)
            await capture.SqlAsync($"INSERT INTO items VALUES ({id})", "SELECT pg_switch_wal()", "CHECKPOINT");

        Assert.Contains(
            "has lost its WAL",
            (await Assert.ThrowsAsync<ConnectException>(capture.StartAsync)).Message,
            StringComparison.Ordinal
        );
        await capture.StartFromAsync(null);

        Assert.Equal("r1 r2", await capture.DrainBriefAsync());
    }

    [Theory]
    [Trait("category", "full")]
    [InlineData("INSERT INTO items VALUES (2)", "INSERT INTO items VALUES (3)", "c3 r1 r3")]
    [InlineData("INSERT INTO items VALUES (2)", "INSERT INTO items VALUES (3)", "c3 r1 r3", "lsn.flush.mode=manual")]
    [InlineData("INSERT INTO items VALUES (2)", "SELECT", "r1")]
    [InlineData("SELECT pg_logical_emit_message(false, 'other', repeat('x', 100000))", "INSERT INTO items VALUES (3)", "c3 r1 r3")]
    public async Task A_server_that_is_reset_to_a_copy_stops_the_task_although_its_WAL_has_passed_the_offset(
        string lost,
        string instead,
        string expected,
        params string[] config
    )
    {
        await using PostgresServer server = await Servers.StartOwnAsync("max_wal_senders = 1");
        await using Capture capture = await CreateAsync(server, "shop", Items + "; INSERT INTO items VALUES (1)", config);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        await server.CopyFilesAsync();
        await capture.StartAsync();
        await capture.SqlAsync(lost);
        await capture.DrainAsync();
        await capture.StopAsync();
        IReadOnlyDictionary<string, object?>? offset = capture.Offset;

        await server.RestoreFilesAsync();
        await capture.SqlAsync(instead, "SELECT pg_switch_wal()", "CHECKPOINT");

        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(capture.StartAsync);
        Assert.Contains("restored from a copy", refusal.Message, StringComparison.Ordinal);
        await capture.With("offset.mismatch.strategy=trust_slot").StartFromAsync(offset);
        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Contains("--accept-gap", capture.CauseOf("public.items"), StringComparison.Ordinal);
    }

    // The server gives the id of the lost transaction to the next one, whose rows have the LSNs of the lost ones.
    [Theory]
    [Trait("category", "full")]
    [InlineData("INSERT INTO items VALUES (5), (6), (7)", "c5 c6 c7 r1 r5 r6 r7")]
    [InlineData("SELECT", "r1")]
    public async Task A_transaction_that_was_sent_in_part_and_that_the_server_has_lost_is_a_gap(string instead, string expected)
    {
        await using PostgresServer server = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(server, "shop", Items + "; INSERT INTO items VALUES (1)", "max.batch.size=1");
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        await server.CopyFilesAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (2), (3), (4)");
        await capture.StartAsync();
        await capture.PollAsync(2);
        await capture.CommitAsync();
        await capture.StopAsync();
        Assert.Contains("txId", capture.Offset!.Keys);

        await server.RestoreFilesAsync();
        await capture.SqlAsync(instead, "SELECT pg_switch_wal()", "CHECKPOINT");
        await capture.StartAsync();

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Contains("has lost a transaction", capture.CauseOf("public.items"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_offset_that_a_user_has_moved_past_a_change_is_not_taken_for_a_reset()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.DrainAsync();
        await capture.StopAsync();
        long past = Database.Lsn((await capture.SqlAsync("INSERT INTO items VALUES (1)", "SELECT pg_current_wal_lsn()"))!);
        await capture.SqlAsync("INSERT INTO items VALUES (2)");

        await capture.StartFromAsync(new Dictionary<string, object?>(capture.Offset!) { ["lsn"] = past, ["lsn_commit"] = past });

        Assert.Equal("c2", await capture.DrainBriefAsync());
    }

    private static string IsConfirmedPast(Capture capture, string lsn) =>
        $"SELECT confirmed_flush_lsn > '{lsn}' FROM pg_replication_slots WHERE slot_name = '{capture.Name}'";
}
