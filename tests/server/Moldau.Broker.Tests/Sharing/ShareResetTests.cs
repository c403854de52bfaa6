using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>
/// Tests that a leader with an open session follows changes of a group's offsets. Each test runs for all three nodes as the leader, two of
/// which are not the coordinator. The member has fetched and accepted all ten records before.
/// </summary>
public sealed class ShareResetTests
{
    [Fact]
    public void A_fetch_after_a_reset_returns_records_from_the_new_offset() =>
        Run(
            async (group, member) =>
            {
                await group.ResetAsync(3);
                Assert.Equal("3-9 x1", await group.FetchAsync(member));
            }
        );

    [Fact]
    public void A_fetch_that_is_waiting_returns_records_from_the_new_offset() =>
        Run(
            async (group, member) =>
            {
                Task<string> waiting = group.FetchAsync(member);
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                await group.ResetAsync(3);
                Assert.Equal("3-9 x1", await waiting);
            }
        );

    [Fact]
    public void Records_that_a_reset_has_passed_over_are_not_delivered() =>
        Run(
            async (group, member) =>
            {
                await group.ProduceAsync(10);
                await group.ResetAsync(15);
                Assert.Equal("15-19 x1", await group.FetchAsync(member));
            }
        );

    // The new state has the epoch of the former one, so that the coordinator would accept the writes of the leader.
    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void A_group_that_is_deleted_and_created_again_misses_no_record(int idleSeconds) =>
        Run(
            async (group, member) =>
            {
                await group.ProduceAsync(5);
                Assert.Equal("10-14 x1", await group.FetchAsync(member));
                DeleteGroupsResponse deleted = await group.Coordinator.AskAsync(new DeleteGroupsRequest { GroupsNames = [group.Id] }, 2);
                Assert.Equal(0, deleted.Results[0].ErrorCode);
                await group.ResetAsync(0);
                // The locks expire, which the leader would write with its start offset.
                await group.Scheduler.Delay(TimeSpan.FromSeconds(idleSeconds));
                Assert.NotEqual(ErrorCode.None, await member.AcknowledgeAsync(group.Topic, 10, 14));
                Assert.Equal("0-14 x1", await group.FetchAsync(member));
            }
        );

    [Fact]
    public void A_group_whose_offsets_were_deleted_gets_no_records_from_the_former_ones() =>
        Run(
            async (group, member) =>
            {
                await group.ProduceAsync(5);
                var request = new DeleteShareGroupOffsetsRequest { GroupId = group.Id, Topics = [new() { TopicName = group.Id }] };
                Assert.Equal(0, (await group.Coordinator.AskAsync(request, 0)).Responses[0].ErrorCode);
                Assert.Equal("", await group.FetchAsync(member));
                await group.ResetAsync(2);
                Assert.Equal("2-14 x1", await group.FetchAsync(member));
            }
        );

