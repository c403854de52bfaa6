using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Gives tables new files between two surveys. A table with a column of the type <c>text</c> has a TOAST table, which tells more.</summary>
/// <remarks>The class has a server of its own, because the files of other tests would take the numbers that show a truncation.</remarks>
public sealed class RewriteTests(Servers servers) : IClassFixture<Servers>
{
    private const string Unlogged = "ALTER TABLE t SET UNLOGGED|DELETE FROM t WHERE id = 1|ALTER TABLE t SET LOGGED";
    private const string Emptied = "ALTER TABLE t SET UNLOGGED|DELETE FROM t|ALTER TABLE t SET LOGGED";
    private const string EmptiedAtOnce = "ALTER TABLE t SET UNLOGGED; DELETE FROM t; ALTER TABLE t SET LOGGED";
    private const string Keyless = "ALTER TABLE t REPLICA IDENTITY FULL, DROP CONSTRAINT t_pkey; ";
    private const string Creation = "CREATE TABLE t PARTITION OF root DEFAULT; ALTER TABLE t REPLICA IDENTITY FULL; ";
    private const string Attachment = "ALTER TABLE root ATTACH PARTITION t DEFAULT";
    private const string Rows = "INSERT INTO t VALUES (1), (2)";

    [Theory]
    [InlineData("int", Unlogged + "|VACUUM FULL t")]
    [InlineData("text", Unlogged + "|VACUUM FULL t")]
    [InlineData("int", Unlogged + "|ALTER TABLE t ALTER n TYPE bigint")]
    [InlineData("text", "ALTER TABLE t ADD m int|" + Unlogged)]
    [InlineData("int", "TRUNCATE t|" + Rows + "|" + Unlogged)]
    [InlineData("text", "TRUNCATE t; ALTER TABLE t SET UNLOGGED; " + Rows + "; ALTER TABLE t SET LOGGED")]
    [InlineData("int", "TRUNCATE t; ALTER TABLE t SET UNLOGGED; " + Rows + "; ALTER TABLE t SET LOGGED")]
    [InlineData("int", "ALTER TABLE t SET UNLOGGED|TRUNCATE t|ALTER TABLE t SET LOGGED")]
    [InlineData("int", "TRUNCATE t|" + Rows + "|" + Emptied)]
    [InlineData("text", "TRUNCATE t|" + Rows + "|" + Emptied + "|INSERT INTO t VALUES (3)")]
    [InlineData("int", "TRUNCATE t|" + Rows + "|" + Unlogged + "|UPDATE t SET n = 1")]
    [InlineData("int", "TRUNCATE t; " + Rows + "; " + EmptiedAtOnce)]
    [InlineData("int", "TRUNCATE t; " + Rows + "; " + EmptiedAtOnce + "; INSERT INTO t VALUES (3)")]
    [InlineData("int", "BEGIN; SAVEPOINT s; TRUNCATE t; " + Rows + "; " + EmptiedAtOnce + "; COMMIT")]
    [InlineData("int", "TRUNCATE t|" + Rows + "|" + Emptied + "|REINDEX TABLE t")]
    public async Task A_time_as_an_unlogged_table_is_a_gap_whatever_else_has_rewritten_it(string type, string transactions)
    {
        await using Capture capture = await servers.NewAsync(TableWith(type) + Rows);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(transactions.Split('|'));
        List<SourceRecord> records = await capture.SettleAsync();

        Assert.Contains("may have been unlogged", capture.CauseOf("public.t"), StringComparison.Ordinal);
        Assert.Equal(
            await capture.SqlAsync("SELECT coalesce(string_agg('r' || id, ' ' ORDER BY id), '') FROM t"),
            string.Join(' ', records.Select(Brief).Where(static brief => brief[0] == 'r'))
        );
    }

