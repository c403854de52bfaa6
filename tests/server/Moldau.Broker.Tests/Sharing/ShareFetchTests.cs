using Moldau.Broker.Sharing;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Sharing;

public sealed class ShareFetchTests
{
    [Fact]
    public void Requests_without_a_session_or_with_a_wrong_epoch_are_refused() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                ShareMember member = await ShareMember.ConnectAsync(world, "a");
                Assert.Equal(ErrorCode.InvalidShareSessionEpoch, await member.AcknowledgeAsync(topic, 0, 0));
                Assert.StartsWith("0 is not the next epoch of member a's share session.", member.Message, StringComparison.Ordinal);
                ShareFetchRequest request = member.Request(0);
                request.ShareSessionEpoch = 3;
                Assert.Equal(ErrorCode.ShareSessionNotFound, (ErrorCode)(await member.AskAsync(request)).ErrorCode);
                await member.FetchAsync(topic);
                Assert.Equal(ErrorCode.InvalidShareSessionEpoch, (ErrorCode)(await member.AskAsync(request)).ErrorCode);
                request.MemberId = "";
                Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)(await member.AskAsync(request)).ErrorCode);
            }
        );

    [Fact]
    public void Unknown_topics_and_partitions_without_a_state_are_reported() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                ShareMember member = await ShareMember.ConnectAsync(world, "a");
                ShareFetchResponse response = await member.FetchAsync(new Uuid(7, 7), maxWaitMs: 60_000);
                Assert.Equal(ErrorCode.UnknownTopicId, (ErrorCode)response.Responses[0].Partitions[0].ErrorCode);
                ShareMember stranger = await ShareMember.ConnectAsync(world, "a", "other");
                ErrorCode error = ErrorCode.None;
                while (error == ErrorCode.None)
                {
                    response = await stranger.FetchAsync(topic, maxWaitMs: 1000);
                    error = response.Responses.Count == 0 ? ErrorCode.None : (ErrorCode)response.Responses[0].Partitions[0].ErrorCode;
                }

                // As in Kafka.
                Assert.Equal(ErrorCode.UnknownServerError, error);
                Assert.StartsWith(
                    "The share group has no state for this partition",
                    response.Responses[0].Partitions[0].ErrorMessage,
                    StringComparison.Ordinal
                );
            }
        );

    [Fact]
    public void Only_the_first_response_of_a_session_has_partitions_without_records() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                ShareMember member = await ShareMember.ConnectAsync(world, "a");
                ShareFetchResponse first = await member.FetchAsync(topic, maxWaitMs: 5_000);
                ShareFetchResponse.PartitionData partition = Assert.Single(Assert.Single(first.Responses).Partitions);
                Assert.Equal((0, 0, 0), (partition.PartitionIndex, partition.ErrorCode, partition.AcquiredRecords.Count));
                Assert.Empty((await member.FetchAsync(topic)).Responses);
            }
        );

    [Fact]
    public void Topics_that_the_member_may_not_read_are_refused() =>
        GuardedNode.Run(async node =>
        {
            Uuid topic = await node.World.CreateTopicAsync("t");
            ShareMember member = await ShareMember.ConnectAsync(node.World, "a");
            await node.PermitAsync([(ResourceType.Group, "g", AclOperation.Read)]);
            ShareFetchResponse response = await member.FetchAsync(topic);
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, (ErrorCode)response.Responses[0].Partitions[0].ErrorCode);
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, await member.AcknowledgeAsync(topic, 0, 0));
            await node.PermitAsync([]);
            Assert.Equal(ErrorCode.GroupAuthorizationFailed, (ErrorCode)(await member.FetchAsync(topic)).ErrorCode);
        });

    [Fact]
    public void Records_go_to_one_member_at_a_time() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c");
                ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                    two = await ShareMember.ConnectAsync(world, "two");
                ShareFetchResponse response = await one.FetchAsync(topic, 5000, records: 2, isExact: true);
                Assert.Equal("0-1 x1", ShareMember.Acquired(response));
                Assert.Equal(["a", "b", "c"], Batches.Values(response.Responses[0].Partitions[0].Records));
                Assert.Equal("2-2 x1", ShareMember.Acquired(await two.FetchAsync(topic, 5000)));
                Assert.Equal(ErrorCode.InvalidRecordState, await two.AcknowledgeAsync(topic, 0, 1));
                Assert.StartsWith("The member has not locked all of these records", two.Message, StringComparison.Ordinal);
                Assert.Equal(ErrorCode.None, await one.AcknowledgeAsync(topic, 0, 0));
                // The lock of the second record expires first.
                Assert.Equal("1-1 x2", ShareMember.Acquired(await one.FetchAsync(topic, 5000)));
            }
        );

    [Fact]
    public void A_fetch_waits_for_records_and_acknowledges_earlier_ones() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                Task<ShareFetchResponse> waiting = member.FetchAsync(topic, 5000, acknowledged: [(0, 0, 1)]);
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(300));
                Assert.False(waiting.IsCompleted);
                await world.ProduceAsync("b");
                ShareFetchResponse response = await waiting;
                Assert.Equal("1-1 x1", ShareMember.Acquired(response));
                Assert.Equal(0, response.Responses[0].Partitions[0].AcknowledgeErrorCode);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_records_of_a_member_that_leaves_go_to_others_at_once(bool isOrderly) =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                    two = await ShareMember.ConnectAsync(world, "two");
                Assert.Equal("0-1 x1", ShareMember.Acquired(await one.FetchAsync(topic, 5000)));
                await two.FetchAsync(topic);
                long before = world.World.NowTicks;
                Task<ShareFetchResponse> waiting = two.FetchAsync(topic, 5000);
                if (isOrderly)
                    Assert.Equal(ErrorCode.None, await one.AcknowledgeAsync(topic, 0, 0, isFinal: true));
                else
                    await one.CloseAsync();
                Assert.Equal(isOrderly ? "1-1 x2" : "0-1 x2", ShareMember.Acquired(await waiting));
                Assert.True(world.World.NowTicks - before < TimeSpan.FromMilliseconds(900).Ticks);
            }
        );

    [Fact]
    public void A_restart_keeps_what_was_acknowledged() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c", "d");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-3 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 2, 2));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 3, 3, type: 2));
                await world.StopNodeAsync();
                await world.StartNodeAsync([.. ShareWorld.NodeSettings]);
                member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("1-1 x1, 3-3 x2", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
            }
        );

    [Fact]
    public void A_node_stops_while_members_wait() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Task<ShareFetchResponse> waiting = member.FetchAsync(topic, 600_000);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                long before = world.World.NowTicks;
                await world.StopNodeAsync();
                Assert.True(world.World.NowTicks - before < TimeSpan.FromSeconds(5).Ticks);
                await waiting;
            }
        );

    [Fact]
    public void The_number_of_sessions_is_limited() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                    two = await ShareMember.ConnectAsync(world, "two");
                await one.FetchAsync(topic);
                foreach (int maxWaitMs in (int[])[100, -1])
                    Assert.Equal(ErrorCode.ShareSessionLimitReached, (ErrorCode)(await two.FetchAsync(topic, maxWaitMs)).ErrorCode);
                await one.CloseAsync();
                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                Assert.Equal(0, (await two.FetchAsync(topic)).ErrorCode);
            },
            ("group.share.max.share.sessions", "1")
        );

    [Fact]
    public void A_session_that_grows_beyond_the_limit_ends_and_frees_its_records() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                    two = await ShareMember.ConnectAsync(world, "two");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await one.FetchAsync(topic, 5000)));
                Assert.Equal(0, (await one.FetchAsync(topic, partitions: Limits.SessionPartitions)).ErrorCode);

                ShareFetchResponse refused = await one.FetchAsync(new Uuid(1, 2));
                Assert.Equal(ErrorCode.ShareSessionLimitReached, (ErrorCode)refused.ErrorCode);
                Assert.Contains("more than 100000 partitions", refused.ErrorMessage, StringComparison.Ordinal);
                Assert.Equal("0-0 x2", ShareMember.Acquired(await two.FetchAsync(topic, 500)));
                Assert.Equal(ErrorCode.ShareSessionNotFound, (ErrorCode)(await one.FetchAsync(topic)).ErrorCode);
            }
        );

    [Fact]
    public void Partitions_that_a_request_adds_and_forgets_count_for_the_limit()
    {
        var session = new ShareSession("group", "member", 0);
        for (int number = 0; number < 2 * Limits.SessionPartitions; number++)
            session.Add(Uuid.Zero, number);
        session.Remove(Uuid.Zero, 0);
        Assert.Equal((true, Limits.SessionPartitions), (session.IsTooLarge, session.InTurn(MetadataImage.Empty, 0).Length));
    }

    [Fact]
    public void A_lock_expires_in_time_when_the_clock_is_set_back() =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                ShareMember one = await ShareMember.ConnectAsync(world, "one"),
                    two = await ShareMember.ConnectAsync(world, "two");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await one.FetchAsync(topic, 5000)));
                world.Machine.MoveClock(TimeSpan.FromHours(-1));
                Assert.Equal("0-0 x2", ShareMember.Acquired(await two.FetchAsync(topic, 5000)));
            }
        );

    // The client of Apache Kafka fails if a partition has the error COORDINATOR_NOT_AVAILABLE.
    [Fact]
    public void Members_wait_while_there_is_no_share_coordinator() =>
        NodeWorld.Run(
            async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Empty((await member.FetchAsync(topic, 25_000)).Responses);
                await world.CreateTopicAsync("__share_group_state", 2);
                await ShareMember.InitializeAsync(world, topic);
                await world.ProduceAsync("a");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await member.FetchAsync(topic, 15_000)));
            },
            [.. ShareWorld.NodeSettings, ("share.coordinator.state.topic.replication.factor", "3")]
        );

    [Fact]
    public void A_partition_that_cannot_be_read_does_not_keep_the_records_of_others() =>
        NodeWorld.Run(
            async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t", 2);
                await ShareMember.InitializeAsync(world, topic, partitions: 2);
                byte[] batch = Batches.Of(world.Now(), "a");
                for (int partition = 0; partition < 2; partition++)
                {
                    await world.ProduceAsync(partition, batch);
                    await world.ProduceAsync(partition, batch);
                }

                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                // Both are loaded before.
                await member.FetchAsync(topic, partitions: 2);
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                world.Machine.Disk.Faults.FailReads("/t-0/00000000000000000000.log", from: batch.Length);
                ShareFetchResponse response = await member.FetchAsync(topic, 5000, partitions: 2);
                Assert.Equal(
                    [(0, ErrorCode.KafkaStorageError), (1, ErrorCode.None)],
                    response.Responses[0].Partitions.Select(static each => (each.PartitionIndex, (ErrorCode)each.ErrorCode)).Order()
                );
                Assert.Equal("0-1 x1", ShareMember.Acquired(response));
            },
            [.. ShareWorld.NodeSettings, ("log.dirs", "/a,/b"), ("metadata.log.dir", "/m")]
        );
}