    [Fact]
    public void Locks_outlast_the_confirmations_of_the_state() =>
        Run(
            async (group, member) =>
            {
                await group.ProduceAsync(5);
                Assert.Equal("10-14 x1", await group.FetchAsync(member));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(group.Topic, 12, 12));
                Assert.Equal("", await group.FetchAsync(member));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(group.Topic, 10, 11));
            }
        );

    [Fact]
    public void Fetches_renew_the_lease_before_it_ends() =>
        Run(
            async (group, member) =>
            {
                await group.Scheduler.Delay(TimeSpan.FromSeconds(2));
                await member.FetchAsync(group.Topic);
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(750));
                await member.FetchAsync(group.Topic);
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                group.CutOffLeader();
                await group.ProduceAsync(5);
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(300));
                Assert.Equal("10-14 x1", ShareMember.Acquired(await member.FetchAsync(group.Topic)));
            }
        );

    [Fact]
    public void A_partition_without_records_does_not_keep_a_fetch_waiting_for_the_coordinator() =>
        Run(
            async (group, member) =>
            {
                // A spike of the network's latency would look like a wait.
                group.World.World.Weather.SpikePermille = 0;
                await group.Scheduler.Delay(TimeSpan.FromSeconds(2));
                group.CutOffLeader();
                long begun = group.Scheduler.Time.GetTimestamp();
                await member.FetchAsync(group.Topic);
                Assert.InRange(group.Scheduler.Time.GetElapsedTime(begun).TotalMilliseconds, 0, 250);
            }
        );

    [Fact]
    public void Records_wait_for_a_late_confirmation_and_no_longer() =>
        Run(
            async (group, member) =>
            {
                await group.ProduceAsync(5);
                await group.Scheduler.Delay(TimeSpan.FromSeconds(2));
                bool isRemote =
                    group.World.Node(group.LeaderId).Services.Metadata.Image.Topics.Find("__share_group_state")!.Partition(0)!.Leader
                    != group.LeaderId;
                group.CutOffLeader();
                Task<string> waiting = group.FetchAsync(member);
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(700));
                Assert.Equal(!isRemote, waiting.IsCompleted);
                group.World.World.Network.Heal();
                await group.Scheduler.Delay(TimeSpan.FromMilliseconds(250));
                Assert.True(waiting.IsCompleted);
                Assert.Equal("10-14 x1", await waiting);
            }
        );

    private static void Run(Func<Group, ShareMember, Task> scenario) =>
        ClusterWorld.Run(
            1,
            async world =>
            {
                for (int leader = 1; leader <= 3; leader++)
                {
                    Group group = await Group.CreateAsync(world, leader);
                    await group.ProduceAsync(10);
                    await group.ResetAsync(0);
                    var member = new ShareMember(await world.ConnectAsync(leader), group.Id, "one");
                    Assert.Equal("0-9 x1", await group.FetchAsync(member));
                    Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(group.Topic, 0, 9));
                    await scenario(group, member);
                    world.World.Network.Heal();
                }
            },
            ("share.coordinator.state.topic.num.partitions", "1"),
            ("offsets.topic.num.partitions", "1")
        );

    /// <summary>Represents a group with a topic of the same name.</summary>
    private sealed record Group(string Id, Uuid Topic, RawClient Leader, RawClient Coordinator, ClusterWorld World, int LeaderId)
    {
        public Moldau.Runtime.IScheduler Scheduler => World.World.Driver.Scheduler;

        public static async Task<Group> CreateAsync(ClusterWorld world, int leader)
        {
            string id = $"g{leader}";
            RawClient client = await world.ConnectAsync(leader);
            var create = new CreateTopicsRequest
            {
                TimeoutMs = 10_000,
                Topics =
                [
                    new()
                    {
                        Name = id,
                        NumPartitions = -1,
                        ReplicationFactor = -1,
                    },
                ],
            };
            create.Topics[0].Assignments.Add(new() { BrokerIds = [leader] });
            Uuid topic = (await client.AskAsync(create, 7)).Topics[0].TopicId;
            FindCoordinatorResponse found;
            do
            {
                await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                found = await client.AskAsync(new FindCoordinatorRequest { CoordinatorKeys = [id] }, 4);
            } while (found.Coordinators[0].ErrorCode != 0);
            await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            return new Group(id, topic, client, await world.ConnectAsync(found.Coordinators[0].NodeId), world, leader);
        }

        public void CutOffLeader()
        {
            foreach (int other in Enumerable.Range(1, 3).Where(id => id != LeaderId))
                World.World.Network.Block(World.Machines[other - 1], World.Machines[LeaderId - 1]);
        }

        public async Task ProduceAsync(int records)
        {
            byte[] batch = Batches.Of(Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), [.. Enumerable.Repeat("v", records)]);
            Assert.Equal(0, (await Leader.AskAsync(Batches.Produce(Id, 0, batch), 9)).Responses[0].PartitionResponses[0].ErrorCode);
        }

        public async Task ResetAsync(long offset)
        {
            var request = new AlterShareGroupOffsetsRequest { GroupId = Id };
            request.Topics.Add(new() { TopicName = Id, Partitions = [new() { StartOffset = offset }] });
            AlterShareGroupOffsetsResponse response = await Coordinator.AskAsync(request, 0);
            Assert.Equal((0, 0), (response.ErrorCode, response.Responses[0].Partitions[0].ErrorCode));
        }

        public async Task<string> FetchAsync(ShareMember member) => ShareMember.Acquired(await member.FetchAsync(Topic, 5000));
    }
}