    [Theory]
    [InlineData(Rows + "|" + Unlogged, "c1 c2 r2", "Incomplete")]
    [InlineData("ALTER TABLE t ALTER n TYPE bigint; " + Rows, "c1 c2", "Streaming")]
    [InlineData("ALTER TABLE t SET UNLOGGED|" + Rows + "|ALTER TABLE t SET LOGGED", "r1 r2", "Streaming")]
    [InlineData(Rows + "|" + Emptied, "c1 c2", "Incomplete")]
    [InlineData(Rows + "; " + EmptiedAtOnce + "; INSERT INTO t VALUES (3)", "c1 c2 c3 r3", "Incomplete")]
    [InlineData("ALTER TABLE t ALTER n TYPE bigint|" + Rows + "|UPDATE t SET n = 1 WHERE id = 1", "c1 c2 u1", "Streaming")]
    public async Task A_table_that_is_rewritten_before_its_first_survey_is_checked(string transactions, string expected, string state)
    {
        await using Capture capture = await servers.NewAsync("SELECT 1");
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync([TableWith("int"), .. transactions.Split('|')]);

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Equal([$"public.t {state}"], capture.States);
    }

    [Theory]
    [InlineData("int", Rows, "UPDATE t SET n = 1 WHERE id = 1|VACUUM FULL t|GRANT SELECT ON t TO PUBLIC", "u1")]
    [InlineData("int", Rows, "ALTER TABLE t ADD m int|CLUSTER t USING t_pkey", "")]
    [InlineData("text", Rows, "UPDATE t SET n = 'a'|VACUUM FULL t", "u1 u2")]
    [InlineData("int", "", "VACUUM FULL t", "")]
    [InlineData("int", Rows, "TRUNCATE t; INSERT INTO t VALUES (3)", "t c3")]
    [InlineData("int", Rows, "BEGIN; SAVEPOINT s; TRUNCATE t; INSERT INTO t VALUES (3); COMMIT", "t c3")]
    [InlineData("int", Rows, Unlogged + "|TRUNCATE t|INSERT INTO t VALUES (3)", "t c3")]
    [InlineData("int", Rows, "BEGIN; SAVEPOINT s; TRUNCATE t; INSERT INTO t VALUES (3); COMMIT|DELETE FROM t", "t c3 d3 -3")]
    [InlineData("int", Keyless + Rows, "TRUNCATE t; INSERT INTO t VALUES (3)|INSERT INTO t VALUES (4)", "t c c")]
    [InlineData("int", Keyless + Rows, "TRUNCATE t|INSERT INTO t VALUES (3)|UPDATE t SET n = 1", "t c u")]
    [InlineData("int", Keyless + Rows, "BEGIN; SAVEPOINT s; TRUNCATE t; COMMIT", "t")]
    public async Task Maintenance_of_a_table_that_could_be_unlogged_is_no_gap(
        string type,
        string rows,
        string transactions,
        string expected
    )
    {
        await using Capture capture = await servers.NewAsync(TableWith(type) + rows);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(transactions.Split('|'));

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Equal(["public.t Streaming"], capture.States);
    }

    [Theory]
    [InlineData("int", "ALL TABLES", "GRANT SELECT ON root TO ROLE_NAME")]
    [InlineData("int", "TABLE root WITH (publish_via_partition_root)", "GRANT SELECT ON root TO ROLE_NAME")]
    [InlineData("text", "ALL TABLES", "SELECT")]
    [InlineData("int", "TABLE t", "SELECT")]
    public async Task VACUUM_FULL_is_no_gap_although_the_role_may_not_read_the_table(string type, string published, string grant)
    {
        await using Capture capture = await servers.NewAsync(
            TableWith(type) + PartitionOfRoot(published) + Rows,
            "table.include.list=public.root",
            "snapshot.mode=no_data"
        );
        await capture.UseRoleAsync(grant);
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE t SET n = NULL WHERE id = 1");
        await capture.SettleAsync();

        await capture.SqlAsync("VACUUM FULL root");

        Assert.Empty(await capture.SettleAsync());
        Assert.Equal(["public.root Streaming"], capture.States);
    }

