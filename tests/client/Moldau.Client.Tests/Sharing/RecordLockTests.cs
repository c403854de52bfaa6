using Moldau.Client.Admin;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using static Moldau.Client.Tests.Sharing.SharePlay;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Tests how a share consumer keeps the locks of its records, and what it says when it loses them.</summary>
public sealed class RecordLockTests
{
    private const sbyte Accept = 1,
        Renew = 4;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly ShareConsumerOptions Explicit = new() { GroupId = "g", AcknowledgementMode = AcknowledgementMode.Explicit };

    private static readonly ShareConsumerOptions InParallel = Explicit with { RenewAcrossPolls = true };

    public static MatrixTheoryData<AcknowledgementMode, int, double, int> Workloads =>
        new([AcknowledgementMode.Implicit, AcknowledgementMode.Explicit], [1, 4], [3.2, 10], [1, 4]);

    [Theory, MemberData(nameof(Workloads))]
    public void Records_stay_locked_while_they_are_handled(AcknowledgementMode mode, int lockSeconds, double workSeconds, int perPoll) =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                shares.LockDuration = lockSeconds * Second;
                cluster.Topics["a"].Partitions[0].Append(5);
                cluster.Topics["a"].Partitions[1].Append(4);
                cluster.Topics["a"].Partitions[1].Leader = 2;
                var properties = new KafkaProperties([new("max.poll.records", $"{perPoll}")]);
                await using ShareConsumer consumer = Member(client, properties.ApplyTo(Explicit with { AcknowledgementMode = mode }));
                for (int handled = 0; handled < 9; )
                {
                    IReadOnlyList<SharedRecord> records = await consumer.PollAsync(60 * Second);
                    Assert.InRange(records.Count, 1, perPoll);
                    foreach (SharedRecord record in records)
                    {
                        Assert.Equal(1, record.DeliveryCount);
                        await wait(workSeconds * Second);
                        if (mode == AcknowledgementMode.Explicit)
                            consumer.Acknowledge(record);
                        handled++;
                    }
                }

                await consumer.CommitAsync();
                Assert.Equal(9, shares.Acknowledged.Count(static each => each.Type == Accept));
            }
        );

    [Fact]
    public void A_node_leaves_records_with_a_loop_that_takes_longer_than_their_locks() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 2, records: 2);
            await client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, "g"),
                [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
            );
            await using ShareConsumer consumer = Member(client, new ShareConsumerOptions { GroupId = "g" });
            List<int> deliveries = [];
            await foreach (SharedRecord record in consumer.ReadAsync())
            {
                deliveries.Add(record.DeliveryCount);
                await cluster.Delay(consumer.LockDuration!.Value * 1.5);
                await consumer.CommitAsync();
                if (deliveries.Count == 4)
                    break;
            }

            Assert.Equal([1, 1, 1, 1], deliveries);
        });

    [Theory, InlineData(0), InlineData(0.3), InlineData(2.5)]
    public void A_record_without_an_acknowledgement_comes_again_one_lock_after_the_next_poll(double locksBeforePoll) =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using ShareConsumer consumer = Member(client, Explicit with { PollRecordsMax = 1 });
                Assert.Single(await consumer.PollAsync(10 * Second));
                await consumer.CommitAsync();
                await wait(shares.LockDuration * locksBeforePoll);
                SharedRecord handled = Assert.Single(await consumer.PollAsync(10 * Second));
                await wait(shares.LockDuration * 0.95);
                Assert.Equal(2, shares.Locked);
                await wait(shares.LockDuration * 0.5);
                Assert.Equal(1, shares.Locked);
                consumer.Acknowledge(handled);
                await consumer.CommitAsync();
                SharedRecord again = Assert.Single(await consumer.PollAsync(10 * Second));
                Assert.Equal((0, 2), (again.Offset, again.DeliveryCount));
            }
        );

    [Theory, InlineData(500), InlineData(20_000)]
    public void Fetches_of_a_caller_that_polls_all_the_time_do_not_hold_up_renewals(int fetchWaitMs) =>
        Run(
            async (cluster, shares, _, client) =>
            {
                shares.LockDuration = 4 * Second;
                cluster.Topics["a"].Partitions[0].Append();
                await using ShareConsumer consumer = Member(
                    client,
                    InParallel with
                    {
                        FetchWaitMax = TimeSpan.FromMilliseconds(fetchWaitMs),
                    }
                );
                SharedRecord record = Assert.Single(await consumer.PollAsync(10 * Second));
                Assert.Empty(await consumer.PollAsync(60 * Second));
                consumer.Acknowledge(record);
                await consumer.CommitAsync();
                Assert.InRange(shares.Acknowledged.Count(static each => each.Type == Renew), 15, 45);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void Renewals_end_after_the_poll_interval_unless_the_caller_renews(bool renews)
    {
        var log = new LogCollector();
        Run(
            async (cluster, _, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                await using ShareConsumer consumer = Member(client, InParallel with { PollIntervalMax = 100 * Second });
                SharedRecord record = Assert.Single(await consumer.PollAsync(10 * Second));
                Assert.Empty(await consumer.PollAsync(90 * Second));
                if (renews)
                    consumer.Acknowledge(record, Acknowledgement.Renew);
                Assert.Equal(renews ? [] : [2], (await consumer.PollAsync(90 * Second)).Select(static again => again.DeliveryCount));
            },
            log
        );
        Assert.Equal(renews ? 0 : 1, log.Lines.Count(static line => line.Contains("max.poll.interval.ms", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_record_with_little_of_its_lock_left_is_renewed_before_it_is_handed_out() =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using ShareConsumer consumer = Member(client, Explicit with { PollRecordsMax = 1, PollIntervalMax = 5 * Second });
                consumer.Acknowledge(Assert.Single(await consumer.PollAsync(10 * Second)));
                await wait(shares.LockDuration * 0.9);
                Assert.Equal([(0, 0, Accept)], shares.Acknowledged);
                Assert.Equal(1, Assert.Single(await consumer.PollAsync(10 * Second)).DeliveryCount);
                Assert.Equal([(0, 0, Accept), (0, 1, Renew)], shares.Acknowledged);
            }
        );

    [Fact]
    public void A_renewal_with_a_temporary_error_is_repeated() =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                await using ShareConsumer consumer = Member(client, Explicit);
                SharedRecord record = Assert.Single(await consumer.PollAsync(10 * Second));
                for (int i = 0; i < 3; i++)
                    shares.AcknowledgementErrors.Enqueue(ErrorCode.CoordinatorNotAvailable);
                await wait(3 * shares.LockDuration);
                consumer.Acknowledge(record);
                await consumer.CommitAsync();
                Assert.Equal((0, 0, Accept), shares.Acknowledged[^1]);
            }
        );

    [Fact]
    public void A_lock_that_cannot_be_renewed_is_logged_when_it_ends()
    {
        var log = new LogCollector();
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                await using ShareConsumer consumer = Member(client, Explicit);
                Assert.Single(await consumer.PollAsync(10 * Second));
                shares.AcknowledgementErrors.Enqueue(ErrorCode.InvalidRecordState);
                await wait(shares.LockDuration * 0.9);
                Assert.Empty(log.Lines);
                await wait(3 * shares.LockDuration);
            },
            log
        );
        Assert.Matches("a-0.*INVALID_RECORD_STATE", Assert.Single(log.Lines));
    }
}
