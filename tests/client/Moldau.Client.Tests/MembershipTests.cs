using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests;

/// <summary>Tests how a consumer joins, stays in, loses and leaves its group.</summary>
public sealed class MembershipTests
{
    private const string Topic = "orders",
        Group = "workers";
    private const int Partitions = 6;
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(100);

    [Fact]
    public void A_cooperative_group_with_manual_commits_stops_rebalancing() =>
        Run(
            async (cluster, client) =>
            {
                RebalanceCounter first = new(),
                    second = new();
                List<Task<int>> working =
                [
                    WorkAsync(cluster, client, first, [new CooperativeStickyAssignor()], TimeSpan.Zero),
                    WorkAsync(cluster, client, second, [new CooperativeStickyAssignor()], TimeSpan.FromSeconds(5)),
                ];
                await RequireCommitsAsync(cluster, client);
                Assert.All(await Task.WhenAll(working), static refused => Assert.Equal(0, refused));
                Assert.InRange(first.Assignments + second.Assignments, 2, 6);
            }
        );

    [Fact]
    public void A_group_can_switch_from_the_default_assignors_to_cooperative_ones_member_by_member() =>
        Run(
            async (cluster, client) =>
            {
                RebalanceCounter first = new(),
                    second = new();
                List<Task<int>> working =
                [
                    WorkAsync(cluster, client, first, new ConsumerOptions().Assignors, TimeSpan.Zero),
                    WorkAsync(cluster, client, second, [new CooperativeStickyAssignor()], TimeSpan.FromSeconds(5)),
                ];
                await RequireCommitsAsync(cluster, client);
                await Task.WhenAll(working);
                Assert.InRange(first.Assignments + second.Assignments, 2, 8);
            }
        );

