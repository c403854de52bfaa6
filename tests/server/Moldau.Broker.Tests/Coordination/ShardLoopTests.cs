using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

public sealed class ShardLoopTests
{
    [Fact]
    public void Requests_for_a_partition_without_leadership_get_not_coordinator() =>
        ShardWorld.Run(async world =>
        {
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(1));
            await world.LeadAsync(1);
            world.Shards.Resign(0);
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(1));
        });

    [Fact]
    public void An_empty_partition_serves_at_once() =>
        ShardWorld.Run(async world =>
        {
            world.Shards.BecomeLeader(0, 1, world.Log);
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
        });

    [Fact]
    public void A_write_and_a_read_after_it_wait_for_the_commit() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode> commit = world.CommitAsync(7);
            Task<(long, ErrorCode)> fetch = world.FetchAsync();
            await world.Delay(1_000);
            Assert.False(commit.IsCompleted);
            Assert.False(fetch.IsCompleted);
            world.Log.Commit();
            Assert.Equal(ErrorCode.None, await commit);
            Assert.Equal((7L, ErrorCode.None), await fetch);
        });

    [Fact]
    public void Committed_offsets_can_be_read_while_later_ones_cannot_be_committed() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Assert.Equal(ErrorCode.None, await world.CommitAsync(7));
            world.Log.Commits = false;
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await world.CommitAsync(8));
            Task<(long, ErrorCode)> fetch = world.FetchAsync(requireStable: false);
            await world.Delay(10);
            Assert.True(fetch.IsCompleted);
            Assert.Equal((7L, ErrorCode.None), await fetch);
            world.Log.Commit();
            Assert.Equal((8L, ErrorCode.None), await world.FetchAsync(requireStable: false));
        });

    [Fact]
    public void A_write_that_times_out_takes_effect_when_it_is_committed() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await world.CommitAsync(7));
            world.Log.Commit();
            Assert.Equal((7L, ErrorCode.None), await world.FetchAsync());
        });

    [Fact]
    public void Each_write_has_its_own_timeout() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode> first = world.CommitAsync(1);
            await world.Delay(4_000);
            Task<ErrorCode> second = world.CommitAsync(2);
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await first);
            Assert.False(second.IsCompleted);
            world.Log.Commit();
            Assert.Equal(ErrorCode.None, await second);
        });

    [Fact]
    public void A_read_that_waits_for_a_write_has_its_own_timeout() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode> commit = world.CommitAsync(7);
            await world.Delay(4_000);
            Task<(long, ErrorCode)> fetch = world.FetchAsync();
            Assert.Equal(ErrorCode.CoordinatorNotAvailable, await commit);
            await world.Delay(500);
            Assert.False(fetch.IsCompleted);
            world.Log.Commit();
            Assert.Equal((7L, ErrorCode.None), await fetch);
        });

    [Fact]
    public void A_timeout_fails_only_writes_that_are_not_committed() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode>[] commits = [world.CommitAsync(1), world.CommitAsync(2), world.CommitAsync(3)];
            await world.Delay(10);
            world.Log.Commit(before: 1);
            await world.Delay(10);
            world.Log.Commit(before: 2);
            Assert.Equal(
                [ErrorCode.None, ErrorCode.None, ErrorCode.CoordinatorNotAvailable],
                [await commits[0], await commits[1], await commits[2]]
            );
        });

    [Fact]
    public void The_members_of_a_consumer_group_too_large_for_one_batch_end() =>
        ShardWorld.Run(
            async world =>
            {
                for (int i = 0; i < 20; i++)
                    Append(
                        new ConsumerGroupMemberMetadataKey { GroupId = "g", MemberId = $"member-{i}" },
                        new ConsumerGroupMemberMetadataValue { InstanceId = null, ClassicMemberMetadata = null }
                    );
                Append(new ConsumerGroupMetadataKey { GroupId = "g" }, new ConsumerGroupMetadataValue { Epoch = 1 });
                await world.LeadAsync(1);
                Assert.NotEqual("Empty", Assert.Single((await world.ListAsync()).Groups).GroupState);
                await world.Delay(46_000);
                Assert.Equal("Empty", Assert.Single((await world.ListAsync()).Groups).GroupState);

                void Append(IMessage key, IMessage value) =>
                    world.Log.AppendRaw(
                        CoordinatorRecordCodec.EncodeKey(key),
                        CoordinatorRecordCodec.EncodeValue(new CoordinatorRecord(key, value, 0))
                    );
            },
            batchBytesMax: 500
        );

    [Theory]
    [InlineData(ErrorCode.NotLeaderOrFollower, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.KafkaStorageError, ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.NotEnoughReplicas, ErrorCode.CoordinatorNotAvailable)]
    public void A_failed_append_changes_no_offset(ErrorCode append, ErrorCode expected) =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
            world.Log.AppendError = append;
            Assert.Equal(expected, await world.CommitAsync(2));
            Assert.Equal((1L, ErrorCode.None), await world.FetchAsync());
        });

    [Fact]
    public void A_failed_commit_is_answered_with_its_error() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<ErrorCode> commit = world.CommitAsync(1);
            world.Log.CommitError = ErrorCode.KafkaStorageError;
            Assert.Equal(ErrorCode.NotCoordinator, await commit);
        });

    [Fact]
    public void A_request_too_large_for_a_batch_is_rejected_as_a_whole() =>
        ShardWorld.Run(
            async world =>
            {
                await world.LeadAsync(1);
                Assert.Equal(ErrorCode.UnknownServerError, await world.CommitAsync(1, metadata: new string('x', 600)));
                Assert.Equal(0, world.Log.BatchCount);
                Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
            },
            batchBytesMax: 500
        );

    [Fact]
    public void Deleting_many_offsets_takes_several_batches() =>
        ShardWorld.Run(
            async world =>
            {
                await world.LeadAsync(1);
                for (int i = 0; i < 20; i++)
                    await world.CommitAsync(i, group: $"group{i}");
                int written = world.Log.BatchCount;
                world.Shards.ClusterChanged(PublishedCluster.Empty, new ClusterChange([("in", new Uuid(1, 1))], [], false, false));
                Assert.Equal((-1L, ErrorCode.None), await world.FetchAsync("group19"));
                Assert.True(world.Log.BatchCount > written + 1, $"{world.Log.BatchCount - written} batches");
            },
            batchBytesMax: 500
        );

    [Fact]
    public void A_group_with_more_offsets_than_fit_into_a_batch_can_be_deleted() =>
        ShardWorld.Run(
            async world =>
            {
                await world.LeadAsync(1);
                for (int i = 0; i < 20; i++)
                    await world.CommitAsync(i, topic: $"topic{i}");
                DeleteGroupsResponse.DeletableGroupResult[] results = await world.Shards.ExecuteForEachAsync(
                    ["g"],
                    ids => (shard, now, token) => shard.DeleteGroups(now, ids, token),
                    (id, error) => new DeleteGroupsResponse.DeletableGroupResult { GroupId = id, ErrorCode = (short)error }
                );
                Assert.Equal(ErrorCode.None, (ErrorCode)Assert.Single(results).ErrorCode);
                Assert.Empty((await world.ListAsync()).Groups);
            },
            batchBytesMax: 500
        );

    [Fact]
    public void Stopping_answers_all_requests() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            world.Log.Commits = false;
            Task<JoinGroupResponse> join = world.JoinAsync();
            Task<ErrorCode> commit = world.CommitAsync(1, group: "other");
            await world.Delay(100);
            await world.Shards.StopAsync();
            Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)(await join).ErrorCode);
            Assert.Equal(ErrorCode.NotCoordinator, await commit);
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(2));
        });

    [Fact]
    public void Stopping_waits_for_shards_that_are_being_unloaded() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Task<JoinGroupResponse> join = world.JoinAsync();
            await world.Delay(100);
            world.Shards.Resign(0);
            await world.Shards.StopAsync();
            Assert.True(join.IsCompleted);
        });

    [Fact]
    public void A_shard_that_stops_while_it_loads_never_serves() =>
        ShardWorld.Run(async world =>
        {
            world.Shards.BecomeLeader(0, 1, world.Log);
            await world.Shards.StopAsync();
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(1));
        });

    [Theory]
    [InlineData(ErrorCode.KafkaStorageError)]
    [InlineData(ErrorCode.OffsetOutOfRange)]
    [InlineData(ErrorCode.NotLeaderOrFollower)]
    public void A_log_that_cannot_be_read_is_read_again_later(ErrorCode error) =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            await world.CommitAsync(7);
            world.Log.ReadError = error;
            world.Shards.BecomeLeader(0, 3, world.Log);
            await world.Delay(5_000);
            Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await world.FetchAsync()).Error);
            world.Log.ReadError = ErrorCode.None;
            await world.Delay(1_500);
            Assert.Equal((7L, ErrorCode.None), await world.FetchAsync());
            world.Log.ReadError = error;
            world.Shards.BecomeLeader(0, 5, world.Log);
            await world.Delay(10);
            await world.Shards.StopAsync();
        });

    [Fact]
    public void A_corrupt_record_leaves_the_partition_out_of_service() =>
        ShardWorld.Run(async world =>
        {
            world.Log.AppendRaw([0, 2, 0, 1], [0, 3, 9]);
            await world.LeadAsync(1);
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(1));
            world.Shards.Resign(0);
            Assert.Equal(ErrorCode.NotCoordinator, await world.CommitAsync(1));
        });

    [Fact]
    public void Records_of_unknown_types_are_skipped() =>
        ShardWorld.Run(async world =>
        {
            world.Log.AppendRaw([0x7f, 0, 1], [0, 1, 2]);
            await world.LeadAsync(1);
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
        });

    [Fact]
    public void Jumps_of_the_wall_clock_do_not_affect_session_timeouts() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            JoinGroupResponse joined = await world.JoinAsync();
            Assert.Equal(ErrorCode.None, await world.HeartbeatAsync(joined.MemberId, 1));
            world.Process.Host.MoveClock(TimeSpan.FromHours(5));
            await world.Delay(5_000);
            Assert.Equal(ErrorCode.None, await world.HeartbeatAsync(joined.MemberId, 1));
            world.Process.Host.MoveClock(TimeSpan.FromHours(-9));
            await world.Delay(10_500);
            Assert.Equal(ErrorCode.UnknownMemberId, await world.HeartbeatAsync(joined.MemberId, 1));
        });

    [Fact]
    public void Answers_for_many_groups_are_in_the_order_of_the_request() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            DescribeGroupsResponse.DescribedGroup[] groups = await world.Shards.ExecuteForEachAsync(
                ["b", "", "a", "b"],
                ids => (shard, now, token) => shard.Classic.DescribeGroups(now, ids, new RequestOrigin("c", "/h", 5), token),
                (id, error) => new DescribeGroupsResponse.DescribedGroup { GroupId = id, ErrorCode = (short)error }
            );
            Assert.Equal(["b", "", "a", "b"], groups.Select(group => group.GroupId));
            Assert.All(groups, group => Assert.Equal("Dead", group.GroupState));
        });

    [Fact]
    public void An_instance_id_too_long_for_a_member_id_fails_only_its_request() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Assert.Equal(
                ErrorCode.UnknownServerError,
                (ErrorCode)(await world.JoinAsync(version: 5, instance: new string('i', 32_760))).ErrorCode
            );
            Assert.Equal(ErrorCode.None, (ErrorCode)(await world.JoinAsync(version: 5, instance: new string('i', 32_730))).ErrorCode);
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1, group: "another"));
        });

    [Fact]
    public void A_record_that_cannot_be_encoded_fails_only_its_operation() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Assert.Equal(ErrorCode.UnknownServerError, await world.CommitAsync(1, topic: new string('t', 40_000)));
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
        });

    [Fact]
    public void An_operation_that_throws_fails_only_its_request() =>
        ShardWorld.Run(async world =>
        {
            await world.LeadAsync(1);
            Assert.Equal(
                ErrorCode.UnknownServerError,
                await world.Shards.ExecuteAsync(0, (_, _, _) => throw new FormatException(), error => error)
            );
            Assert.Equal(ErrorCode.None, await world.CommitAsync(1));
        });
}
