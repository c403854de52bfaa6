using Moldau.Broker.Tests.Coordination;
using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Sharing;

public sealed class ShareGroupApiTests
{
    private static readonly (string, string)[] Settings =
    [
        ("share.coordinator.state.topic.num.partitions", "2"),
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
    ];

    [Fact]
    public void Requests_that_make_no_sense_are_refused() =>
        Run(async client =>
        {
            ShareGroupHeartbeatRequest[] requests =
            [
                new() { MemberId = "a", SubscribedTopicNames = ["t"] },
                new() { GroupId = "g", SubscribedTopicNames = ["t"] },
                new() { GroupId = "g", MemberId = "a" },
                new()
                {
                    GroupId = "g",
                    MemberId = "a",
                    MemberEpoch = -2,
                },
            ];
            string[] objections =
            [
                "GroupId can't be empty.",
                "MemberId can't be empty.",
                "SubscribedTopicNames must be set in first request.",
                "MemberEpoch is invalid.",
            ];
            foreach ((ShareGroupHeartbeatRequest request, string objection) in requests.Zip(objections))
            {
                ShareGroupHeartbeatResponse response = await client.AskAsync(request, 1);
                Assert.Equal((ErrorCode.InvalidRequest, objection), ((ErrorCode)response.ErrorCode, response.ErrorMessage));
            }

            Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync(client)).ErrorCode);
            var offsets = await OffsetsAsync(client, null);
            Assert.Equal((ErrorCode.None, 0), ((ErrorCode)offsets.ErrorCode, offsets.Topics.Count));
            Assert.Equal(ErrorCode.GroupIdNotFound, await DeleteOffsetsAsync(client));
        });

    [Fact]
    public void Members_are_described_and_keep_others_from_changing_offsets() =>
        Run(async client =>
        {
            await SettleAsync(client);
            ShareGroupDescribeResponse.DescribedGroup group = await DescribeAsync(client);
            Assert.Equal(("Stable", "simple", group.GroupEpoch), (group.GroupState, group.AssignorName, group.AssignmentEpoch));
            ShareGroupDescribeResponse.Member member = Assert.Single(group.Members);
            Assert.Equal(("a", "t"), (member.MemberId, member.Assignment.TopicPartitions[0].TopicName));
            Assert.Equal([0], member.Assignment.TopicPartitions[0].Partitions);
            Assert.Equal(ErrorCode.NonEmptyGroup, (ErrorCode)(await AlterOffsetsAsync(client, 7)).ErrorCode);
            Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteOffsetsAsync(client));
            Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteGroupAsync(client));
        });

    [Fact]
    public void Offsets_are_set_read_and_deleted() =>
        Run(async client =>
        {
            AlterShareGroupOffsetsResponse altered = await AlterOffsetsAsync(client, 7, "t", "missing");
            Assert.Equal(ErrorCode.None, (ErrorCode)altered.ErrorCode);
            Assert.Equal(
                [ErrorCode.None, ErrorCode.UnknownTopicOrPartition],
                altered.Responses.Select(static topic => (ErrorCode)topic.Partitions[0].ErrorCode)
            );
            foreach (string[]? topics in (string[]?[])[null, ["t"]])
            {
                var offsets = await OffsetsAsync(client, topics);
                Assert.Equal((0, 7L), (offsets.ErrorCode, offsets.Topics[0].Partitions[0].StartOffset));
            }

            Assert.Equal(-1, (await OffsetsAsync(client, ["missing"])).Topics[0].Partitions[0].StartOffset);
            Assert.Equal(ErrorCode.None, await DeleteOffsetsAsync(client));
            Assert.Empty((await OffsetsAsync(client, null)).Topics);
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, await DeleteOffsetsAsync(client));
        });

    [Fact]
    public void The_coordinator_is_not_asked_again_for_a_partition_that_does_not_exist() =>
        ShareWorld.Run(
            async (world, _) =>
            {
                RawClient client = await world.ConnectAsync();
                var request = new DescribeShareGroupOffsetsRequest
                {
                    Groups = [new() { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [1] }] }],
                };
                long beforeMs = world.Now();
                DescribeShareGroupOffsetsResponse response = await client.AskAsync(request, 1);
                Assert.Equal(ErrorCode.UnknownTopicOrPartition, (ErrorCode)response.Groups[0].Topics[0].Partitions[0].ErrorCode);
                Assert.InRange(world.Now() - beforeMs, 0, 1000);
            }
        );

    [Fact]
    public void A_group_is_deleted_with_its_offsets() =>
        Run(async client =>
        {
            await AlterOffsetsAsync(client, 7);
            Assert.Equal(ErrorCode.None, await DeleteGroupAsync(client));
            Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync(client)).ErrorCode);
            Assert.Equal(-1, (await OffsetsAsync(client, ["t"])).Topics[0].Partitions[0].StartOffset);
        });

    [Fact]
    public void Members_with_a_topic_that_a_client_may_not_see_are_hidden() =>
        GuardedNode.Run(
            async node =>
            {
                await node.World.CreateTopicAsync("t");
                await node.PermitAsync([
                    (ResourceType.Group, "g", AclOperation.Read),
                    (ResourceType.Group, "g", AclOperation.Describe),
                    (ResourceType.Topic, "t", AclOperation.Describe),
                ]);
                await GroupApiClient.ConnectAsync(node.World, "g");
                await SettleAsync(node.Client);
                Assert.Single((await DescribeAsync(node.Client)).Members);
                await node.PermitAsync([(ResourceType.Group, "g", AclOperation.Describe)]);
                ShareGroupDescribeResponse.DescribedGroup hidden = await DescribeAsync(node.Client);
                Assert.Equal((ErrorCode.TopicAuthorizationFailed, 0), ((ErrorCode)hidden.ErrorCode, hidden.Members.Count));
            },
            Settings
        );

    private static void Run(Func<RawClient, Task> scenario) =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                // Creates the topic of the group coordinator.
                await GroupApiClient.ConnectAsync(world, "g");
                await scenario(await world.ConnectAsync());
            },
            Settings
        );

    // Sends heartbeats of a new member until it has a partition.
    private static async Task SettleAsync(RawClient client)
    {
        var request = new ShareGroupHeartbeatRequest
        {
            GroupId = "g",
            MemberId = "a",
            SubscribedTopicNames = ["t"],
        };
        ShareGroupHeartbeatResponse response;
        do
        {
            response = await client.AskAsync(request, 1);
            Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
            request.MemberEpoch = response.MemberEpoch;
        } while (response.Assignment is not { TopicPartitions.Count: > 0 });
    }

    private static async Task<ShareGroupDescribeResponse.DescribedGroup> DescribeAsync(RawClient client) =>
        (await client.AskAsync(new ShareGroupDescribeRequest { GroupIds = ["g"] }, 1)).Groups[0];

    private static Task<AlterShareGroupOffsetsResponse> AlterOffsetsAsync(RawClient client, long offset, params string[] topics)
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = "g" };
        foreach (string topic in topics.DefaultIfEmpty("t"))
            request.Topics.Add(new() { TopicName = topic, Partitions = [new() { StartOffset = offset }] });
        return client.AskAsync(request, 0);
    }

    private static async Task<DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup> OffsetsAsync(
        RawClient client,
        string[]? topics
    )
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g", Topics = topics is null ? null : [] }] };
        foreach (string topic in topics ?? [])
            request.Groups[0].Topics!.Add(new() { TopicName = topic, Partitions = [0] });
        return (await client.AskAsync(request, 1)).Groups[0];
    }

    private static async Task<ErrorCode> DeleteOffsetsAsync(RawClient client)
    {
        var request = new DeleteShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t" }] };
        DeleteShareGroupOffsetsResponse response = await client.AskAsync(request, 0);
        return (ErrorCode)(response.ErrorCode != 0 ? response.ErrorCode : response.Responses[0].ErrorCode);
    }

    private static async Task<ErrorCode> DeleteGroupAsync(RawClient client) =>
        (ErrorCode)(await client.AskAsync(new DeleteGroupsRequest { GroupsNames = ["g"] }, 2)).Results[0].ErrorCode;
}
