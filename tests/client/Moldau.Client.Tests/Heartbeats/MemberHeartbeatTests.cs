using Moldau.Client.Consuming;
using Moldau.Client.Tests.Scripted;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Heartbeats;

/// <summary>Tests what a member of a consumer group tells its coordinator, and how it handles the errors of the protocol.</summary>
public sealed class MemberHeartbeatTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly ConsumerOptions Options = new()
    {
        GroupId = "g",
        GroupProtocol = GroupProtocol.Consumer,
        OffsetReset = OffsetReset.Earliest,
        PollIntervalMax = TimeSpan.FromMinutes(2),
    };

    [Fact]
    public void Brokers_without_the_protocol_are_reported() =>
        Run(
            async (cluster, coordinator, client) =>
            {
                cluster.Special = static (_, request) =>
                {
                    if (request is not ApiVersionsRequest)
                        return null;
                    ApiVersionsResponse versions = ScriptedCluster.Versions();
                    versions.ApiKeys = new MessageArray<ApiVersionsResponse.ApiVersion>(
                        versions.ApiKeys.Where(static api => api.ApiKey != (short)ApiKey.ConsumerGroupHeartbeat)
                    );
                    return versions;
                };
                await using Consumer consumer = Member(client, Options);
                KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Second));
                Assert.Equal(ErrorCode.UnsupportedVersion, raised.Code);
                Assert.Contains("group.protocol=consumer", raised.Message, StringComparison.Ordinal);
                Assert.Empty(coordinator.Heartbeats);
            }
        );

    [Fact]
    public void Heartbeats_contain_only_changed_fields() =>
        Run(
            async (_, coordinator, client) =>
            {
                await using Consumer consumer = Member(client, Options with { Rack = "r", RemoteAssignor = "range" });
                await consumer.PollAsync(12 * Second);
                ConsumerGroupHeartbeatRequest joins = coordinator.Heartbeats[0],
                    acknowledges = coordinator.Heartbeats[1],
                    last = coordinator.Heartbeats[^1];
                Assert.Equal((0, "r", "range", 120_000), (joins.MemberEpoch, joins.RackId, joins.ServerAssignor, joins.RebalanceTimeoutMs));
                Assert.Equal(["a"], joins.SubscribedTopicNames!);
                Assert.Empty(joins.TopicPartitions!);
                Assert.Equal([0, 1], Assert.Single(acknowledges.TopicPartitions!).Partitions);
                Assert.Equal((1, null, null), (acknowledges.MemberEpoch, acknowledges.SubscribedTopicNames, acknowledges.RackId));
                Assert.Equal((null, -1), (last.TopicPartitions, last.RebalanceTimeoutMs));
                Assert.Equal(4, coordinator.Heartbeats.Count);
                Assert.Single(coordinator.Heartbeats.Select(static each => each.MemberId).Distinct());
            }
        );

    [Fact]
    public void A_heartbeat_after_a_failure_contains_everything() =>
        Run(
            async (_, coordinator, client) =>
            {
                await using Consumer consumer = Member(client, Options);
                await consumer.PollAsync(Second);
                coordinator.Error = ErrorCode.CoordinatorLoadInProgress;
                await consumer.PollAsync(6 * Second);
                ConsumerGroupHeartbeatRequest repeated = coordinator.Heartbeats[^1];
                Assert.Equal((1, 120_000), (repeated.MemberEpoch, repeated.RebalanceTimeoutMs));
                Assert.Equal(["a"], repeated.SubscribedTopicNames!);
                Assert.Single(repeated.TopicPartitions!);
                Assert.Equal(2, consumer.Assignment.Count);
            }
        );

    [Fact]
    public void An_assignment_that_ended_before_the_next_poll_is_acknowledged() =>
        Run(
            async (_, coordinator, client, work) =>
            {
                await using Consumer consumer = Member(client, Options);
                await consumer.PollAsync(Second);
                coordinator.Assigned = ["a", "b"];
                await work(6 * Second);
                coordinator.Assigned = null;
                await work(6 * Second);
                int sent = coordinator.Heartbeats.Count;
                await consumer.PollAsync(Second);
                // Until then nobody else gets the partition that the member has never seen.
                Assert.Equal([0, 1], Assert.Single(coordinator.Heartbeats[sent].TopicPartitions!).Partitions);
                Assert.Equal(sent + 1, coordinator.Heartbeats.Count);
            }
        );

    [Theory, InlineData(null, -1), InlineData("one", -2)]
    public void The_last_heartbeat_leaves_the_group(string? instance, int epoch) =>
        Run(
            async (_, coordinator, client) =>
            {
                Consumer consumer = Member(client, Options with { GroupInstanceId = instance });
                await consumer.PollAsync(Second);
                await consumer.DisposeAsync();
                Assert.Equal((epoch, instance), (coordinator.Heartbeats[^1].MemberEpoch, coordinator.Heartbeats[^1].InstanceId));
            }
        );

    [Theory, InlineData(ErrorCode.FencedMemberEpoch), InlineData(ErrorCode.UnknownMemberId)]
    public void A_removed_member_loses_its_partitions_and_joins_again(ErrorCode error) =>
        Run(
            async (_, coordinator, client) =>
            {
                var told = new RebalanceCounter();
                await using Consumer consumer = Member(client, Options, told);
                await consumer.PollAsync(Second);
                coordinator.Error = error;
                await consumer.PollAsync(6 * Second);
                Assert.Equal((2, 1, 0), (told.Assignments, told.Losses, told.Revocations));
                ConsumerGroupHeartbeatRequest joins = coordinator.Heartbeats.Last(static each => each.MemberEpoch == 0);
                Assert.Empty(joins.TopicPartitions!);
                Assert.Equal(coordinator.Heartbeats[0].MemberId, joins.MemberId);
                Assert.Equal(2, consumer.Assignment.Count);
            }
        );

    [Fact]
    public void A_member_waits_for_the_instance_id_of_its_former_process() =>
        Run(
            async (cluster, coordinator, client) =>
            {
                int refusals = 0;
                cluster.Special = (_, request) =>
                {
                    if (request is not ConsumerGroupHeartbeatRequest heartbeat)
                        return null;
                    if (++refusals < 30)
                        coordinator.Error = ErrorCode.UnreleasedInstanceId;
                    return coordinator.Answer(heartbeat);
                };
                await using Consumer consumer = Member(client, Options with { GroupInstanceId = "one" });
                await consumer.PollAsync(60 * Second);
                Assert.Equal(2, consumer.Assignment.Count);
            }
        );

    [Fact]
    public void An_instance_id_that_another_member_keeps_is_reported() =>
        Run(
            async (cluster, _, client) =>
            {
                cluster.Special = static (_, request) =>
                    request is ConsumerGroupHeartbeatRequest
                        ? new ConsumerGroupHeartbeatResponse { ErrorCode = (short)ErrorCode.UnreleasedInstanceId }
                        : null;
                await using Consumer consumer = Member(client, Options with { GroupInstanceId = "one" });
                KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(90 * Second));
                Assert.Equal(ErrorCode.UnreleasedInstanceId, raised.Code);
                Assert.Contains("GroupInstanceId", raised.Message, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_fenced_static_member_does_not_join_again() =>
        Run(
            async (_, coordinator, client) =>
            {
                await using Consumer consumer = Member(client, Options with { GroupInstanceId = "one" });
                await consumer.PollAsync(Second);
                coordinator.Error = ErrorCode.FencedInstanceId;
                for (int i = 0; i < 2; i++)
                {
                    KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(10 * Second));
                    Assert.Equal(ErrorCode.FencedInstanceId, raised.Code);
                }

                Assert.Single(coordinator.Heartbeats, static each => each.MemberEpoch == 0);
            }
        );

    [Fact]
    public void A_refused_member_is_reported_and_joins_with_the_next_poll() =>
        Run(
            async (_, coordinator, client) =>
            {
                coordinator.Error = ErrorCode.UnsupportedAssignor;
                await using Consumer consumer = Member(client, Options with { RemoteAssignor = "none" });
                KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(Second));
                Assert.Equal(ErrorCode.UnsupportedAssignor, raised.Code);
                Assert.Contains("as scripted", raised.Message, StringComparison.Ordinal);
                await consumer.PollAsync(Second);
                Assert.Equal(2, consumer.Assignment.Count);
            }
        );

    [Fact]
    public void A_missing_permission_for_a_topic_is_reported_and_does_not_end_the_membership() =>
        Run(
            async (_, coordinator, client) =>
            {
                var told = new RebalanceCounter();
                await using Consumer consumer = Member(client, Options, told);
                await consumer.PollAsync(Second);
                coordinator.Error = ErrorCode.TopicAuthorizationFailed;
                KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(10 * Second));
                Assert.Equal(ErrorCode.TopicAuthorizationFailed, raised.Code);
                await consumer.PollAsync(10 * Second);
                Assert.Equal((1, 0), (told.Assignments, told.Losses));
            }
        );

    [Fact]
    public void A_commit_in_a_former_epoch_is_repeated_in_the_next_one() =>
        Run(
            async (cluster, coordinator, client) =>
            {
                List<int> epochs = [];
                cluster.Special = (_, request) =>
                {
                    if (request is ConsumerGroupHeartbeatRequest heartbeat)
                        return coordinator.Answer(heartbeat);
                    if (request is not OffsetCommitRequest commit)
                        return null;
                    epochs.Add(commit.GenerationIdOrMemberEpoch);
                    if (commit.GenerationIdOrMemberEpoch == coordinator.Epoch)
                        return null;
                    var stale = (OffsetCommitResponse)cluster.Group.Answer(commit);
                    foreach (OffsetCommitResponse.OffsetCommitResponsePartition partition in stale.Topics[0].Partitions)
                        partition.ErrorCode = (short)ErrorCode.StaleMemberEpoch;
                    return stale;
                };
                cluster.Topics["a"].Partitions[0].Append();
                await using Consumer consumer = Member(client, Options with { AutoCommit = false });
                Assert.Single(await consumer.PollAsync(3 * Second));
                coordinator.Epoch = 7;
                await consumer.CommitAsync();
                Assert.Equal([1, 7], epochs);
            }
        );

    [Fact]
    public void The_commit_of_a_removed_member_fails_and_its_partitions_are_lost() =>
        Run(
            async (cluster, coordinator, client) =>
            {
                bool isRemoved = false;
                cluster.Special = (_, request) =>
                {
                    if (request is ConsumerGroupHeartbeatRequest heartbeat)
                        return coordinator.Answer(heartbeat);
                    if (request is not OffsetCommitRequest commit || !isRemoved)
                        return null;
                    var unknown = (OffsetCommitResponse)cluster.Group.Answer(commit);
                    unknown.Topics[0].Partitions[0].ErrorCode = (short)ErrorCode.UnknownMemberId;
                    return unknown;
                };
                cluster.Topics["a"].Partitions[0].Append();
                var told = new RebalanceCounter();
                await using Consumer consumer = Member(client, Options with { AutoCommit = false }, told);
                Assert.Single(await consumer.PollAsync(3 * Second));
                isRemoved = true;
                KafkaException raised = await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync());
                Assert.Equal(ErrorCode.UnknownMemberId, raised.Code);
                isRemoved = false;
                // The record was not committed, and comes again.
                Assert.Single(await consumer.PollAsync(3 * Second));
                Assert.Equal((2, 1), (told.Assignments, told.Losses));
            }
        );

    [Fact]
    public void The_names_of_topics_that_match_a_pattern_are_looked_up() =>
        Run(
            async (cluster, coordinator, client) =>
            {
                coordinator.Assigned = ["b"];
                cluster.Topics["b"].Partitions[0].Append();
                await using var consumer = new Consumer(client, Options);
                consumer.SubscribePattern("b|c");
                ConsumedRecord read = Assert.Single(await consumer.PollAsync(10 * Second));
                Assert.Equal("b", read.Partition.Topic);
                Assert.Equal("b|c", coordinator.Heartbeats[0].SubscribedTopicRegex);
                Assert.Empty(coordinator.Heartbeats[0].SubscribedTopicNames!);
                consumer.Subscribe(["a"]);
                coordinator.Assigned = null;
                await consumer.PollAsync(Second);
                Assert.Equal("", coordinator.Heartbeats.First(static each => each.SubscribedTopicNames?.Count > 0).SubscribedTopicRegex);
                Assert.All(consumer.Assignment, static partition => Assert.Equal("a", partition.Topic));
            }
        );

    private static Consumer Member(KafkaClient client, ConsumerOptions options, IRebalanceListener? told = null)
    {
        var consumer = new Consumer(client, options);
        consumer.Subscribe(["a"], told);
        return consumer;
    }

    private static void Run(Func<ScriptedCluster, ScriptedCoordinator, KafkaClient, Task> scenario) =>
        Run((cluster, coordinator, client, _) => scenario(cluster, coordinator, client));

    /// <summary>Runs a scenario, whose last parameter lets the caller of the consumer do something else for a while.</summary>
    private static void Run(Func<ScriptedCluster, ScriptedCoordinator, KafkaClient, Func<TimeSpan, Task>, Task> scenario)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("a", partitions: 2);
        cluster.Add("b");
        var coordinator = new ScriptedCoordinator(cluster);
        cluster.Special = (_, request) => request is ConsumerGroupHeartbeatRequest heartbeat ? coordinator.Answer(heartbeat) : null;
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await scenario(cluster, coordinator, client, time => world.Driver.Scheduler.Delay(time));
            },
            TimeSpan.FromHours(1)
        );
    }
}
