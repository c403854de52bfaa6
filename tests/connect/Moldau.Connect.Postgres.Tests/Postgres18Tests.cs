using System.Diagnostics;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

[Trait("category", "long")]
public sealed class Postgres18Tests
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)";
    private const string Generated = "(id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) ";

    [Fact]
    public async Task The_other_tests_pass()
    {
        string? postgres = ForeignProgramFinder.Postgres18.Path;
        Assert.SkipWhen(postgres is null, ForeignProgramFinder.Postgres18.Absence);
        ProcessStartInfo tests = ChildProcess.Describe(
            Environment.ProcessPath!,
            ["--filter-not-trait", "category=long"],
            new Dictionary<string, string>
            {
                ["PATH"] = $"{Path.GetDirectoryName(postgres)}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}",
            }
        );

        (await ChildProcess.RunAsync(tests, timeout: TimeSpan.FromMinutes(15), token: Token)).Succeeded();
    }

    [Theory]
    [InlineData("all_tables", "STORED", "", "r1 u1")]
    [InlineData("filtered", "STORED", "", "r1 u1")]
    [InlineData("filtered", "VIRTUAL", "", "")]
    [InlineData("filtered", "STORED", "CREATE PUBLICATION dbz_publication", "")]
    public async Task A_generated_column_in_a_full_identity_does_not_make_updates_fail(
        string mode,
        string kind,
        string publication,
        string expected
    )
    {
        await using PostgresServer server = await StartAsync();
        await using Capture capture = await CreateAsync(
            server,
            "shop",
            $"CREATE TABLE t {Generated}{kind}); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1); {publication}",
            $"publication.autocreate.mode={mode}"
        );
        await capture.StartAsync();

        await capture.SqlAsync("UPDATE t SET id = 1");

        Assert.Equal(expected, await capture.SettleBriefAsync());
        if (expected.Length > 0)
            return;
        await capture.FollowAdviceAsync("public.t", @"ALTER TABLE \S+ REPLICA IDENTITY DEFAULT|ALTER PUBLICATION .*stored\)");
        Assert.Equal("r1", await capture.SettleBriefAsync());
        await capture.SqlAsync("UPDATE t SET id = 1");
    }

    [Fact]
    public async Task A_slot_with_failover_continues_on_the_promoted_standby()
    {
        await using PostgresServer primary = await StartAsync();
        await using Capture capture = await CreateAsync(primary, "shop", Items, "slot.failover=true");
        await using PostgresServer standby = await primary.StartStandbyAsync();
        Capture onStandby = new(standby, "shop");
        await capture.StartAsync();
        Assert.Equal("r1", await capture.DrainBriefAsync());
        const string isSynchronized = "SELECT count(*) = 1 FROM pg_replication_slots WHERE synced AND NOT temporary";
        await onStandby.SqlAsync("ALTER SYSTEM SET sync_replication_slots = on");
        await onStandby.SqlAsync("SELECT pg_reload_conf()");
        // The copy of the slot is temporary until the primary's slot has caught up with it.
        while (await onStandby.SqlAsync(isSynchronized) != "t")
        {
            await capture.SqlAsync("SELECT pg_log_standby_snapshot()");
            await capture.DrainAsync();
        }
        await capture.StopAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (2)");
        await onStandby.UntilAsync("SELECT count(*) = 2 FROM items", polls: false);

        await primary.CrashAsync();
        await standby.PromoteAsync();
        await using Capture promoted = onStandby.With("slot.failover=true");
        await promoted.SqlAsync("INSERT INTO items VALUES (3)");
        await promoted.StartFromAsync(capture.Offset);

        Assert.Equal("c2 c3", await promoted.SettleBriefAsync());
        Assert.Equal(["public.items Streaming"], promoted.States);
        Assert.Empty(promoted.Warnings);
    }

    [Fact]
    public async Task A_standby_is_read_and_continues_after_its_promotion()
    {
        await using PostgresServer primary = await StartAsync();
        await using Capture writer = await CreateAsync(primary, "shop", Items + "; CREATE PUBLICATION dbz_publication FOR ALL TABLES");
        await using PostgresServer standby = await primary.StartStandbyAsync();
        await using Capture capture = new(standby, "shop");
        for (Task starting = capture.StartAsync(); !starting.IsCompletedSuccessfully; )
        {
            Assert.False(starting.IsFaulted, $"{starting.Exception}");
            await writer.SqlAsync("SELECT pg_log_standby_snapshot(), pg_sleep(0.1)");
        }
        await writer.SqlAsync("INSERT INTO items VALUES (2)");
        Assert.Equal(["r1", "c2"], (await capture.PollAsync(2)).Select(Brief));
        await capture.Driver!.RequestSnapshotAsync(new(["items"]), Token);
        Assert.Equal(["r1", "r2"], (await capture.PollAsync(2)).Select(Brief));
        await capture.CommitAsync();

        await standby.PromoteAsync();
        await capture.SqlAsync("INSERT INTO items VALUES (3)");
        await Assert.ThrowsAsync<RetriableException>(capture.DrainAsync);
        await capture.StartAsync();

        Assert.Equal("c3", await capture.SettleBriefAsync());
        Assert.Equal(2L, capture.Offset!["timeline"]);
    }

    // The sender is stopped, which to its reader looks like a long transaction of which nothing is sent.
    [Fact]
    public async Task A_sender_may_be_silent_for_as_long_as_the_server_allows()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs SIGSTOP");
        await using PostgresServer server = await StartAsync("wal_sender_timeout = 10min");
        await using Capture capture = await CreateAsync(server, "shop", Items, "status.update.interval.ms");
        await capture.StartAsync();
        await capture.DrainAsync();
        string sender = (await capture.SqlAsync("SELECT active_pid FROM pg_replication_slots"))!;

        (await ChildProcess.RunAsync("sh", ["-c", $"kill -STOP {sender}"], token: Token)).Succeeded();
        try
        {
            for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < 65; )
                await capture.Driver!.PollAsync(Token);
        }
        finally
        {
            await ChildProcess.RunAsync("sh", ["-c", $"kill -CONT {sender}"], token: Token);
        }
        await capture.SqlAsync("INSERT INTO items VALUES (2)");

        Assert.Equal("c2", await capture.DrainBriefAsync());
    }

    private static Task<PostgresServer> StartAsync(params string[] settings) =>
        PostgresServer.StartedAsync(ForeignProgramFinder.Postgres18, ["wal_level = logical", "fsync = off", .. settings]);
}
