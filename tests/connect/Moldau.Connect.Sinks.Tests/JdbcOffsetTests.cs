using System.Text.RegularExpressions;
using Moldau.Connect.Configuration;
using Moldau.Processes;
using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Tests that plain inserts arrive once.</summary>
public sealed partial class JdbcOffsetTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    private static readonly string[] Inserts = ["insert.mode=insert", "pk.mode=none", "pk.fields=", "batch.size=100"];
    private static readonly SinkTopic Mirror = new(new(3, 3), Partitions: 1);

    [Theory]
    [InlineData("exactly_once")]
    [InlineData("at_least_once")]
    public async Task Waiting_for_a_column_stores_no_row_again(string guarantee)
    {
        SinkRecord[] records = [.. OrdersFrom(0, 150), Record(150, new Struct(OrderWithPrice, [150, "x", 1L]))];
        await using SinkTaskDriver sink = await Sink([.. Inserts, "auto.evolve=false", $"moldau.delivery.guarantee={guarantee}"]).Started();

        for (int retry = 0; retry < 3; retry++)
        {
            MismatchException wait = await Assert.ThrowsAsync<MismatchException>(() => RestartAsync(sink, records));
            Assert.Contains("lacks the columns \"price\"", wait.Message, StringComparison.Ordinal);
        }
        await Sql("ALTER TABLE orders ADD price bigint");
        await RestartAsync(sink, records);

        await AssertEachOnceAsync(151);
    }

    [Theory]
    [InlineData("")]
    [InlineData("PRIMARY KEY")]
    public async Task A_task_that_has_failed_on_a_long_text_continues_after_its_own_rows(string constraint)
    {
        await Sql($"CREATE TABLE orders (id int {constraint}, item varchar(3))");
        SinkRecord[] records = [.. OrdersFrom(0, 350), OrderAt(350, 350, "long"), .. OrdersFrom(351, 49)];
        await using SinkTaskDriver sink = await Sink(Inserts).Started();

        await Assert.ThrowsAsync<ConnectException>(() => sink.PutAsync(records));
        await Assert.ThrowsAsync<ConnectException>(() => RestartAsync(sink, records));
        await Sql("ALTER TABLE orders ALTER item TYPE text");
        await RestartAsync(sink, records);

        await AssertEachOnceAsync(400);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_zombie_cannot_write_after_the_new_owner_of_its_partition(bool hasWritten)
    {
        await Sql("CREATE TABLE orders (id int PRIMARY KEY, item text)");
        await using SinkTaskDriver zombie = await Sink([.. Inserts, "errors.tolerance=all"]).Started();
        await using SinkTaskDriver owner = await Sink(Inserts).Started();
        SinkRecord[] records = OrdersFrom(0, 3);
        if (hasWritten)
            await zombie.PutAsync(records[..1]);
        zombie.IsFenced = true;

        await RestartAsync(owner, records);

        await Assert.ThrowsAsync<RetriableException>(() => zombie.PutAsync(hasWritten ? records[1..] : [OrderAt(3, 3, "x")]));
        Assert.Empty(zombie.DeadLetters);
        await AssertEachOnceAsync(3);
    }

    [Fact]
    public async Task A_restart_behind_PgBouncer_leaves_the_transaction_of_another_client_alone()
    {
        await using PgBouncerServer pooler = await PgBouncerServer.StartedAsync(Server);
        await using SinkTaskDriver sink = await Sink([.. Inserts, UrlAt(pooler.Port)]).Started();
        await sink.PutAsync(OrdersFrom(0, 2));
        await using NpgsqlConnection other = new($"{Server.ConnectionTo(Database)};Port={pooler.Port};Pooling=false");
        await other.OpenAsync();
        await using NpgsqlTransaction transaction = await other.BeginTransactionAsync();
        await using NpgsqlCommand insert = new("INSERT INTO orders VALUES (4, 'other'); SELECT current_setting('lock_timeout')", other);
        object? setting = await insert.ExecuteScalarAsync();

        // The pooler's one session of the server has served the sink, and now has the open transaction.
        await using SinkTaskDriver direct = await Sink(Inserts).Started();
        await RestartAsync(direct, OrdersFrom(0, 3));
        await transaction.CommitAsync();
        await RestartAsync(sink, OrdersFrom(0, 4));

        Assert.Equal("0", setting);
        await AssertEachOnceAsync(5);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(null, 6)]
    public async Task A_reset_of_the_offsets_takes_effect_once(int? offset, int rows)
    {
        SinkRecord[] records = OrdersFrom(0, 3);
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(records);
        await using var connector = (SinkConnector)new ConnectPlugins().AddSinks().CreateConnector("JdbcSink");
        ConnectConfig config = connector.Config.Parse(Config(UrlAt(Server.Port), "connection.user=postgres"));
        await connector.AlterOffsetsAsync(config, sink, new Dictionary<TopicPartition, long?> { [Orders] = offset }, default);
        Commits.Clear();
        if (offset is not null)
            Commits[Orders] = new(offset.Value, Note: null);

        await RestartAsync(sink, records);
        Commits[Orders] = Commits[Orders] with { Offset = offset ?? 0 };
        await RestartAsync(sink, records);

        Assert.Equal(rows, (await Rows()).Count);
    }

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, 7)]
    public async Task Inserts_wait_if_their_offsets_have_expired_until_an_operator_decides(bool continues, int rows)
    {
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(OrdersFrom(0, 3));
        Commits.Clear();

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => RestartAsync(sink, OrdersFrom(0, 4)));
        if (continues)
            Commits[Orders] = new(3, Note: null);
        else
            await Sql(Advice().Match(wait.Message).Value);
        await RestartAsync(sink, OrdersFrom(0, 4));

        Assert.Contains("before offset 3", wait.Message, StringComparison.Ordinal);
        Assert.Equal(rows, (await Rows()).Count);
    }

    [Fact]
    public async Task A_sink_of_an_earlier_release_continues_at_its_commit()
    {
        await Sql("CREATE TABLE orders (id int, item text); INSERT INTO orders VALUES (0, 'x'), (1, 'x')");
        Commits[Orders] = new(2, Note: null);
        await using SinkTaskDriver sink = Sink(Inserts);

        await RestartAsync(sink, OrdersFrom(0, 4));

        await AssertEachOnceAsync(4);
    }

    [Fact]
    public async Task A_database_that_has_lost_its_last_transactions_gets_their_records_again()
    {
        SinkRecord[] records = OrdersFrom(0, 4);
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(records);
        await Sql("DELETE FROM orders WHERE id >= 2; UPDATE moldau_sink_offsets SET next_offset = 2");

        await sink.StartAsync();
        await sink.PutAsync(records);

        await AssertEachOnceAsync(4);
    }

    [Fact]
    public async Task A_topic_that_was_restored_with_other_records_makes_the_task_wait()
    {
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(OrdersFrom(0, 4));
        Commits[Orders] = Commits[Orders] with { Offset = 2 };
        SinkRecord[] others = [.. OrdersFrom(2, 4).Select(static record => record with { TimestampMs = 7 })];

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => RestartAsync(sink, others));
        await sink.CommitAsync();

        Assert.Contains("the topic has lost some of them", wait.Message, StringComparison.Ordinal);
        Assert.Equal(2, Commits[Orders].Offset);
    }

    [Fact]
    public async Task A_restored_topic_makes_the_task_wait_also_if_the_last_record_had_no_row()
    {
        await using SinkTaskDriver sink = await Sink([.. Inserts, "errors.tolerance=all"]).Started();
        await sink.PutAsync([.. OrdersFrom(0, 3), Record(3, null, key: 3)]);
        Commits[Orders] = Commits[Orders] with { Offset = 2 };
        SinkRecord[] others = [.. OrdersFrom(2, 4).Select(static record => record with { TimestampMs = 7 })];

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => RestartAsync(sink, others));

        Assert.Contains("may have other records there", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(3);
    }

    [Fact]
    public async Task A_record_without_a_row_moves_no_offset_that_the_group_has_refused()
    {
        SinkRecord[] records = [.. OrdersFrom(0, 2), Record(2, null, key: 9), OrderAt(3, 2, "x")];
        await using SinkTaskDriver sink = await Sink([.. Inserts, "errors.tolerance=all"]).Started();
        await sink.PutAsync(records[..2]);
        sink.IsFenced = true;
        await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(records[2..3]));
        sink.IsFenced = false;

        await RestartAsync(sink, records);

        await AssertEachOnceAsync(3);
    }

    [Theory]
    [InlineData("pk.mode=none")]
    [InlineData("pk.mode=kafka")]
    public async Task A_failover_to_a_mirror_and_back_repeats_no_record(string keyMode)
    {
        SinkRecord[] records = OrdersFrom(0, 8);
        await using SinkTaskDriver sink = await Sink([.. Inserts, keyMode]).Started();
        await sink.PutAsync(records[..4]);

        Commits[Orders] = Commits[Orders] with { Offset = 2 };
        sink.Topics["orders"] = Mirror;
        await RestartAsync(sink, records[..6]);
        Commits[Orders] = Commits[Orders] with { Offset = 5 };
        sink.Topics.Clear();
        await sink.StartAsync();
        await sink.PutAsync(records);

        await AssertEachOnceAsync(8);
    }

    [Fact]
    public async Task A_failover_of_both_the_cluster_and_the_database_leaves_no_gap()
    {
        SinkRecord[] records = OrdersFrom(0, 6);
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(records[..4]);
        await Sql(
            $"DELETE FROM orders WHERE id >= 2; UPDATE moldau_sink_offsets SET next_offset = 2, record_timestamp = {records[1].TimestampMs}"
        );

        sink.Topics["orders"] = Mirror;
        await sink.StartAsync();
        await sink.PutAsync(records);

        await AssertEachOnceAsync(6);
    }

    [Fact]
    public async Task A_mirror_that_lacks_written_records_makes_the_task_wait_until_its_offset_is_set()
    {
        await using SinkTaskDriver sink = await Sink(Inserts).Started();
        await sink.PutAsync(OrdersFrom(0, 4));
        Commits[Orders] = Commits[Orders] with { Offset = 2 };
        sink.Topics["orders"] = Mirror;
        SinkRecord[] mirrored = [.. OrdersFrom(0, 3), OrderAt(3, 4, "x") with { TimestampMs = 7 }];

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => RestartAsync(sink, mirrored));
        Commits[Orders] = new(3, Note: null);
        await RestartAsync(sink, mirrored);

        Assert.Contains("failover to a mirror", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(5);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_is_appended_unless_its_offsets_are_the_primary_key()
    {
        await using SinkTaskDriver plain = await Sink(Inserts).Started();
        await using SinkTaskDriver keyed = await Sink("name=log", "pk.mode=kafka", "pk.fields=", "table.name.format=log").Started();
        foreach (SinkTaskDriver sink in (SinkTaskDriver[])[plain, keyed])
        {
            await sink.PutAsync([OrderAt(0, 0, "old")]);
            sink.Commits.Clear();
            sink.Topics["orders"] = new(new(2, 2), Partitions: 1);
        }

        await RestartAsync(plain, [OrderAt(0, 1, "new")]);
        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => RestartAsync(keyed, [OrderAt(0, 1, "new")]));
        await Sql("ALTER TABLE log RENAME TO old_log; " + Advice().Match(wait.Message).Value);
        await RestartAsync(keyed, [OrderAt(0, 1, "new")]);

        await AssertEachOnceAsync(2);
        Assert.Equal(["(orders,0,0,0,old)"], await Rows("old_log"));
        Assert.Equal(["(orders,0,0,1,new)"], await Rows("log"));
    }

    [Fact]
    public async Task A_role_that_cannot_create_the_table_of_offsets_is_told_what_to_run()
    {
        string role = "r" + Database;
        await Sql(
            $"REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE ROLE {role} LOGIN; CREATE TABLE orders (id int, item text); "
                + $"GRANT INSERT ON orders TO {role}"
        );
        await using SinkTaskDriver sink = await Sink([.. Inserts, $"connection.user={role}"]).Started();
        await using SinkTaskDriver loose = await Sink([.. Inserts, $"connection.user={role}", "moldau.delivery.guarantee=at_least_once"])
            .Started();

        RetriableException wait = await Assert.ThrowsAsync<RetriableException>(() => sink.PutAsync(OrdersFrom(0, 1)));
        await loose.PutAsync(OrdersFrom(0, 1));
        await Sql(Advice().Match(wait.Message).Value);
        await RestartAsync(sink, OrdersFrom(0, 2));

        Assert.Contains("moldau.delivery.guarantee=at_least_once", wait.Message, StringComparison.Ordinal);
        await AssertEachOnceAsync(2);
    }

    [Fact]
    public async Task Offsets_that_were_stored_before_a_time_with_at_least_once_do_not_count()
    {
        SinkRecord[] records = OrdersFrom(0, 6);
        await using SinkTaskDriver exact = Sink(Inserts);
        await using SinkTaskDriver loose = Sink([.. Inserts, "moldau.delivery.guarantee=at_least_once"]);

        await RestartAsync(exact, records[..2]);
        await RestartAsync(loose, records[..4]);
        await RestartAsync(exact, records);

        await AssertEachOnceAsync(6);
    }

    private static SinkRecord[] OrdersFrom(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(static id => OrderAt(id, id, "x"))];

    // Starts a new task, and gives it the records from the committed offset on.
    private static async Task RestartAsync(SinkTaskDriver sink, SinkRecord[] records)
    {
        await sink.StartAsync();
        long committed = sink.Offsets.GetValueOrDefault(Orders);
        await sink.PutAsync([.. records.Where(record => record.Offset >= committed)]);
    }

    [GeneratedRegex("(?<=run: ).*;")]
    private static partial Regex Advice();

    private async Task AssertEachOnceAsync(int count) =>
        Assert.Equal(Enumerable.Range(0, count).Select(static id => $"{id}"), await Sql("SELECT id FROM orders ORDER BY id"));
}