    [Fact]
    public void Heartbeats_start_with_the_join_while_the_caller_is_busy() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client);
                // The first polls start the join, which then completes without further polls.
                await consumer.PollAsync(TimeSpan.Zero);
                await consumer.PollAsync(TimeSpan.Zero);
                await cluster.Delay(TimeSpan.FromSeconds(60));
                Assert.InRange(cluster.Relay.Seen(ApiKey.Heartbeat), 10, 30);
                Assert.Single((await client.Admin.Groups.DescribeAsync(Group)).Members);
            }
        );

    [Fact]
    public void A_cancelled_call_of_the_listener_is_repeated() =>
        Run(
            async (cluster, client) =>
            {
                var told = new RebalanceCounter
                {
                    Assigning = (number, cancellation) =>
                        number == 1 ? cluster.Delay(TimeSpan.FromHours(1), cancellation) : Task.CompletedTask,
                };
                await using Consumer consumer = Member(client, told);
                using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(2), cluster.Time);
                await Assert.ThrowsAnyAsync<OperationCanceledException>(() => consumer.PollAsync(Timeout.InfiniteTimeSpan, stop.Token));
                await ReadAsync(consumer, Partitions * 100);
                Assert.Equal(2, told.Assignments);
            }
        );

    [Fact]
    public void A_listener_that_throws_at_an_assignment_does_not_lose_partitions() =>
        Run(
            async (_, client) =>
            {
                var told = new RebalanceCounter { Assigning = static (_, _) => throw new InvalidOperationException("no") };
                await using Consumer consumer = Member(client, told);
                await Assert.ThrowsAsync<InvalidOperationException>(() => ReadAsync(consumer, 1));
                await ReadAsync(consumer, Partitions * 100);
                Assert.Equal((1, Partitions), (told.Assignments, consumer.Assignment.Count));
            }
        );

    [Theory, InlineData(true), InlineData(false)]
    public void A_listener_that_is_cancelled_or_throws_at_a_revocation_does_not_lose_partitions(bool isCancelled) =>
        Run(
            async (cluster, client) =>
            {
                var told = new RebalanceCounter
                {
                    Revoking = (number, cancellation) =>
                        number > 1 ? Task.CompletedTask
                        : isCancelled ? cluster.Delay(TimeSpan.FromHours(1), cancellation)
                        : throw new InvalidOperationException("no"),
                };
                await using Consumer first = Member(client, told, new CooperativeStickyAssignor());
                await ReadAsync(first, Partitions * 100);
                await using Consumer second = Member(client, null, new CooperativeStickyAssignor());
                Task joining = second.PollAsync(TimeSpan.FromSeconds(10));
                using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(5), cluster.Time);
                Exception? thrown = await Record.ExceptionAsync(() => first.PollAsync(Timeout.InfiniteTimeSpan, stop.Token));
                Assert.Equal(isCancelled, thrown is OperationCanceledException);
                await joining;
                for (int i = 0; i < 100 && second.Assignment.Count != Partitions / 2; i++)
                    await Task.WhenAll(first.PollAsync(Beat), second.PollAsync(Beat));
                Assert.Equal((Partitions / 2, Partitions / 2), (first.Assignment.Count, second.Assignment.Count));
                Assert.Equal(isCancelled ? 2 : 1, told.Revocations);
            }
        );

    [Fact]
    public void A_consumer_that_is_closed_during_its_first_join_leaves_the_group() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer first = Member(client);
                await ReadAsync(first, Partitions * 100);
                // The first member does not poll, so that the join of the second one has to wait.
                foreach (TimeSpan time in new[] { TimeSpan.Zero, Beat, TimeSpan.FromSeconds(2) })
                {
                    Consumer second = Member(client);
                    await second.PollAsync(time);
                    await second.DisposeAsync();
                }

                Assert.Single((await client.Admin.Groups.DescribeAsync(Group)).Members);
                await first.PollAsync(TimeSpan.FromSeconds(10));
                Assert.Equal(Partitions, first.Assignment.Count);
            }
        );

    [Fact]
    public void An_unexpected_error_of_a_heartbeat_does_not_end_the_membership() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client);
                await ReadAsync(consumer, Partitions * 100);
                cluster.Relay.Answer = static api =>
                    api == ApiKey.Heartbeat ? new HeartbeatResponse { ErrorCode = (short)ErrorCode.UnknownServerError } : null;
                await consumer.PollAsync(TimeSpan.FromSeconds(10));
                cluster.Relay.Answer = static _ => null;
                await cluster.ProduceAsync(client, Topic, Partitions, 1);
                await ReadAsync(consumer, Partitions);
                Assert.Equal(Partitions, consumer.Assignment.Count);
            }
        );

    [Fact]
    public void Requests_for_unstable_offsets_are_repeated_with_backoff() =>
        Run(
            async (cluster, client) =>
            {
                cluster.Relay.Answer = static api => api == ApiKey.OffsetFetch ? Unstable() : null;
                await using Consumer consumer = Member(client);
                await consumer.PollAsync(TimeSpan.FromSeconds(20));
                Assert.InRange(cluster.Relay.Seen(ApiKey.OffsetFetch), 15, 50);
                cluster.Relay.Answer = static _ => null;
                await ReadAsync(consumer, Partitions * 100);
            }
        );

    [Theory, InlineData(1, true), InlineData(2, false)]
    public void A_static_member_whose_new_id_is_fenced_before_its_assignment_asks_once_for_another(int refusals, bool joins) =>
        Run(
            async (cluster, client) =>
            {
                cluster.Relay.Answer = api =>
                    api == ApiKey.SyncGroup && refusals-- > 0
                        ? new SyncGroupResponse { ErrorCode = (short)ErrorCode.FencedInstanceId }
                        : null;
                await using var consumer = new Consumer(client, Options with { GroupInstanceId = "one" });
                consumer.Subscribe([Topic]);
                Exception? failure = await Record.ExceptionAsync(() => ReadAsync(consumer, 10));
                Assert.Equal(joins ? null : ErrorCode.FencedInstanceId, ((KafkaException?)failure)?.Code);
            }
        );

    [Fact]
    public void A_replaced_static_member_returns_no_further_records() =>
        Run(
            async (cluster, client) =>
            {
                ConsumerOptions options = Options with { GroupInstanceId = "one", PollRecordsMax = 1 };
                await using Consumer old = new(client, options),
                    successor = new(client, options);
                old.Subscribe([Topic]);
                await ReadAsync(old, 10);
                successor.Subscribe([Topic]);
                await ReadAsync(successor, 1);
                await cluster.Delay(TimeSpan.FromMilliseconds(200));
                KafkaException fenced = await Assert.ThrowsAsync<KafkaException>(() => old.PollAsync(TimeSpan.FromSeconds(1)));
                Assert.Equal(ErrorCode.FencedInstanceId, fenced.Code);
                await Assert.ThrowsAsync<KafkaException>(() => old.PollAsync(TimeSpan.FromSeconds(1)));
                await ReadAsync(successor, 100);
            }
        );

    [Fact]
    public void The_loop_of_a_replaced_static_member_ends_before_the_next_record() =>
        Run(
            async (cluster, client) =>
            {
                ConsumerOptions options = Options with { GroupInstanceId = "one" };
                await using Consumer old = new(client, options),
                    successor = new(client, options);
                old.Subscribe([Topic]);
                int read = 0;
                KafkaException fenced = await Assert.ThrowsAsync<KafkaException>(async () =>
                {
                    await foreach (ConsumedRecord record in old.ReadAsync())
                    {
                        Assert.InRange(++read, 1, 10);
                        if (read < 10)
                            continue;
                        successor.Subscribe([Topic]);
                        await ReadAsync(successor, 1);
                        await cluster.Delay(TimeSpan.FromMilliseconds(200));
                    }
                });
                Assert.Equal(ErrorCode.FencedInstanceId, fenced.Code);
            }
        );

    [Fact]
    public void A_topic_that_was_created_again_is_read_from_the_beginning() =>
        Run(
            async (cluster, client) =>
            {
                await using var consumer = new Consumer(client, Options with { OffsetReset = OffsetReset.Latest });
                consumer.Subscribe([Topic]);
                await consumer.PollAsync(TimeSpan.FromSeconds(10));
                await cluster.ProduceAsync(client, Topic, Partitions, 1);
                await ReadAsync(consumer, Partitions);
                await client.Admin.Topics.DeleteAsync([Topic]);
                await cluster.FillAsync(client, Topic, Partitions, 200);
                await ReadAsync(consumer, Partitions * 200);
            }
        );

    [Fact]
    public void A_late_commit_for_a_deleted_topic_does_not_affect_a_new_one_with_that_name() =>
        Run(
            async (cluster, client) =>
            {
                Consumer late = Member(client);
                await ReadAsync(late, Partitions * 100);
                await client.Admin.Topics.DeleteAsync([Topic]);
                await cluster.FillAsync(client, Topic, Partitions, 200);
                await late.CommitAsync();
                await late.DisposeAsync();
                await using Consumer next = Member(client);
                await ReadAsync(next, Partitions * 200);
            }
        );

    [Fact]
    public void Closing_without_a_broker_ends_within_seconds() =>
        Run(
            async (cluster, client) =>
            {
                Consumer consumer = Member(client),
                    other = Member(client);
                await ReadAsync(consumer, 100);
                await other.PollAsync(TimeSpan.Zero);
                cluster.PowerCut();
                long start = cluster.Time.GetTimestamp();
                await consumer.CloseAsync();
                Assert.InRange(cluster.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(6));
                using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(1), cluster.Time);
                start = cluster.Time.GetTimestamp();
                await other.CloseAsync(stop.Token);
                Assert.InRange(cluster.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(2));
            }
        );

    [Fact]
    public void Closing_does_not_wait_for_a_join_without_a_response() =>
        Run(
            async (cluster, client) =>
            {
                cluster.Relay.IsSilent = static api => api == ApiKey.JoinGroup;
                Consumer consumer = Member(client);
                await consumer.PollAsync(TimeSpan.FromSeconds(1));
                long start = cluster.Time.GetTimestamp();
                await consumer.CloseAsync();
                Assert.InRange(cluster.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(6));
            }
        );

    [Fact]
    public void A_caller_that_is_too_slow_is_logged_and_finally_gets_an_exception()
    {
        var log = new LogCollector();
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client(log);
            await cluster.FillAsync(client, Topic, Partitions, 100);
            await using var consumer = new Consumer(client, Options with { PollIntervalMax = TimeSpan.FromSeconds(20) });
            consumer.Subscribe([Topic]);
            KafkaException raised = await Assert.ThrowsAsync<KafkaException>(async () =>
            {
                for (int turn = 0; turn < 10; turn++)
                {
                    await ReadAsync(consumer, 1);
                    await cluster.Delay(TimeSpan.FromSeconds(40));
                }
            });
            Assert.Contains("PollIntervalMax", raised.Message, StringComparison.Ordinal);
        });
        Assert.Contains(log.Lines, static line => line.Contains("max.poll.interval.ms", StringComparison.Ordinal));
    }

    [Fact]
    public void Polled_records_may_take_longer_than_the_poll_interval_if_each_single_one_does_not() =>
        Run(
            async (cluster, client) =>
            {
                await using var consumer = new Consumer(client, Options with { PollIntervalMax = TimeSpan.FromSeconds(20) });
                var told = new RebalanceCounter();
                consumer.Subscribe([Topic], told);
                int read = 0;
                await foreach (ConsumedRecord record in consumer.ReadAsync())
                {
                    await cluster.Delay(TimeSpan.FromSeconds(5));
                    if (++read == 20)
                        break;
                }

                Assert.Equal((1, 0), (told.Assignments, told.Losses));
            }
        );

    [Fact]
    public void A_member_joins_a_rebalance_between_two_records() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer first = Member(client);
                Task<IReadOnlyList<ConsumedRecord>>? joining = null;
                await using Consumer second = Member(client);
                await foreach (ConsumedRecord record in first.ReadAsync())
                {
                    joining ??= second.PollAsync(TimeSpan.FromMinutes(5));
                    await cluster.Delay(TimeSpan.FromSeconds(1));
                    if (joining.IsCompleted)
                        break;
                }

                Assert.Equal(Partitions / 2, first.Assignment.Count);
                Assert.NotEmpty(await joining!);
            }
        );

    private static ConsumerOptions Options =>
        new()
        {
            GroupId = Group,
            OffsetReset = OffsetReset.Earliest,
            SessionTimeout = TimeSpan.FromSeconds(10),
        };

    private static void Run(Func<SimulatedCluster, KafkaClient, Task> scenario) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, Partitions, 100);
            await scenario(cluster, client);
        });

    private static Consumer Member(KafkaClient client, IRebalanceListener? told = null, params IPartitionAssignor[] assignors)
    {
        var consumer = new Consumer(client, assignors.Length > 0 ? Options with { Assignors = assignors } : Options);
        consumer.Subscribe([Topic], told);
        return consumer;
    }

    private static OffsetFetchResponse Unstable()
    {
        var response = new OffsetFetchResponse();
        OffsetFetchResponse.OffsetFetchResponseGroup group = response.Groups.Add();
        group.GroupId = Group;
        OffsetFetchResponse.OffsetFetchResponseTopics topic = group.Topics.Add();
        topic.Name = Topic;
        for (int partition = 0; partition < Partitions; partition++)
        {
            topic.Partitions.Add(
                new()
                {
                    PartitionIndex = partition,
                    CommittedOffset = -1,
                    Metadata = "",
                    ErrorCode = (short)ErrorCode.UnstableOffsetCommit,
                }
            );
        }

        return response;
    }

    private static async Task ReadAsync(Consumer consumer, int count)
    {
        for (int read = 0; read < count; )
            read += (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count;
    }

    // Reads and commits for 30 s, and returns the number of refused commits.
    private static async Task<int> WorkAsync(
        SimulatedCluster cluster,
        KafkaClient client,
        IRebalanceListener told,
        IReadOnlyList<IPartitionAssignor> assignors,
        TimeSpan after
    )
    {
        await cluster.Delay(after);
        await using var consumer = new Consumer(client, Options with { AutoCommit = false, Assignors = assignors, PollRecordsMax = 1 });
        consumer.Subscribe([Topic], told);
        int refused = 0;
        for (long start = cluster.Time.GetTimestamp(); cluster.Time.GetElapsedTime(start) < TimeSpan.FromSeconds(30); )
        {
            IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(Beat);
            await cluster.Delay(Beat);
            try
            {
                if (records.Count > 0)
                    await consumer.CommitAsync();
            }
            catch (KafkaException)
            {
                refused++;
            }
        }

        return refused;
    }

    private static async Task RequireCommitsAsync(SimulatedCluster cluster, KafkaClient client)
    {
        long last = 0;
        await cluster.Delay(TimeSpan.FromSeconds(3));
        for (int i = 0; i < 5; i++)
        {
            await cluster.Delay(TimeSpan.FromSeconds(4));
            long sum = (await client.Admin.Groups.OffsetsAsync(Group)).Sum(static each => each.Offset);
            Assert.True(sum > last, $"committed offsets stand still at {sum}");
            last = sum;
        }
    }
}
