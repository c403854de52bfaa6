using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;
using static Moldau.Connect.Postgres.Tests.ReselectionTests;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Commits transactions that wait for a standby which does not exist. The stream has them, and no query sees them.</summary>
public sealed class SynchronousStandbyTests
{
    private const string Release = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    [Theory]
    [InlineData(true, "waits for the end of a transaction")]
    [InlineData(false, "synchronous standby")]
    public async Task No_chunk_overwrites_a_change_that_is_not_visible_yet(bool restarts, string cause)
    {
        await using PostgresServer server = await StartAsync();
        await using Capture capture = await CreateAsync(
            server,
            "shop",
            "CREATE TABLE items (id int PRIMARY KEY, n int); INSERT INTO items SELECT generate_series(1, 40), 0",
            "snapshot.mode=no_data",
            "incremental.snapshot.chunk.size=1"
        );
        await capture.StartAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["items"]), Token);
        List<SourceRecord> records = [.. await capture.PollAsync(1)];
        // More transactions follow than a list of the latest ones would hold.
        Task commit = await CommitUnseenAsync(capture, "UPDATE items SET n = 1 WHERE id = 40");
        await capture.SqlAsync("DO $$ BEGIN FOR i IN 1..1100 LOOP UPDATE items SET n = i WHERE id = 1; COMMIT; END LOOP; END $$");
        records.AddRange(await capture.DrainAsync());
        if (restarts)
            await capture.StartAsync();

        records.AddRange(await capture.PollUntilCauseAsync(cause));
        await capture.SqlAsync(Release);
        await commit;
        records.AddRange(await capture.SettleAsync());

        Assert.Equal("Struct{id=40,n=1}", Text(After(records.Last(static record => Brief(record) == "r40"))));
    }

    [Fact]
    public async Task The_post_processor_reads_no_value_from_before_the_change()
    {
        await using PostgresServer server = await StartAsync();
        await using Capture capture = await CreateAsync(server, "shop", Documents, PostProcessor);
        await capture.StartAsync();
        await capture.SettleAsync();

        Task commit = await CommitUnseenAsync(
            capture,
            "UPDATE docs SET body = repeat('b', 3000) WHERE id = 1; UPDATE docs SET n = 1 WHERE id = 1"
        );
        Assert.Equal("u1:b u1:_", Bodies(await capture.DrainAsync()));
        await capture.SqlAsync(Release);
        await commit;

        Assert.Equal("r1:b r2:a r3:a", Bodies(await capture.SettleAsync()));
    }

    private static Task<PostgresServer> StartAsync() =>
        Servers.StartOwnAsync("synchronous_standby_names = 'absent'", "synchronous_commit = local");

    // Returns the commit, which waits.
    private static async Task<Task> CommitUnseenAsync(Capture capture, string sql)
    {
        Task commit = capture.SqlAsync("SET synchronous_commit = on", sql);
        await capture.UntilAsync("SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'", polls: false);
        return commit;
    }
}
