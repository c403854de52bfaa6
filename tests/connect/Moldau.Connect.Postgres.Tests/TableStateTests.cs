using Moldau.Connect.Configuration;
using Npgsql;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

public sealed class TableStateTests(Servers servers)
{
    private const string Items = "CREATE TABLE items (id int PRIMARY KEY, n int); INSERT INTO items VALUES (1, 1), (2, 2);";
    private const string Filtered = "publication.autocreate.mode=filtered";
    private const string Parts = """
        CREATE TABLE parts (id int PRIMARY KEY, body text) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10);
        CREATE TABLE high (body text, id int PRIMARY KEY); ALTER TABLE parts ATTACH PARTITION high FOR VALUES FROM (10) TO (20);
        INSERT INTO parts VALUES (1, 'a'), (11, 'b');
        """;

    [Fact]
    public async Task Two_filtered_connectors_that_share_a_publication_keep_their_tables()
    {
        await using Capture first = await servers.NewAsync(
            Items + "CREATE TABLE other (id int PRIMARY KEY)",
            Filtered,
            "table.include.list=public.items"
        );
        await using Capture second = first
            .Beside(first.Name)
            .With(Filtered, "table.include.list=public.other", $"slot.name={first.Name}_2");
        await first.StartAsync();
        await first.SettleAsync();
        await first.StopAsync();
        await second.StartAsync();
        await second.SettleAsync();
        await second.With("table.include.list=public.other,public.items").StartAsync();
        await second.SettleAsync();
        await second.With("table.include.list=public.other").StartAsync();
        await second.StopAsync();

        await first.SqlAsync("INSERT INTO items VALUES (3)");
        await first.StartAsync();
        await first.SqlAsync("INSERT INTO other VALUES (4)");
        Assert.Equal("c3", await first.SettleBriefAsync());
        await first.StopAsync();
        await second.StartAsync();

        Assert.Equal("c4", await second.SettleBriefAsync());
        Assert.Equal(["public.items Streaming", "public.other Streaming"], [.. first.States, .. second.States]);
    }

    [Theory]
    [InlineData("INSERT INTO items VALUES (3)", "^$")]
    [InlineData("CREATE TABLE later (id int PRIMARY KEY); ALTER PUBLICATION dbz_publication ADD TABLE later", "^$")]
    [InlineData(
        "DROP TABLE items; CREATE TABLE items (id int PRIMARY KEY); ALTER PUBLICATION dbz_publication ADD TABLE items",
        "public.items will be incomplete.*Another table has taken this name"
    )]
    [InlineData(
        "ALTER PUBLICATION dbz_publication DROP TABLE items; ALTER PUBLICATION dbz_publication ADD TABLE items",
        "public.items will be incomplete.*has left the publication"
    )]
    [InlineData(
        "CREATE TABLE notes AS SELECT 1 AS n; ALTER TABLE notes REPLICA IDENTITY FULL; ALTER PUBLICATION dbz_publication ADD TABLE notes",
        "public.notes will be incomplete.*It has no key"
    )]
    public async Task Validation_compares_the_recorded_tables_with_the_catalog(string change, string warning)
    {
        await using Capture capture = await servers.NewAsync(Items, Filtered);
        await capture.StartAsync();
        await capture.SettleAsync();
        IReadOnlyDictionary<string, object?>? offset = capture.Offset;
        await capture.StopAsync();
        await capture.SqlAsync(change);

        IReadOnlyList<ConfigProblem> problems = await capture.NewDriver(offset).ValidateAsync(Token);

        Assert.All(problems, static problem => Assert.True(problem.IsWarning));
        Assert.Matches(warning, string.Concat(from problem in problems where problem.Key == "table.include.list" select problem.Message));
    }