    [Fact]
    public async Task The_truncation_of_a_root_does_not_hide_a_later_one_of_its_partition()
    {
        await using Capture capture = await servers.NewAsync(
            TableWith("text") + PartitionOfRoot("TABLE root WITH (publish_via_partition_root)")
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync("TRUNCATE root", Rows, "TRUNCATE t");

        Assert.Equal("t c1 c2", await capture.SettleBriefAsync());
        Assert.Contains("public.t was truncated", capture.CauseOf("public.root"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PRIMARY KEY", Creation + Rows + "; TRUNCATE t", true)]
    [InlineData("PRIMARY KEY", Creation + Rows + "; TRUNCATE t; INSERT INTO t VALUES (3)", true)]
    [InlineData("", Creation + Rows + "; TRUNCATE t; INSERT INTO t VALUES (3); CREATE INDEX ON t (id)", true)]
    [InlineData("PRIMARY KEY", Creation + "|TRUNCATE root; " + Rows + "; TRUNCATE t; INSERT INTO t VALUES (3)", true)]
    [InlineData("", Creation + "|TRUNCATE root; " + Rows + "; TRUNCATE t; INSERT INTO t VALUES (3)", true)]
    [InlineData("PRIMARY KEY", Creation + Rows + "; INSERT INTO t VALUES (3)", false)]
    [InlineData("PRIMARY KEY", "BEGIN; SAVEPOINT s; " + Creation + "RELEASE s; " + Rows + "; COMMIT", false)]
    [InlineData("", Creation + "|" + Rows, false)]
    public async Task A_partition_that_is_sent_as_its_root_may_be_truncated_without_a_new_file(
        string key,
        string transactions,
        bool isNamed
    )
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE TABLE root (id int {key}) PARTITION BY LIST (id); ALTER TABLE root REPLICA IDENTITY FULL;"
                + "CREATE PUBLICATION dbz_publication FOR TABLE root WITH (publish_via_partition_root)"
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(transactions.Split('|'));
        await capture.SettleAsync();

        Assert.Equal(isNamed, capture.Driver!.Tables.Single().Cause?.Contains("truncated", StringComparison.Ordinal) ?? false);
        Assert.Equal([$"public.root {(isNamed ? "Incomplete" : "Streaming")}"], capture.States);
    }

    [Theory]
    [InlineData(Rows + "|" + Emptied + "|" + Attachment, "c1 c2", "Incomplete")]
    [InlineData("ALTER TABLE t SET UNLOGGED|" + Rows + "|ALTER TABLE t SET LOGGED|" + Attachment, "r1 r2", "Streaming")]
    [InlineData(
        "ALTER TABLE t SET UNLOGGED|" + Rows + "|ALTER TABLE t SET LOGGED|" + Attachment + "|DELETE FROM t WHERE id = 1",
        "d1 -1 r2",
        "Streaming"
    )]
    public async Task An_attached_partition_is_checked_if_its_topic_got_changes_from_before_its_file(
        string transactions,
        string expected,
        string state
    )
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE root (id int PRIMARY KEY, n int) PARTITION BY LIST (id)",
            "table.include.list=public.root"
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync([TableWith("int"), .. transactions.Split('|')]);

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Equal([$"public.root {state}"], capture.States);
    }

    [Fact]
    public async Task Rows_that_were_lost_while_a_partition_was_unlogged_are_named_also_after_a_crash()
    {
        await using Capture capture = await servers.NewAsync(
            TableWith("int") + PartitionOfRoot("TABLE root"),
            "table.include.list=public.root"
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(["TRUNCATE root", "INSERT INTO t VALUES (1)", .. Emptied.Split('|')]);
        await capture.PollAsync(2);
        await capture.CommitAsync();
        await capture.StartAsync();
        await capture.SettleAsync();

        Assert.Contains("may have been unlogged", capture.CauseOf("public.root"), StringComparison.Ordinal);
    }

    private static string TableWith(string type) => $"CREATE TABLE t (id int PRIMARY KEY, n {type});";

    private static string PartitionOfRoot(string published) =>
        "CREATE TABLE root (LIKE t INCLUDING ALL) PARTITION BY LIST (id); ALTER TABLE root ATTACH PARTITION t DEFAULT;"
        + $"CREATE PUBLICATION dbz_publication FOR {published};";
}
