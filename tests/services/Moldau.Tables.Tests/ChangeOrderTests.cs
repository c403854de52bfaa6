using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests upsert tables whose keys move to another partition, and topics with several database tables.</summary>
public sealed class ChangeOrderTests
{
    private const string Unavailable = "'__debezium_unavailable_value'";

    // The source of an earlier and of a later change.
    public static TheoryData<string, string> Sources { get; } =
        new()
        {
            { "'ts_ms':5,'lsn':9", "'ts_ms':5,'lsn':10" },
            { "'ts_ms':5,'scn':'9'", "'ts_ms':5,'scn':'10'" },
            { "'file':'bin.000009','pos':900,'server_id':1", "'file':'bin.000010','pos':4,'server_id':1" },
            { "'file':'bin.000009','pos':4,'row':0", "'file':'bin.000009','pos':4,'row':1" },
            { "'ts_ms':9,'file':'bin.000009','pos':4,'server_id':0", "'ts_ms':5,'file':'bin.000009','pos':8,'gtid':'a:7'" },
            { "'commit_lsn':'00000025:000004c0:001a'", "'change_lsn':'00000025:000004c0:001b','event_serial_no':1" },
            // The clock of the database has gone back.
            { "'ts_ms':9,'lsn':9", "'ts_ms':5,'lsn':10" },
            // Failovers.
            { "'ts_ms':5,'file':'bin.000009','pos':4,'server_id':1", "'ts_ms':9,'file':'bin.000001','pos':4,'server_id':2" },
            { "'ts_ms':5,'file':'bin.000009','pos':4,'gtid':'a:7'", "'ts_ms':9,'file':'bin.000001','pos':4,'gtid':'b:1'" },
            { "'name':'old','ts_ms':5,'lsn':900", "'name':'new','ts_ms':9,'lsn':1" },
        };

    [Theory]
    [MemberData(nameof(Sources))]
    public Task An_earlier_change_in_another_partition_undoes_no_update_and_no_delete(string earlier, string later) =>
        RunAsync(async scene =>
        {
            // Equal timestamps, so that only the source tells the order.
            DateTimeOffset now = scene.Kafka.Time.GetUtcNow();
            SimulatedService worker = await scene.BeginAsync(
                TableMode.Debezium,
                Later(1, 1),
                Later(2, null),
                Tombstone(2, 1) with
                {
                    Timestamp = now,
                }
            );
            worker.Kill();
            await scene.ProduceAsync(Earlier(1, 91), Earlier(2, 92), Later(3, 3), Earlier(3, 93), Earlier(4, 94), Later(4, null));
            scene.StartWorker();
            await scene.UntilTakenAsync();
            TableStatus status = await scene.WriteAsync(Earlier(3, null), Tombstone(3, 0) with { Timestamp = now }, Earlier(5, 95));
            await scene.WriteAsync(Later(5, 5));
            await scene.AssertNumbersAsync(1, 3, 5);
            Assert.Empty(status.Gaps);

            ProducerRecord Earlier(int id, int? n) => Event(id, 0, n, earlier) with { Timestamp = now };
            ProducerRecord Later(int id, int? n) => Event(id, 1, n, later) with { Timestamp = now };
        });

