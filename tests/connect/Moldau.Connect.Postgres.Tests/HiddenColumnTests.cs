using Moldau.Connect.Configuration;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class HiddenColumnTests(Servers servers)
{
    private const string Users =
        "CREATE TABLE users (id int PRIMARY KEY, name text, ssn text); INSERT INTO users VALUES (1, 'Ann', 'secret');";

    [Theory]
    [InlineData("citext", "secret")]
    [InlineData("jsonb", "\"secret\"")]
    [InlineData("inet", "10.1.2.3")]
    [InlineData("text[]", "{secret}")]
    [InlineData("bigint NOT NULL DEFAULT 7", "123456789")]
    [InlineData("bytea", "secret")]
    public async Task A_mask_applies_to_a_column_of_any_type(string type, string value)
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE EXTENSION citext; CREATE TABLE t (id int PRIMARY KEY, a {type}, b {type}); INSERT INTO t VALUES (1, '{value}', '{value}')",
            "column.mask.with.3.chars=public.t.a",
            "column.truncate.to.100.chars=public.t.*",
            "column.mask.hash.v2.MD5.with.salt.pepper=public.t.b"
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE t SET id = 1");

        Struct[] rows = [.. (await capture.DrainAsync()).Select(After)];

        Assert.Equal(2, rows.Length);
        Assert.All(rows, static row => Assert.Matches(@"^Struct\{id=1,a=\*\*\*,b=[0-9a-f]{32}\}$", Text(row)));
        Assert.All(rows, static row => row.Validate());
    }

    [Theory]
    [InlineData("column.mask.with.5.chars=public.users.snn", "matches no column")]
    [InlineData("column.mask.hash.MD5.with.salt.pepper=ssn", "matches no column")]
    [InlineData(@"column.exclude.list=public\.users\.snn", "matches no column")]
    [InlineData("column.exclude.list=users.ssn", "matches no column")]
    [InlineData("column.blacklist=public.user.ssn", "matches no column")]
    [InlineData("column.mask.with.5.chars=public.users.id", "is in the key")]
    [InlineData("column.exclude.list=public.later.token", null)]
    [InlineData("column.exclude.list=(public.users.later)", null)]
    public async Task A_name_that_would_leave_a_column_in_the_clear_is_refused(string setting, string? expected)
    {
        await using Capture capture = await servers.NewAsync(Users, setting);

        ConfigProblem problem = Assert.Single(await capture.NewDriver().ValidateAsync(Token));

        Assert.Equal(expected is null, problem.IsWarning);
        Assert.Contains(expected ?? "matches no", problem.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("pepper", problem.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("column.mask.with.1.chars=.*ssn", "ALTER TABLE users RENAME ssn TO tax")]
    [InlineData("column.exclude.list=public.users.ssn", "ALTER TABLE users RENAME ssn TO tax; ALTER TABLE users ADD ssn text")]
    [InlineData("column.exclude.list=public.users.ssn", "ALTER TABLE users ADD tax text DEFAULT 'secret', DROP ssn")]
    public async Task New_columns_are_withheld_once_a_hidden_one_is_missing_until_the_configuration_is_saved(string setting, string ddl)
    {
        await using Capture capture = await servers.NewAsync(Users, setting);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(ddl, "UPDATE users SET name = 'Bob'");
        List<SourceRecord> records = await capture.SettleAsync();
        await capture.StartAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["users"]), Token);
        records.AddRange(await capture.SettleAsync());

        Assert.Equal(["Struct{id=1,name=Bob}", "Struct{id=1,name=Bob}"], records.Select(static record => Text(After(record))));
        Assert.Matches("public.users.ssn is missing.*withheld: tax", capture.CauseOf("public.users"));
        await capture.With(setting.Split('=')[0], "column.mask.with.2.chars=public.users.tax").StartAsync();
        Assert.Equal("Struct{id=1,name=Bob,tax=**}", Text(After(Assert.Single(await capture.SettleAsync()))));
        Assert.Equal(["public.users Streaming"], capture.States);
    }

    [Theory]
    [InlineData("column.mask.with.5.chars=public.users.snn")]
    [InlineData("column.exclude.list=users.ssn")]
    [InlineData("column.mask.hash.MD5.with.salt.pepper=public.user.ssn")]
    public async Task After_an_upgrade_a_misspelled_name_is_refused_before_any_record_and_no_change_is_lost(string setting)
    {
        await using Capture capture = await servers.NewAsync(Users);
        await capture.StartAsync();
        await capture.DrainAsync();
        Dictionary<string, object?> old = capture.Offset!.Where(static entry => entry.Key != "tables").ToDictionary();
        await capture.SqlAsync("UPDATE users SET name = 'Bob'");

        ConfigException refusal = await Assert.ThrowsAsync<ConfigException>(() => capture.With(setting).StartFromAsync(old));

        Assert.Contains("matches no column", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("pepper", refusal.Message, StringComparison.Ordinal);
        await capture.With(setting.Split('=')[0], "column.mask.with.1.chars=public.users.ssn").StartAsync();
        Assert.Equal("Struct{id=1,name=Bob,ssn=*}", Text(After(Assert.Single(await capture.SettleAsync()))));
    }

    [Theory]
    [InlineData("text DEFAULT 'secret'", "column.mask.with.3.chars", @"^\*\*\*$")]
    [InlineData("text DEFAULT 'secret'", "column.mask.hash.v2.MD5.with.salt.pepper", "^[0-9a-f]{32}$")]
    [InlineData("bigint DEFAULT 1234", "column.mask.with.3.chars", @"^\*\*\*$")]
    [InlineData("text", "column.mask.with.3.chars", "^$")]
    public async Task The_default_of_a_masked_column_is_masked_in_its_schema(string type, string key, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            $"CREATE TABLE t (id int PRIMARY KEY, a {type}); INSERT INTO t VALUES (1, NULL)",
            $"{key}=public.t.a"
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE t SET id = 1");

        List<SourceRecord> records = await capture.DrainAsync();

        Assert.Equal(2, records.Count);
        Assert.All(records, record => Assert.Matches(expected, Text(After(record).Schema.Field("a")!.Schema.DefaultValue)));
    }

    [Theory]
    [InlineData(2, "a")]
    [InlineData(3, "a😀")]
    [InlineData(0, "")]
    public async Task Truncation_splits_no_surrogate_pair(int length, string expected)
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'a😀b')",
            $"column.truncate.to.{Text(length)}.chars=public.t.a"
        );
        await capture.StartAsync();

        Assert.Equal(expected, After(Assert.Single(await capture.DrainAsync())).Get("a"));
    }

    [Fact]
    public async Task A_later_table_that_lacks_its_masked_column_sends_only_its_key()
    {
        await using Capture capture = await servers.NewAsync("SELECT 1", "column.mask.with.1.chars=public.users.snn");
        await capture.StartAsync();
        await capture.SqlAsync(Users);

        SourceRecord record = Assert.Single(await capture.SettleAsync());

        Assert.Equal(("Struct{id=1}", "Struct{}"), (Text(record.Key), Text(After(record))));
        Assert.Contains("public.users.snn is missing", capture.CauseOf("public.users"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mask_for_a_root_applies_to_the_topics_of_its_partitions()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE users (id int PRIMARY KEY, ssn text) PARTITION BY LIST (id); CREATE TABLE rest PARTITION OF users DEFAULT",
            "column.mask.with.1.chars=public.users.ssn"
        );
        await capture.StartAsync();
        await capture.SqlAsync("INSERT INTO users VALUES (1, 'secret')");

        Assert.Equal("Struct{id=1,ssn=*}", Text(After(Assert.Single(await capture.DrainAsync()))));
    }

    [Fact]
    public async Task Snapshots_send_only_the_rows_and_columns_that_the_publication_does()
    {
        await using Capture capture = await servers.NewAsync(
            Users + "INSERT INTO users VALUES (2, 'Bob', 'x'); CREATE PUBLICATION dbz_publication FOR TABLE users (id, name) WHERE (id < 2)"
        );
        await capture.StartAsync();
        List<SourceRecord> records = await capture.SettleAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["public.users"]), Token);
        await capture.SqlAsync("UPDATE users SET ssn = 'y'");
        records.AddRange(await capture.SettleAsync());

        Assert.Equal(Enumerable.Repeat("Struct{id=1,name=Ann}", 3), records.Select(static record => Text(After(record))));
        Assert.Single(records.Select(static record => record.ValueSchema).Distinct());
    }

    [Fact]
    public async Task A_snapshot_has_the_columns_and_the_rows_of_the_stream()
    {
        await using Capture capture = await servers.NewAsync(
            """
            CREATE TABLE t (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO t VALUES (1);
            CREATE TABLE heir (PRIMARY KEY (id)) INHERITS (t); INSERT INTO heir VALUES (2)
            """,
            "table.include.list=public.t"
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE t SET id = id");

        List<SourceRecord> records = await capture.DrainAsync();

        Assert.Equal("r1 u1", string.Join(' ', records.Select(Brief)));
        Assert.Equal(Text(After(records[0])), Text(After(records[1])));
    }
}