    [Theory]
    [InlineData("ALTER TABLE items ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON items USING (id = 1)", "ALTER ROLE \\S+ BYPASSRLS")]
    [InlineData("REVOKE SELECT ON items FROM ROLE_NAME", "GRANT SELECT ON \\S+ TO \"\\w+\"")]
    public async Task A_table_that_the_role_cannot_read_whole_is_named_and_is_read_once_the_advice_is_followed(string sql, string advice)
    {
        await using Capture capture = await servers.NewAsync(
            Items + "CREATE TABLE other AS SELECT 7 AS id; ALTER TABLE other ADD PRIMARY KEY (id)"
        );
        string role = $"role_{capture.Name}";
        await capture.SqlAsync(
            $"CREATE ROLE {role} LOGIN REPLICATION; GRANT SELECT ON items, other TO {role}; CREATE PUBLICATION dbz_publication FOR ALL TABLES",
            sql.Replace("ROLE_NAME", role, StringComparison.Ordinal)
        );
        Assert.Contains(
            "public.items will be incomplete",
            Assert.Single(await capture.With($"database.user={role}").NewDriver().ValidateAsync(Token)).Message,
            StringComparison.Ordinal
        );
        await capture.StartAsync();

        Assert.Equal("r7", await capture.SettleBriefAsync());
        await capture.FollowAdviceAsync("public.items", advice);
        ((SkippingTime)capture.Time).Skip(TimeSpan.FromMinutes(1));

        Assert.Equal(["r1", "r2"], (await capture.PollAsync(2)).Select(Brief));
        Assert.Empty(await capture.SettleAsync());
        Assert.Equal(["public.items Streaming", "public.other Streaming"], capture.States);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(Filtered, "")]
    [InlineData("publish.via.partition.root=true", "")]
    [InlineData("publish.via.partition.root=true", "CREATE PUBLICATION dbz_publication FOR ALL TABLES")]
    public async Task A_partitioned_table_that_is_named_by_its_root_gets_its_changes(string setting, string publication)
    {
        await using Capture capture = await servers.NewAsync(Parts + publication, "table.include.list=public.parts", setting);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(
            "UPDATE parts SET body = 'c' WHERE id = 11",
            "CREATE TABLE later PARTITION OF parts FOR VALUES FROM (20) TO (30); INSERT INTO parts VALUES (21, 'd')",
            "TRUNCATE parts"
        );
        List<SourceRecord> records = await capture.SettleAsync();

        Assert.Equal("u11 c21 t", string.Join(' ', records.Select(Brief)));
        Assert.Equal(["shop.public.parts"], records.Select(static record => record.Topic).Distinct());
        Assert.Equal("Struct{id=11,body=c}", Text(After(records[0])));
        Assert.Equal(["public.parts Streaming"], capture.States);
    }

    [Fact]
    public async Task A_root_whose_partitions_have_topics_has_none()
    {
        await using Capture capture = await servers.NewAsync(Parts);
        await capture.StartAsync();

        Assert.Equal(["shop.public.high", "shop.public.low"], (await capture.SettleAsync()).Select(static record => record.Topic));
        Assert.Equal(["public.high Streaming", "public.low Streaming"], capture.States);
    }

    [Theory]
    [InlineData("")]
    [InlineData("publish.via.partition.root=true")]
    public async Task A_full_identity_of_a_root_is_set_for_its_partitions_as_the_cause_says(string setting)
    {
        await using Capture capture = await servers.NewAsync(
            Parts + "ALTER TABLE parts REPLICA IDENTITY FULL, ALTER body SET STORAGE EXTERNAL; UPDATE parts SET body = repeat('x', 3000)",
            "table.include.list=public.parts",
            setting
        );
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE parts SET id = id WHERE id = 1");
        await capture.SettleAsync();

        Assert.Contains("replica.identity.autoset.values=public.parts:FULL", capture.CauseOf("public.parts"), StringComparison.Ordinal);
        await capture.With("replica.identity.autoset.values=public.parts:FULL").StartAsync();
        await capture.SqlAsync("UPDATE parts SET id = id WHERE id = 11");
        List<SourceRecord> records = await capture.SettleAsync();

        Assert.Equal(["r1", "r11", "u11"], records.Select(Brief).Order(StringComparer.Ordinal));
        Assert.All(records, static record => Assert.Equal(3000, Text(After(record).Get("body")).Length));
        Assert.Equal(["public.parts Streaming"], capture.States);
    }