    [Fact]
    public Task A_backlog_across_an_added_partition_has_the_latest_rows() =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(Enumerable.Range(0, 20).Select(static id => Event(id, 0, -1, $"'lsn':{id}")));
            await scene.AddPartitionsAsync(2);
            await scene.ProduceAsync(Enumerable.Range(0, 20).Select(static id => Event(id, 1, id < 10 ? id : null, $"'lsn':{20 + id}")));
            await scene.ProposeAndCreateAsync(TableMode.Debezium);
            scene.StartWorker();
            await scene.UntilTakenAsync();
            await scene.AssertNumbersAsync(Enumerable.Range(0, 10));
        });

    [Fact]
    public Task A_position_that_starts_again_after_a_restore_is_later() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Event(1, 1, 1, "'ts_ms':5,'lsn':900"));
            await scene.WriteAsync(Event(1, 0, 2, "'ts_ms':60000,'lsn':1"));
            await scene.AssertNumbersAsync(2);
        });

    [Fact]
    public Task A_flattened_row_is_ordered_by_its_added_fields() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Keyed(1, 1, "{'n':2,'__lsn':20}"));
            Assert.Empty((await scene.WriteAsync(Keyed(1, 0, "{'n':1,'__lsn':10}"))).Gaps);
            await scene.AssertNumbersAsync(2);
        });

    [Fact]
    public Task A_key_that_moves_without_a_position_follows_its_timestamps_and_is_reported_once() =>
        RunAsync(async scene =>
        {
            DateTimeOffset before = scene.Kafka.Time.GetUtcNow().AddSeconds(-1);
            await scene.BeginAsync(TableMode.Latest, Keyed(1, 1, "{'n':1}"), Tombstone(2, 1));
            await scene.WriteAsync(Keyed(1, 0, "{'n':91}") with { Timestamp = before });
            TableStatus status = await scene.WriteAsync(Keyed(2, 0, "{'n':92}") with { Timestamp = before });
            await scene.AssertNumbersAsync(1);
            Assert.Equal(
                (GapKind.KeyMoved, 0, 1),
                Assert.Single(status.Gaps.Select(static gap => (gap.Kind, gap.Partition, (int)gap.From)))
            );
            Assert.Equal(2, status.GapCount);
        });

    [Fact]
    public Task Deletions_outlast_merges_and_the_removal_of_orphans_until_their_age() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with
            {
                DeletionAge = TimeSpan.FromSeconds(100),
                Orphans = TimeSpan.FromSeconds(5),
                OrphanAge = TimeSpan.FromSeconds(5),
            };
            await scene.BeginAsync(TableMode.Debezium, Event(0, 1, 0, "'lsn':50"));
            for (int id = 1; id < 10; id++)
                await scene.WriteAsync(Event(id, 1, null, $"'lsn':{50 + id}"));
            await scene.PassAsync(20);
            await scene.WriteAsync(Enumerable.Range(1, 9).Select(static id => Event(id, 0, id, $"'lsn':{id}")));
            await scene.AssertNumbersAsync(0);
            Assert.InRange(Lake.Checkpoint.Of((await scene.OpenAsync()).Metadata).Deletions.Count, 1, 4);
            await scene.PassAsync(100);
            await scene.WriteAsync(Event(0, 1, 0, "'lsn':70"));
            Assert.Empty(Lake.Checkpoint.Of((await scene.OpenAsync()).Metadata).Deletions);
        });

    [Fact]
    public Task A_table_continues_when_another_engine_has_removed_its_deletions() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Event(0, 1, 0, "'lsn':1"), Event(1, 1, null, "'lsn':2"));
            await scene.Store.Inner.DeleteAsync(["t/" + Lake.Checkpoint.Of((await scene.OpenAsync()).Metadata).Deletions[0].Key], default);
            await scene.WriteAsync(Event(2, 0, 2, "'lsn':3"));
            await scene.AssertNumbersAsync(0, 2);
        });

    [Fact]
    public Task An_unchanged_TOAST_column_takes_the_latest_value_of_all_partitions() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Body(1, 1, "'stored'", 20));
            TableStatus status = await scene.WriteAsync(
                Body(1, 1, Unavailable, 21),
                Body(2, 1, Unavailable, 22),
                Body(1, 0, "'stale'", 10),
                Body(2, 0, "'first'", 11),
                Body(2, 0, "'second'", 12)
            );
            Assert.Equal(["'stored'", "'second'"], await scene.ColumnAsync("body"));
            Assert.Empty(status.Gaps);
        });

    [Fact]
    public Task An_unchanged_TOAST_column_is_amended_when_another_partition_brings_its_value_late() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Body(1, 0, "'first'", 1), Body(3, 2, "'other'", 2));
            await scene.WriteAsync(Body(1, 1, Unavailable, 20), Body(2, 1, Unavailable, 21));
            await scene.WriteAsync(Body(1, 1, Unavailable, 22), Body(2, 1, Unavailable, 23));
            await scene.WriteAsync(Body(1, 0, "'second'", 10), Body(1, 0, Unavailable, 11), Body(2, 0, "'late'", 12));
            await scene.WriteAsync(Body(1, 2, "'older'", 5), Body(2, 2, "'older'", 6));
            Assert.Equal(["'second'", "'late'", "'other'"], await scene.ColumnAsync("body"));
            Assert.Equal(["22", "23", "2"], await scene.ColumnAsync("_kafka_source_position"));
        });

    [Fact]
    public Task An_unchanged_TOAST_column_is_amended_when_its_key_has_moved_away_and_back() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Body(1, 0, "'first'", 1), Body(2, 0, "'first'", 2), Body(3, 1, "'other'", 3));
            await scene.WriteAsync(Body(2, 0, "'second'", 4), Body(2, 0, Unavailable, 21));
            await scene.WriteAsync(Body(1, 0, Unavailable, 20), Body(2, 0, Unavailable, 22));
            await scene.WriteAsync(Body(1, 1, "'away'", 10), Body(2, 1, "'away'", 11));
            Assert.Equal(["'away'", "'away'", "'other'"], await scene.ColumnAsync("body"));
        });

    [Fact]
    public Task A_changed_key_that_is_read_before_the_delete_of_its_old_key_is_reported() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Body(1, 0, "'one'", 1), Body(2, 0, "'two'", 2), Body(3, 1, "'three'", 0));
            TableStatus status = await scene.WriteAsync(
                With(Body(11, 1, Unavailable, 4), "oldkey", 1),
                With(Event(1, 0, null, "'lsn':3"), "newkey", 11)
            );
            Assert.Empty(status.Gaps);
            status = await scene.WriteAsync(With(Body(12, 1, Unavailable, 9), "oldkey", 2));
            Assert.Equal(
                (GapKind.KeyChangedEarly, 1, 2),
                Assert.Single(status.Gaps.Select(static gap => (gap.Kind, gap.Partition, (int)gap.From)))
            );
        });

    [Fact]
    public Task The_tombstone_of_a_changed_key_may_follow_its_delete_in_the_next_commit() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Body(1, 0, "'one'", 1));
            await scene.WriteAsync(With(Event(1, 0, null, "'lsn':2"), "newkey", 2));
            await scene.ProduceAsync(With(Tombstone(1, 0), "newkey", 2), With(Body(2, 0, Unavailable, 3), "oldkey", 1));
            Assert.Null((await scene.UntilAsync(static status => status.Problem is not null || status.Rows == 4)).Problem);
            Assert.Equal(["'one'"], await scene.ColumnAsync("body"));
        });

    [Theory]
    [InlineData("'schema':'public','table':'orders_#'")]
    [InlineData("'db':'shard#','table':'orders'")]
    [InlineData("'name':'server#','db':'shop','schema':'public','table':'orders'")]
    public Task A_truncation_deletes_only_the_rows_of_its_database_table(string source) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync(TableMode.Debezium, Row(1, 0, "a"), Row(2, 1, "b"), Row(3, 1, "a"), Row(4, 0, "c"));
            await scene.WriteAsync(Truncation(20, "a"), Truncation(21, "c"));
            await scene.AssertNumbersAsync(2);
            await scene.WriteAsync(Row(5, 1, "a"), Row(6, 1, "b"), Row(7, 1, "c"), Row(22, 1, "a"));
            await scene.AssertNumbersAsync(2, 6, 22);

            ProducerRecord Row(int id, int partition, string shard) => Event(id, partition, id, $"{source.Replace("#", shard)},'lsn':{id}");
            ProducerRecord Truncation(int lsn, string shard) =>
                RecordOf(null, $"{{'source':{{{source.Replace("#", shard)},'lsn':{lsn}}},'op':'t'}}") with
                {
                    Partition = 0,
                };
        });

    private static ProducerRecord Keyed(int id, int partition, string? value) =>
        RecordOf($"{{\"id\":{id}}}", value) with
        {
            Partition = partition,
        };

    private static ProducerRecord With(ProducerRecord record, string header, int id) =>
        record with
        {
            Headers = new RecordHeader[] { new("__debezium." + header, Encoding.UTF8.GetBytes($"{{\"id\":{id}}}")) },
        };

    private static ProducerRecord Tombstone(int id, int partition) => Keyed(id, partition, null);

    private static ProducerRecord Event(int id, int partition, int? n, string source) =>
        Keyed(id, partition, $"{{'after':{(n is null ? "null" : $"{{'n':{n}}}")},'source':{{{source}}},'op':'{(n is null ? 'd' : 'u')}'}}");

    private static ProducerRecord Body(int id, int partition, string body, int lsn) =>
        Keyed(id, partition, $"{{'after':{{'body':{body}}},'source':{{'lsn':{lsn}}},'op':'u'}}");
}
