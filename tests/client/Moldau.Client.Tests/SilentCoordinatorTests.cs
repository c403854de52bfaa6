using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests;

/// <summary>Tests members of a group whose coordinator does not respond, while the leaders of their partitions do.</summary>
public sealed class SilentCoordinatorTests
{
    private const string Group = "workers",
        Topic = "orders",
        Other = "returns";
    private const int Partitions = 6,
        Records = 100;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_poll_returns_in_time_while_revoked_partitions_wait_for_their_commit() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client, Options with { PollRecordsMax = 50 }, Topic);
                HashSet<(TopicPartition, long)> read = [];
                await ReadAsync(consumer, read, 300);
                cluster.Relay.IsSilent = static api => api == ApiKey.OffsetCommit;
                // A new subscription begins a rebalance, for which eager assignors give up every partition.
                consumer.Subscribe([Topic, Other]);
                for (int i = 0; i < 5; i++)
                {
                    long start = cluster.Time.GetTimestamp();
                    Assert.Empty(await consumer.PollAsync(Second));
                    Assert.InRange(cluster.Time.GetElapsedTime(start), Second, 1.1 * Second);
                }

                cluster.Relay.IsSilent = static _ => false;
                // ReadAsync fails if a record is returned twice, so that the commit must have succeeded.
                await ReadAsync(consumer, read, (Partitions + 1) * Records);
            }
        );

    [Fact]
    public void A_commit_before_a_revocation_ends_after_the_rebalance_timeout() =>
        Run(
            async (cluster, client) =>
            {
                var told = new RebalanceCounter();
                await using var consumer = new Consumer(client, Options with { PollIntervalMax = 20 * Second });
                consumer.Subscribe([Topic], told);
                await ReadAsync(consumer, [], 300);
                cluster.Relay.IsSilent = static api => api == ApiKey.OffsetCommit;
                consumer.Subscribe([Topic, Other], told);
                long start = cluster.Time.GetTimestamp();
                while (told.Revocations == 0)
                    await consumer.PollAsync(Second);
                Assert.InRange(cluster.Time.GetElapsedTime(start), 19 * Second, 22 * Second);
            }
        );

    [Fact]
    public void A_revocation_commits_although_the_commit_before_it_was_cancelled() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(client, Options with { PollRecordsMax = 50 }, Topic);
                HashSet<(TopicPartition, long)> read = [];
                await ReadAsync(consumer, read, 100);
                cluster.Relay.IsSilent = static api => api == ApiKey.OffsetCommit;
                int before = cluster.Relay.Seen(ApiKey.OffsetCommit);
                await cluster.Delay(2 * Options.AutoCommitInterval);
                await ReadAsync(consumer, read, 200);
                await cluster.Delay(Second);
                Assert.Equal(before + 1, cluster.Relay.Seen(ApiKey.OffsetCommit));
                await ReadAsync(consumer, read, 300);
                // Cancels the commit in the background, and sends none.
                await consumer.CommitAsync([], new CancellationToken(canceled: true));
                cluster.Relay.IsSilent = static _ => false;
                consumer.Subscribe([Topic, Other]);
                // ReadAsync fails if a record is returned twice, so that the commit must have succeeded.
                await ReadAsync(consumer, read, (Partitions + 1) * Records);
            }
        );

    [Fact]
    public void A_cooperative_member_reads_the_partitions_that_it_keeps_while_others_are_revoked() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(
                    client,
                    Options with
                    {
                        PollRecordsMax = 10,
                        Assignors = [new CooperativeStickyAssignor()],
                    },
                    Topic,
                    Other
                );
                HashSet<(TopicPartition, long)> read = [];
                await ReadAsync(consumer, read, 10);
                cluster.Relay.IsSilent = static api => api == ApiKey.OffsetCommit;
                consumer.Subscribe([Topic]);
                long start = cluster.Time.GetTimestamp();
                while (read.Count(static each => each.Item1.Topic == Topic) < Partitions * Records)
                    await ReadAsync(consumer, read, read.Count + 1);
                Assert.InRange(cluster.Time.GetElapsedTime(start), TimeSpan.Zero, 5 * Second);
                Assert.InRange(read.Count(static each => each.Item1.Topic == Other), 0, 10);
            }
        );

    [Fact]
    public void A_commit_from_a_lost_membership_is_not_repeated_in_the_next_one() =>
        Run(
            async (cluster, client) =>
            {
                var told = new RebalanceCounter();
                await using var consumer = new Consumer(
                    client,
                    Options with
                    {
                        PollRecordsMax = 10,
                        Assignors = [new CooperativeStickyAssignor()],
                    }
                );
                consumer.Subscribe([Topic, Other], told);
                HashSet<(TopicPartition Partition, long)> read = [];
                while (!read.Any(static each => each.Partition.Topic == Other))
                    await ReadAsync(consumer, read, read.Count + 1);
                cluster.Relay.Answer = static api => api == ApiKey.OffsetCommit ? NotLoaded() : null;
                consumer.Subscribe([Topic], told);
                await consumer.PollAsync(TimeSpan.Zero);
                cluster.Relay.Answer = static api =>
                    api == ApiKey.OffsetCommit ? NotLoaded()
                    : api == ApiKey.Heartbeat ? new HeartbeatResponse { ErrorCode = (short)ErrorCode.UnknownMemberId }
                    : null;
                while (told.Losses == 0)
                    await consumer.PollAsync(Second);
                cluster.Relay.Answer = static api => api == ApiKey.OffsetCommit ? NotLoaded() : null;
                while (consumer.Assignment.Count == 0)
                    await consumer.PollAsync(Second);
                cluster.Relay.Answer = static _ => null;
                for (int i = 0; i < 10; i++)
                {
                    await consumer.PollAsync(Second);
                    await cluster.Delay(Second);
                }

                // Another member may own the partition and have committed a later offset.
                Assert.Equal(-1, await SimulatedCluster.CommittedAsync(client, Group, Other));
                Assert.NotEqual(-1, await SimulatedCluster.CommittedAsync(client, Group, Topic));
            }
        );

    [Fact]
    public void A_static_member_reads_at_full_speed_until_its_session_would_have_expired() =>
        Run(
            async (cluster, client) =>
            {
                await using Consumer consumer = Member(
                    client,
                    Options with
                    {
                        GroupInstanceId = "one",
                        SessionTimeout = 30 * Second,
                        PollRecordsMax = 1,
                    },
                    Topic
                );
                HashSet<(TopicPartition, long)> read = [];
                await ReadAsync(consumer, read, 10);
                cluster.Relay.IsSilent = static api => api == ApiKey.Heartbeat;
                Assert.InRange(await TimeAsync(500), 5 * Second, 8 * Second);
                // Another member may have its partitions from here on.
                await cluster.Delay(30 * Second);
                Assert.Empty(await consumer.PollAsync(5 * Second));
                Assert.Contains("no heartbeat", consumer.Stall, StringComparison.Ordinal);
                cluster.Relay.IsSilent = static _ => false;
                await TimeAsync(50);
                Assert.Null(consumer.Stall);

                async Task<TimeSpan> TimeAsync(int records)
                {
                    long start = cluster.Time.GetTimestamp();
                    for (int i = 0; i < records; i++)
                    {
                        await ReadAsync(consumer, read, read.Count + 1);
                        await cluster.Delay(TimeSpan.FromMilliseconds(10));
                    }

                    return cluster.Time.GetElapsedTime(start);
                }
            }
        );

    private static ConsumerOptions Options =>
        new()
        {
            GroupId = Group,
            OffsetReset = OffsetReset.Earliest,
            SessionTimeout = 10 * Second,
        };

    private static OffsetCommitResponse NotLoaded()
    {
        var response = new OffsetCommitResponse();
        OffsetCommitResponse.OffsetCommitResponseTopic topic = response.Topics.Add();
        topic.Partitions.Add(new() { ErrorCode = (short)ErrorCode.CoordinatorLoadInProgress });
        return response;
    }

    private static void Run(Func<SimulatedCluster, KafkaClient, Task> scenario) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, Partitions, Records);
            await cluster.FillAsync(client, Other, 1, Records);
            await scenario(cluster, client);
        });

    private static Consumer Member(KafkaClient client, ConsumerOptions options, params string[] topics)
    {
        var consumer = new Consumer(client, options);
        consumer.Subscribe(topics);
        return consumer;
    }

    // Reads until there are 'count' different records, and fails if a record is returned twice.
    private static async Task ReadAsync(Consumer consumer, HashSet<(TopicPartition Partition, long Offset)> read, int count)
    {
        while (read.Count < count)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(Second))
                Assert.True(read.Add((record.Partition, record.Offset)), $"{record.Partition} at {record.Offset} again");
        }
    }
}