    [Fact]
    public async Task A_later_table_without_a_key_stops_neither_the_connector_nor_the_application()
    {
        await using Capture capture = await servers.NewAsync(Items, Filtered, "table.include.list=public.items.*");
        await capture.StartAsync();
        await capture.SettleAsync();
        await capture.SqlAsync("CREATE TABLE items_backup AS SELECT * FROM items");

        Assert.True(Assert.Single(await capture.NewDriver().ValidateAsync(Token)).IsWarning);
        await capture.StartAsync();
        await capture.SqlAsync("UPDATE items_backup SET n = 0", "INSERT INTO items VALUES (3)");
        Assert.Equal("c3", await capture.SettleBriefAsync());
        Assert.Equal(["public.items Streaming", "public.items_backup Incomplete"], capture.States);

        await capture.SqlAsync("ALTER TABLE items_backup ADD PRIMARY KEY (id)");
        Assert.Equal("r1 r2", await capture.SettleBriefAsync());
        Assert.Equal(["public.items Streaming", "public.items_backup Streaming"], capture.States);
    }

    [Fact]
    public async Task With_all_tables_a_later_table_without_an_identity_is_named_although_it_is_not_captured()
    {
        await using Capture capture = await servers.NewAsync(Items, "table.include.list=public.items");
        await capture.StartAsync();
        await capture.SqlAsync("CREATE TABLE bare AS SELECT 1 AS id");
        await capture.SettleAsync();

        await capture.FollowAdviceAsync("public.bare", "ALTER TABLE \\S+ REPLICA IDENTITY FULL");

        await capture.SqlAsync("UPDATE bare SET id = 2");
        await capture.SettleAsync();
        Assert.Equal(["public.items Streaming"], capture.States);
    }

    [Fact]
    public async Task A_statement_of_the_connector_does_not_queue_behind_a_lock()
    {
        await using Capture capture = await servers.NewAsync(Items, Filtered);
        await capture.StartAsync();
        await capture.SettleAsync();
        await capture.SqlAsync("CREATE TABLE busy (id int PRIMARY KEY); INSERT INTO busy VALUES (9)");
        await using (NpgsqlConnection holder = await capture.BeginAsync("LOCK busy IN SHARE MODE"))
        {
            await capture.SqlAsync("INSERT INTO items VALUES (3)");
            Assert.Equal("c3", await capture.SettleBriefAsync());
            Assert.Contains("55P03", capture.CauseOf("public.busy"), StringComparison.Ordinal);
        }

        Assert.Equal("r9", await capture.SettleBriefAsync());
    }

    [Theory]
    [InlineData(Filtered, "ALTER PUBLICATION dbz_publication DROP TABLE items|CHANGE|ALTER PUBLICATION dbz_publication ADD TABLE items")]
    [InlineData(Filtered, "ALTER PUBLICATION dbz_publication DROP TABLE items|CHANGE")]
    [InlineData(Filtered, "DROP TABLE items|CREATE TABLE items (id int PRIMARY KEY, n int); INSERT INTO items VALUES (2, 5)")]
    [InlineData(
        Filtered,
        "CREATE TABLE twin (id int PRIMARY KEY, n int); INSERT INTO twin VALUES (2, 5); ALTER TABLE items RENAME TO old; ALTER TABLE twin RENAME TO items"
    )]
    [InlineData(
        "",
        "ALTER TABLE items RENAME TO away|DELETE FROM away WHERE id = 1; UPDATE away SET n = 5|ALTER TABLE away RENAME TO items"
    )]
    [InlineData("", "ALTER TABLE items SET UNLOGGED|CHANGE|ALTER TABLE items SET LOGGED")]
    [InlineData(
        "",
        "ALTER PUBLICATION dbz_publication SET (publish = 'insert')|CHANGE|ALTER PUBLICATION dbz_publication SET (publish = 'insert, update, delete, truncate')"
    )]
    public async Task A_gap_is_filled_and_its_unknown_deletes_are_named_until_they_are_accepted(string setting, string transactions)
    {
        await using Capture capture = await servers.NewAsync(Items, "table.include.list=public.items", setting);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(
            transactions.Replace("CHANGE", "DELETE FROM items WHERE id = 1; UPDATE items SET n = 5", StringComparison.Ordinal).Split('|')
        );

        Assert.Equal("Struct{id=2,n=5}", Text(After((await capture.SettleAsync())[^1])));
        await capture.StartAsync();
        await capture.Driver!.RequestSnapshotAsync(new(["public.items"]), Token);
        Assert.Equal("r2", await capture.SettleBriefAsync());
        Assert.Matches("deleted meanwhile cannot be known.* public.items --accept-gap$", capture.CauseOf("public.items"));
        await capture.Driver.RequestSnapshotAsync(new(["public.items"]) { AcceptsGap = true }, Token);
        await capture.SettleAsync();
        Assert.Equal(["public.items Streaming"], capture.States);
    }

