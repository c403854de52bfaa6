using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Testing.Tests.Simulated;
using static Moldau.Testing.Tests.Tiering.TieredTopic;

namespace Moldau.Testing.Tests.Tiering;

/// <summary>Tests tiered storage as clients see it.</summary>
[Collection(nameof(Simulations))]
public sealed class TieredTopicTests
{
    [Fact]
    public Task A_consumer_reads_from_the_start_what_has_left_the_disk_also_after_a_power_cut() =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(55);
            topic.Kafka.CutPower(1);
            await topic.Kafka.StartNodeAsync(1);

            Assert.Equal(Enumerable.Range(0, 55), await topic.ReadAsync());
            Assert.Equal(Enumerable.Range(23, 32), await topic.ReadAsync(from: 23));
            Assert.Equal(0, await topic.OffsetAsync(OffsetSpec.Earliest.TimestampMs));
            Assert.Equal(
                (50, 49, 50),
                (await topic.OffsetAsync(EarliestLocal), await topic.OffsetAsync(LatestTiered), await topic.OffsetAsync(EarliestPending))
            );
            Assert.Equal(17, await topic.OffsetAsync(topic.TimeOf(17).ToUnixTimeMilliseconds() - 1));
        });

    [Fact]
    public Task KAFKA_17801_A_transaction_that_is_aborted_segments_later_is_left_out() =>
        RunAsync(async topic =>
        {
            await using var producer = new Producer(topic.Kafka.Client, new ProducerOptions { TransactionalId = "long" });
            foreach (int between in (int[])[35, 8])
            {
                await using Transaction transaction = await producer.BeginTransactionAsync();
                await transaction.ProduceAsync(new ProducerRecord(Name, Value(-1)));
                await topic.WriteAsync(between);
                await transaction.AbortAsync();
                // The second marker stays on the disk.
                await topic.OffloadAsync(0);
            }

            Assert.Equal(Enumerable.Range(0, 43), await topic.ReadAsync(IsolationLevel.ReadCommitted));
        });

    [Fact]
    public Task While_the_store_is_down_records_stay_on_the_disk_and_are_copied_afterwards() =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(25);
            topic.Store.IsDown = true;
            await topic.WriteAsync(30);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromMinutes(3));
            Assert.Equal(20, await topic.OffsetAsync(EarliestLocal));
            Assert.Equal(Enumerable.Range(20, 35), await topic.ReadAsync(from: 20));
            Assert.Equal(30, await topic.OffsetAsync(topic.TimeOf(30).ToUnixTimeMilliseconds()));

            topic.Store.IsDown = false;
            await topic.OffloadAsync(0);
            Assert.Equal(Enumerable.Range(0, 55), await topic.ReadAsync());
            Assert.Equal(5 * 3, topic.Objects.Length);
        });

    [Fact]
    public Task KAFKA_15168_An_upload_that_a_change_of_the_leader_cuts_off_leaves_nothing() =>
        RunAsync(
            async topic =>
            {
                topic.Store.BeforeRequest = static request =>
                    request.Key.EndsWith("manifest", StringComparison.Ordinal) && request.Kind == StoreRequestKind.Put
                        ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "cut off")
                        : Task.CompletedTask;
                await topic.WriteAsync(25);
                await topic.UntilAsync(() => topic.Objects.Length == 2);
                string[] cutOff = topic.Objects;
                topic.Kafka.Kill(1);
                topic.Store.BeforeRequest = null;

                await topic.OffloadAsync(0);
                await topic.UntilAsync(() => !topic.Objects.Intersect(cutOff).Any());
                Assert.Equal(2 * 3, topic.Objects.Length);
                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_new_replica_copies_only_the_local_part_and_then_leads_the_whole_log(bool skipsCopied) =>
        RunAsync(
            async topic =>
            {
                await using var producer = new Producer(topic.Kafka.Client);
                await producer.ProduceAsync(new ProducerRecord(Name, Value(-1)));
                await topic.OffloadAsync(34);
                await topic.SetAsync(("local.retention.bytes", "-1"), ("retention.bytes", "-1"));
                await topic.WriteAsync(20);
                await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 49);

                await topic.MoveAsync(2);

                Assert.Equal(skipsCopied ? 50 : 30, await topic.OffsetAsync(EarliestLocal));
                Assert.Equal(Enumerable.Range(-1, 55), await topic.ReadAsync());
                Assert.Equal(3, (await topic.Kafka.Client.Admin.Partitions.DescribeProducersAsync(Partition)).Count);
            },
            nodes: 3,
            replicas: [1],
            ("follower.fetch.last.tiered.offset.enable", skipsCopied ? "true" : "false")
        );

    [Fact]
    public Task After_an_unclean_election_the_tier_serves_the_history_of_the_new_leader() =>
        RunAsync(
            async topic =>
            {
                await topic.OffloadAsync(15);
                await topic.Kafka.StopNodeAsync(5);
                await topic.OffloadAsync(30);
                await topic.Kafka.StopNodeAsync(4);
                await topic.SetAsync(("unclean.leader.election.enable", "true"));
                await topic.Kafka.StartNodeAsync(5);
                await topic.OffloadAsync(20);
                int[] expected = [.. Enumerable.Range(0, 15), .. Enumerable.Range(45, 20)];
                Assert.Equal(expected, await topic.ReadAsync());

                await topic.Kafka.StartNodeAsync(4);
                await topic.MoveAsync(4, 5);
                Assert.Equal(expected, await topic.ReadAsync());
            },
            nodes: 5,
            replicas: [4, 5],
            ("rlmm.config.remote.log.metadata.topic.replication.factor", "5")
        );

    [Fact]
    public Task Retention_and_DeleteRecords_move_the_start_and_delete_from_the_store() =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(55);
            await topic.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Partition] = 15 });
            await topic.UntilAsync(() => topic.Objects.Length == 4 * 3);
            Assert.Equal(Enumerable.Range(15, 40), await topic.ReadAsync());

            await topic.SetAsync(("retention.bytes", "6000"));
            await topic.UntilAsync(() => topic.Objects.Length == 2 * 3);
            Assert.Equal(Enumerable.Range(30, 25), await topic.ReadAsync());

            await topic.SetAsync(("retention.ms", "1000"));
            await topic.UntilAsync(async () => topic.Objects.Length == 0 && await topic.OffsetAsync(OffsetSpec.Earliest.TimestampMs) == 55);
        });

    [Fact]
    public Task KAFKA_15313_The_segments_of_a_deleted_topic_go_although_its_leader_is_down() =>
        RunAsync(
            async topic =>
            {
                await topic.OffloadAsync(25);
                await topic.Kafka.StopNodeAsync(1);
                await topic.Kafka.Client.Admin.Topics.DeleteAsync([Name]);
                await topic.UntilAsync(() => topic.Objects.Length == 0);
            },
            nodes: 3
        );

    [Fact]
    public Task With_copying_disabled_the_tier_is_still_read_and_switching_off_deletes_it() =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(25);
            await topic.SetAsync(("remote.log.copy.disable", "true"), ("local.retention.bytes", "-2"));
            await topic.WriteAsync(20);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(2 * 3, topic.Objects.Length);
            Assert.Equal(Enumerable.Range(0, 45), await topic.ReadAsync());

            await topic.SetAsync(("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true"));
            await topic.UntilAsync(() => topic.Objects.Length == 0);
            Assert.Equal(Enumerable.Range(20, 25), await topic.ReadAsync());

            await topic.SetAsync(("remote.storage.enable", "true"), ("remote.log.copy.disable", "false"), ("local.retention.bytes", "1"));
            await topic.OffloadAsync(0);
            Assert.Equal(Enumerable.Range(20, 25), await topic.ReadAsync());
        });

    [Fact]
    public Task A_segment_is_copied_when_its_lag_is_reached() =>
        RunAsync(async topic =>
        {
            await topic.SetAsync(
                ("local.retention.bytes", "100000"),
                ("remote.copy.lag.ms", "86400000"),
                ("remote.copy.lag.bytes", "5000")
            );
            await topic.WriteAsync(35);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(9, await topic.OffsetAsync(LatestTiered));
            await topic.SetAsync(("remote.copy.lag.ms", "60000"));
            await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 29);
        });

    [Fact]
    public Task The_quota_limits_copying() =>
        RunAsync(
            async topic =>
            {
                DateTimeOffset began = topic.Kafka.Time.GetUtcNow();
                await topic.OffloadAsync(95);
                // Eight segments of 2,700 bytes have to pass before the ninth.
                Assert.InRange((topic.Kafka.Time.GetUtcNow() - began).TotalSeconds, 35, 80);
            },
            settings: ("remote.log.manager.copy.max.bytes.per.second", "500")
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_cluster_stops_writing_to_a_store_whose_marker_is_foreign_or_gone(bool isTaken) =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(15);
            if (isTaken)
                await topic.Store.Inner.PutAsync("moldau/owner", "another\n"u8.ToArray(), CancellationToken.None);
            else
                await topic.Store.Inner.DeleteAsync(["moldau/owner"], CancellationToken.None);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(31));
            await topic.WriteAsync(20);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(3, topic.Objects.Length);
        });
}
