using Moldau.Client.Sharing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using static Moldau.Client.Tests.Sharing.SharePlay;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Tests how a share consumer sends acknowledgements, and what it does when leaders refuse them or change.</summary>
public sealed class ShareSessionTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly ShareConsumerOptions Options = new() { GroupId = "g", AcknowledgementMode = AcknowledgementMode.Explicit };

    [Fact]
    public void Acknowledgements_that_a_leader_cannot_store_yet_are_repeated() =>
        Run(
            async (cluster, shares, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using ShareConsumer consumer = Member(client, Options);
                IReadOnlyList<SharedRecord> read = await consumer.PollAsync(10 * Second);
                consumer.Acknowledge(read[0]);
                consumer.Acknowledge(read[1], Acknowledgement.Reject);
                for (int i = 0; i < 3; i++)
                    shares.AcknowledgementErrors.Enqueue(ErrorCode.CoordinatorNotAvailable);
                await consumer.CommitAsync();
                Assert.Equal([(0, 0, 1), (0, 1, 3)], shares.Acknowledged);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void A_call_with_a_cancelled_token_does_not_accept_the_last_poll(bool commits) =>
        Run(
            async (cluster, shares, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using (ShareConsumer consumer = Member(client, Options with { AcknowledgementMode = AcknowledgementMode.Implicit }))
                {
                    Assert.Equal(2, (await consumer.PollAsync(10 * Second)).Count);
                    var stopping = new CancellationToken(canceled: true);
                    await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                        commits ? consumer.CommitAsync(stopping) : consumer.PollAsync(Second, stopping)
                    );
                }

                Assert.Empty(shares.Acknowledged);
            }
        );

    [Fact]
    public void Acknowledgements_that_cannot_be_stored_for_long_are_refused() =>
        Run(
            async (cluster, shares, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                await using ShareConsumer consumer = Member(client, Options);
                consumer.Acknowledge(Assert.Single(await consumer.PollAsync(10 * Second)));
                for (int i = 0; i < 1000; i++)
                    shares.AcknowledgementErrors.Enqueue(ErrorCode.CoordinatorNotAvailable);
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync());
                Assert.Equal(ErrorCode.CoordinatorNotAvailable, refused.Code);
                shares.AcknowledgementErrors.Clear();
            }
        );

    [Fact]
    public void All_acknowledgements_of_a_lost_session_are_reported() =>
        Run(
            async (cluster, shares, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append();
                cluster.Topics["a"].Partitions[1].Append();
                await using ShareConsumer consumer = Member(client, Options);
                IReadOnlyList<SharedRecord> read = await consumer.PollAsync(10 * Second);
                consumer.Acknowledge(read[0]);
                shares.RequestErrors.Enqueue(ErrorCode.ShareSessionNotFound);
                // The request with the first acknowledgement is under way when the caller adds the second one.
                Assert.Empty(await consumer.PollAsync(TimeSpan.Zero));
                consumer.Acknowledge(read[1]);
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync());
                Assert.All(read, record => Assert.Contains($"{record.Partition}", refused.Message, StringComparison.Ordinal));
                List<SharedRecord> again = [];
                while (again.Count < 2)
                    again.AddRange(await consumer.PollAsync(60 * Second));
                Assert.All(again, static record => Assert.Equal(2, record.DeliveryCount));
            }
        );

    [Fact]
    public void Records_are_accepted_during_a_long_handler_of_the_next_one() =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(3);
                ShareConsumerOptions options = Options with { AcknowledgementMode = AcknowledgementMode.Implicit };
                await using ShareConsumer consumer = Member(client, options);
                List<(long Offset, int Deliveries)> handled = [];
                await foreach (SharedRecord record in consumer.ReadAsync())
                {
                    handled.Add((record.Offset, record.DeliveryCount));
                    if (record.DeliveryCount == 2)
                        break;
                    await wait(record.Offset == 2 ? options.PollIntervalMax + (2 * shares.LockDuration) : Second / 10);
                }

                // The lock of the last record has ended while its handler ran.
                Assert.Equal([(0, 1), (1, 1), (2, 1), (2, 2)], handled);
            }
        );

    [Theory, InlineData(false), InlineData(true)]
    public void Records_that_wait_for_the_caller_stay_locked(bool polls) =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(4);
                cluster.Topics["a"].Partitions[1].Append(4);
                cluster.Topics["a"].Partitions[1].Leader = 2;
                ShareConsumerOptions options = Options with { AcknowledgementMode = AcknowledgementMode.Implicit, PollRecordsMax = 1 };
                await using ShareConsumer consumer = Member(client, options);
                List<(int Partition, long Offset, int Deliveries)> handled = [];
                while (handled.Count < 8)
                {
                    if (polls)
                        await HandleAsync(Assert.Single(await consumer.PollAsync(60 * Second)));
                    else
                        await foreach (SharedRecord record in consumer.ReadAsync())
                        {
                            await HandleAsync(record);
                            if (handled.Count == 8)
                                break;
                        }
                }

                Assert.Equal(8, handled.Distinct().Count());
                Assert.All(handled, static record => Assert.Equal(1, record.Deliveries));

                async Task HandleAsync(SharedRecord record)
                {
                    handled.Add((record.Partition.Partition, record.Offset, record.DeliveryCount));
                    await wait(shares.LockDuration * 0.45);
                }
            }
        );

    [Fact]
    public void Records_of_a_caller_that_has_stopped_go_to_other_members() =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using ShareConsumer consumer = Member(client, Options with { PollRecordsMax = 1 });
                Assert.Single(await consumer.PollAsync(10 * Second));
                await wait(Options.PollIntervalMax - Second);
                Assert.Equal(2, shares.Locked);
                await wait(2 * shares.LockDuration);
                Assert.Equal(0, shares.Locked);
            }
        );

    [Fact]
    public void A_refused_renewal_concerns_no_acknowledgement_of_the_caller() =>
        Run(
            async (cluster, shares, wait, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(2);
                await using ShareConsumer consumer = Member(client, Options with { PollRecordsMax = 1 });
                SharedRecord first = Assert.Single(await consumer.PollAsync(10 * Second));
                // As from a group with share.renew.acknowledge.enable=false.
                shares.AcknowledgementErrors.Enqueue(ErrorCode.InvalidRequest);
                await wait(shares.LockDuration * 0.8);
                Assert.Empty(shares.AcknowledgementErrors);
                consumer.Acknowledge(first);
                await consumer.CommitAsync();
                Assert.Equal([(0, 0, 1)], shares.Acknowledged);
                Assert.Equal(
                    (1, 1),
                    (await consumer.PollAsync(10 * Second)).Select(static next => (next.Offset, next.DeliveryCount)).Single()
                );
            }
        );

    [Fact]
    public void A_record_limit_leaves_other_records_to_other_members() =>
        Run(
            async (cluster, shares, _, client) =>
            {
                cluster.Topics["a"].Partitions[0].Append(3);
                cluster.Topics["a"].Partitions[1].Append(3);
                cluster.Topics["a"].Partitions[1].Leader = 2;
                await using ShareConsumer consumer = Member(
                    client,
                    Options with
                    {
                        AcquireMode = AcquireMode.RecordLimit,
                        PollRecordsMax = 1,
                    }
                );
                HashSet<(int, long)> read = [];
                while (read.Count < 6)
                {
                    SharedRecord record = Assert.Single(await consumer.PollAsync(10 * Second));
                    Assert.Equal(1, shares.Locked);
                    Assert.True(read.Add((record.Partition.Partition, record.Offset)));
                    consumer.Acknowledge(record);
                    await consumer.CommitAsync();
                }
            }
        );

    [Fact]
    public void Records_of_a_former_leader_are_delivered_again() =>
        Run(
            async (cluster, shares, _, client) =>
            {
                ScriptedPartition partition = cluster.Topics["a"].Partitions[0];
                partition.Append();
                await using ShareConsumer consumer = Member(client, Options);
                consumer.Acknowledge(Assert.Single(await consumer.PollAsync(10 * Second)));
                (partition.Leader, partition.LeaderEpoch) = (2, 1);
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync());
                Assert.Equal(ErrorCode.NotLeaderOrFollower, refused.Code);
                SharedRecord again = Assert.Single(await consumer.PollAsync(60 * Second));
                consumer.Acknowledge(again);
                await consumer.CommitAsync();
                Assert.Equal([(0, 0, 1)], shares.Acknowledged);
            }
        );
}