    [Theory]
    [InlineData("VACUUM FULL items", "")]
    [InlineData("INSERT INTO items VALUES (3)|CLUSTER items USING items_pkey", "c3")]
    [InlineData("TRUNCATE items; INSERT INTO items VALUES (3)", "t c3")]
    [InlineData("ALTER PUBLICATION dbz_publication OWNER TO pg_monitor|GRANT SELECT ON items TO PUBLIC|ALTER TABLE items ADD m int", "")]
    [InlineData("ALTER TABLE items ALTER n TYPE bigint USING n * 2", "r1 r2")]
    public async Task Ordinary_maintenance_leaves_a_table_complete(string transactions, string expected)
    {
        await using Capture capture = await servers.NewAsync(Items, Filtered);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(transactions.Split('|'));

        Assert.Equal(expected, await capture.SettleBriefAsync());
        Assert.Equal(["public.items Streaming"], capture.States);
    }

    [Theory]
    [InlineData("", "TRUNCATE low", "Only the partition public.low was truncated")]
    [InlineData("publish.via.partition.root=true", "TRUNCATE low", "public.low was truncated")]
    [InlineData("", "ALTER TABLE parts DETACH PARTITION low", "detached or dropped")]
    [InlineData("transforms=u transforms.u.type=ExtractNewRecordState", "TRUNCATE parts", "transformations drop it")]
    public async Task Rows_that_vanish_without_a_record_make_their_table_incomplete(string settings, string sql, string cause)
    {
        await using Capture capture = await servers.NewAsync(Parts, ["table.include.list=public.parts", .. settings.Split(' ')]);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync(sql);
        Assert.Empty(await capture.SettleAsync());
        await capture.StartAsync();

        Assert.Contains(cause, capture.CauseOf("public.parts"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "t", "Incomplete")]
    [InlineData("skipped.operations=t", "", "Streaming")]
    public async Task A_truncation_in_one_of_several_partitions_of_a_topic_makes_its_table_incomplete(
        string setting,
        string sent,
        string state
    )
    {
        await using Capture capture = await servers.NewAsync(Items, setting);
        capture.TopicPartitions = 3;
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync("TRUNCATE items");
        Assert.Equal(sent, await capture.SettleBriefAsync());
        await capture.StartAsync();

        Assert.Equal([$"public.items {state}"], capture.States);
        Assert.Equal(sent == "t", capture.Warnings.Any(static warning => warning.Contains("3 partitions", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_locked_table_with_a_default_holds_up_neither_the_start_nor_the_stream()
    {
        await using Capture capture = await servers.NewAsync(Items + "CREATE TABLE busy (id int PRIMARY KEY, n int DEFAULT 7)");
        await capture.StartAsync();
        await capture.SettleAsync();
        await capture.SqlAsync("INSERT INTO busy VALUES (9)", "INSERT INTO items VALUES (3)");
        await using NpgsqlConnection migration = await capture.BeginAsync("LOCK busy");

        await capture.With("database.query.timeout.ms=20000").StartAsync();

        Assert.Equal("c9 c3", await capture.DrainBriefAsync());
    }

    [Theory]
    [InlineData("CREATE TABLE loaded (id int PRIMARY KEY, body text); INSERT INTO loaded VALUES (21)|")]
    [InlineData("CREATE TABLE loaded (id int PRIMARY KEY, body text); INSERT INTO loaded VALUES (21);")]
    [InlineData(
        "CREATE TABLE loaded (id int PRIMARY KEY, body text) PARTITION BY LIST (id);"
            + "CREATE TABLE leaf PARTITION OF loaded DEFAULT; INSERT INTO loaded VALUES (21);"
    )]
    [InlineData(
        "CREATE TABLE loaded PARTITION OF parts FOR VALUES FROM (20) TO (30); ALTER TABLE parts DETACH PARTITION loaded; INSERT INTO loaded VALUES (21);"
    )]
    public async Task Of_a_table_that_gains_a_partition_only_that_is_read(string loading)
    {
        await using Capture capture = await servers.NewAsync(Parts, "table.include.list=public.parts", Filtered);
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture.SqlAsync($"{loading} ALTER TABLE parts ATTACH PARTITION loaded FOR VALUES FROM (20) TO (30)".Split('|'));

        Assert.Equal("r21", await capture.SettleBriefAsync());
        Assert.Equal(["public.parts Streaming"], capture.States);
    }

    [Fact]
    public async Task A_table_that_is_renamed_out_of_the_filters_is_named()
    {
        await using Capture capture = await servers.NewAsync(Items, "table.include.list=public.items");
        await capture.StartAsync();
        await capture.SqlAsync("ALTER TABLE items RENAME TO things");
        await capture.SettleAsync();

        Assert.Contains("renamed to public.things", capture.CauseOf("public.items"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tables_count_as_read_at_an_upgrade_unless_they_were_not_published()
    {
        await using Capture capture = await servers.NewAsync(
            Items + "CREATE TABLE added (id int PRIMARY KEY); INSERT INTO added VALUES (7)",
            Filtered,
            "table.include.list=public.items"
        );
        await capture.StartAsync();
        await capture.SettleAsync();

        await capture
            .With("table.include.list")
            .StartFromAsync(capture.Offset!.Where(static entry => entry.Key != "tables").ToDictionary());

        Assert.Equal("r7", await capture.SettleBriefAsync());
        Assert.Equal(["public.added Streaming", "public.items Streaming"], capture.States);
    }

    [Fact]
    public async Task Tables_that_would_share_a_topic_are_refused_and_a_later_one_is_not_sent()
    {
        await using Capture capture = await servers.NewAsync("CREATE TABLE 订单 (id int PRIMARY KEY)");
        await capture.StartAsync();
        await capture.SettleAsync();
        await capture.SqlAsync("CREATE TABLE 客户 (id int PRIMARY KEY); INSERT INTO 客户 VALUES (1); INSERT INTO 订单 VALUES (2)");

        ConfigProblem problem = Assert.Single(await capture.NewDriver().ValidateAsync(Token));

        Assert.False(problem.IsWarning);
        Assert.Matches("public.客户: .* with public.订单.*topic.prefix", problem.Message);
        Assert.Equal("c2", await capture.SettleBriefAsync());
        Assert.Equal(["public.客户 Incomplete", "public.订单 Streaming"], capture.States);
    }

    [Fact]
    public async Task A_damaged_state_in_the_offset_is_refused()
    {
        await using Capture capture = await servers.NewAsync(Items);
        await capture.StartAsync();
        await capture.SettleAsync();
        string state = (string)capture.Offset!["tables"]!;

        ConnectException refusal = await Assert.ThrowsAsync<ConnectException>(() =>
            capture.StartFromAsync(new Dictionary<string, object?>(capture.Offset) { ["tables"] = state[..(state.Length / 8 * 4)] })
        );

        Assert.Contains("'tables' of the offset", refusal.Message, StringComparison.Ordinal);
    }
}
