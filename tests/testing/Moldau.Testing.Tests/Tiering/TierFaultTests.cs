using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Hosting;
using Moldau.ObjectStores;
using Moldau.Simulation;
using Moldau.Testing.Tests.Simulated;
using static Moldau.Testing.Tests.Tiering.TieredTopic;

namespace Moldau.Testing.Tests.Tiering;

/// <summary>Tests tiered storage where a store, a disk or a history is not as it should be.</summary>
[Collection(nameof(Simulations))]
public sealed class TierFaultTests
{
    [Fact]
    public Task A_copy_that_the_store_of_a_node_lacks_stays_on_its_disk() =>
        RunAsync(async topic =>
        {
            topic.Store.AfterRequest = request =>
                request.Key.StartsWith(Name, StringComparison.Ordinal)
                    ? topic.Store.Inner.DeleteAsync([request.Key], CancellationToken.None)
                    : Task.CompletedTask;
            await topic.WriteAsync(25);
            await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 19);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(0, await topic.OffsetAsync(EarliestLocal));
        });

    [Fact]
    public Task Custom_metadata_that_is_too_large_does_not_cost_an_upload_with_each_retry() =>
        RunAsync(
            async topic =>
            {
                await topic.WriteAsync(15);
                await topic.Kafka.AdvanceAsync(TimeSpan.FromMinutes(1));
                Assert.Equal((3, -1), (topic.Store.RequestsOf(StoreRequestKind.Put), await topic.OffsetAsync(LatestTiered)));
            },
            nodes: 1,
            replicas: null,
            ("rsm.config.custom.metadata.fields.include", "OBJECT_KEY"),
            ("remote.log.metadata.custom.metadata.max.bytes", "10")
        );

    [Fact]
    public Task A_new_replica_does_not_start_after_a_gap_in_the_tier() =>
        RunAsync(
            async topic =>
            {
                await topic.OffloadAsync(25);
                await topic.SetAsync(("local.retention.bytes", "-2"));
                await topic.WriteAsync(30);
                await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 49);
                // Switching off deletes up to this segment, and switching on copies up to it.
                FailSegment(topic, 30);
                await topic.SetAsync(("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true"));
                await topic.UntilAsync(() => topic.Objects.Length == 2 * 3);
                await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(1));
                await topic.SetAsync(("remote.storage.enable", "true"), ("local.retention.bytes", "1"));
                await topic.UntilAsync(async () => await topic.OffsetAsync(EarliestLocal) == 30);

                await topic.MoveAsync(2);

                Assert.Equal(30, await topic.OffsetAsync(EarliestLocal));
                Assert.Equal(Enumerable.Range(20, 35), await topic.ReadAsync());
            },
            nodes: 3,
            replicas: [1],
            ("follower.fetch.last.tiered.offset.enable", "true")
        );

    [Fact]
    public Task KAFKA_16890_A_new_replica_starts_where_the_epoch_of_a_new_leader_begins() =>
        RunAsync(
            async topic =>
            {
                await topic.WriteAsync(20);
                topic.Kafka.Kill(1);
                await topic.OffloadAsync(5);
                await topic.UntilAsync(async () => await topic.OffsetAsync(EarliestLocal) == 20);
                await topic.MoveAsync(3);
                Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
            },
            nodes: 3,
            replicas: [1, 2]
        );

    [Fact]
    public Task KAFKA_16780_The_search_for_aborted_transactions_ends_where_none_is_open() =>
        RunAsync(async topic =>
        {
            await topic.WriteAsync(60);
            await AbortAsync(topic, between: 25);
            await topic.OffloadAsync(60);
            FailSegment(topic, 80);

            await using (
                var consumer = new Consumer(topic.Kafka.Client, new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted })
            )
            {
                consumer.Assign([Partition]);
                consumer.Seek(Partition, 0);
                Assert.NotEmpty(await consumer.PollAsync(TimeSpan.FromSeconds(20)));
            }

            topic.Store.BeforeRequest = null;
            Assert.Equal(Enumerable.Range(0, 145), await topic.ReadAsync(IsolationLevel.ReadCommitted));
        });

    [Fact]
    public Task A_share_group_gets_the_committed_records_of_the_tier_when_the_store_returns() =>
        RunAsync(async topic =>
        {
            await AbortAsync(topic, between: 15);
            await topic.OffloadAsync(20);
            await topic.Kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, "workers"),
                [
                    new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest"),
                    new ConfigChange("share.isolation.level", ConfigOperation.Set, "read_committed"),
                ]
            );
            await using var consumer = new ShareConsumer(topic.Kafka.Client, new ShareConsumerOptions { GroupId = "workers" });
            consumer.Subscribe([Name]);
            topic.Store.IsDown = true;
            long before = topic.Store.Requests;
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(20)));
            Assert.InRange(topic.Store.Requests - before, 1, 30);

            topic.Store.IsDown = false;
            List<int> numbers = [];
            await topic.UntilAsync(async () =>
            {
                foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1)))
                    numbers.Add(int.Parse(Encoding.UTF8.GetString(record.Value.Span).Trim(), CultureInfo.InvariantCulture));
                return numbers.Contains(34);
            });
            Assert.Equal(Enumerable.Range(0, 35), numbers);
        });

    [Fact]
    public Task A_log_that_was_compacted_is_tiered_with_its_gaps() =>
        RunAsync(
            async topic =>
            {
                await topic.SetAsync(
                    ("remote.storage.enable", "false"),
                    ("remote.log.delete.on.disable", "true"),
                    ("cleanup.policy", "compact"),
                    ("min.cleanable.dirty.ratio", "0")
                );
                await using var producer = new Producer(topic.Kafka.Client);
                for (int number = -35; number < 0; number++)
                    await producer.ProduceAsync(new ProducerRecord(Name, Value(number)) { Key = "one"u8.ToArray() });
                await topic.UntilAsync(async () => (await topic.ReadAsync()).Count < 10);
                List<int> left = await topic.ReadAsync();

                await topic.SetAsync(("remote.storage.enable", "true"), ("cleanup.policy", "delete"));
                // The leader refuses records without a key until it knows of the change.
                await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(1));
                await topic.OffloadAsync(25);
                await topic.MoveAsync(2);

                Assert.Equal([.. left, .. Enumerable.Range(0, 25)], await topic.ReadAsync(IsolationLevel.ReadCommitted));
            },
            nodes: 3,
            replicas: [1],
            ("log.cleaner.backoff.ms", "500")
        );

    // As in Kafka.
    [Fact]
    public Task Expired_records_stay_on_the_disk_until_they_are_copied() =>
        RunAsync(async topic =>
        {
            topic.Store.IsDown = true;
            await topic.WriteAsync(25);
            await topic.SetAsync(("retention.ms", "1000"));
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(0, await topic.OffsetAsync(EarliestLocal));

            topic.Store.IsDown = false;
            await topic.UntilAsync(async () => await topic.OffsetAsync(OffsetSpec.Earliest.TimestampMs) == 25 && topic.Objects.Length == 0);
        });

    [Fact]
    public Task The_quota_limits_fetching() =>
        RunAsync(
            async topic =>
            {
                await topic.OffloadAsync(95);
                DateTimeOffset began = topic.Kafka.Time.GetUtcNow();
                Assert.Equal(Enumerable.Range(0, 95), await topic.ReadAsync());
                // Eight segments of 2,700 bytes have to pass before the ninth.
                Assert.InRange((topic.Kafka.Time.GetUtcNow() - began).TotalSeconds, 30, 90);
            },
            settings: ("remote.log.manager.fetch.max.bytes.per.second", "500")
        );

    [Fact]
    public Task A_node_does_not_start_with_the_store_of_another_cluster() =>
        RunAsync(async topic =>
        {
            await topic.Kafka.StopNodeAsync(1);
            await topic.Store.Inner.PutAsync("moldau/owner", "another\n"u8.ToArray(), CancellationToken.None);
            KafkaServerException refusal = await Assert.ThrowsAsync<KafkaServerException>(() => topic.Kafka.StartNodeAsync(1));
            Assert.Contains("belongs to the cluster another", refusal.Message, StringComparison.Ordinal);

            await topic.Store.Inner.DeleteAsync(["moldau/owner"], CancellationToken.None);
            await topic.Kafka.StartNodeAsync(1);
            await topic.OffloadAsync(25);
        });

    private static void FailSegment(TieredTopic topic, long baseOffset) =>
        topic.Store.BeforeRequest = request =>
            request.Key.Contains($"/{baseOffset:D20}-", StringComparison.Ordinal)
                ? throw new ObjectStoreException(ObjectStoreFailure.Invalid, "refused")
                : Task.CompletedTask;

    private static async Task AbortAsync(TieredTopic topic, int between)
    {
        await using var producer = new Producer(topic.Kafka.Client, new ProducerOptions { TransactionalId = "aborted" });
        await using Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(new ProducerRecord(Name, Value(-1)));
        await topic.WriteAsync(between);
        await transaction.AbortAsync();
    }
}
