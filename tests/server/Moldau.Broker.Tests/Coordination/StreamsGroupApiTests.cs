using Moldau.Broker.Tests.Handlers.Permissions;
using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Node;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the APIs of streams groups (KIP-1071) over the network, at every version.</summary>
public sealed class StreamsGroupApiTests
{
    private const string Changelog = "app-count-changelog";

    [Fact]
    public void Invalid_heartbeats_are_refused_with_a_message() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            foreach (short version in (short[])[0, 1])
            {
                await ExpectAsync("MemberId can't be empty.", request => request.MemberId = "");
                await ExpectAsync("GroupId can't be empty.", request => request.GroupId = "");
                await ExpectAsync("InstanceId can't be empty.", request => request.InstanceId = "");
                await ExpectAsync("RackId can't be empty.", request => request.RackId = "");
                await ExpectAsync("RebalanceTimeoutMs must be provided in first request.", request => request.RebalanceTimeoutMs = -1);
                await ExpectAsync("Topology must be non-null when (re-)joining.", request => request.Topology = null);
                await ExpectAsync("If one task-type is non-null, all must be non-null.", request => request.WarmupTasks = null);
                await ExpectAsync("MemberEpoch is -3, but must be greater than or equal to -2.", request => request.MemberEpoch = -3);
                await ExpectAsync("Topology can only be provided when (re-)joining.", request => request.MemberEpoch = 1);
                await ExpectAsync(
                    "Use of Kafka internal topics __consumer_offsets in a Kafka Streams topology is prohibited.",
                    request => request.Topology!.Subtopologies[0].SourceTopics = ["__consumer_offsets"],
                    ErrorCode.StreamsInvalidTopology
                );
                await ExpectAsync(
                    $"Changelog topic {Changelog} must have an undefined partition count, but it is set to 3.",
                    request => request.Topology!.Subtopologies[0].StateChangelogTopics[0].Partitions = 3,
                    ErrorCode.StreamsInvalidTopology
                );

                async Task ExpectAsync(
                    string message,
                    Action<StreamsGroupHeartbeatRequest> change,
                    ErrorCode error = ErrorCode.InvalidRequest
                )
                {
                    StreamsGroupHeartbeatRequest request = Joining();
                    change(request);
                    StreamsGroupHeartbeatResponse refused = await client.AskAsync(request, version);
                    Assert.Equal((error, message), ((ErrorCode)refused.ErrorCode, refused.ErrorMessage));
                }
            }
        });

    [Theory]
    [InlineData("group.coordinator.rebalance.protocols", "classic,consumer")]
    public void A_node_without_the_protocol_refuses_its_requests(string key, string value) =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)(await client.AskAsync(Joining(), 1)).ErrorCode);
                Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)(await DescribeAsync(client, 1)).ErrorCode);
            },
            (key, value)
        );

    [Fact]
    public void An_application_gets_its_internal_topics_and_its_tasks() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                foreach (short version in (short[])[0, 1])
                {
                    string group = $"g{version}";
                    StreamsGroupHeartbeatResponse joined = await JoinAsync(world, client, version, group);
                    Assert.Equal([0, 1, 2], Assert.Single(joined.ActiveTasks!).Partitions);
                    Assert.Equal((500, 60_000), (joined.HeartbeatIntervalMs, joined.TaskOffsetIntervalMs));

                    StreamsGroupDescribeResponse.DescribedGroup described = await DescribeAsync(client, version, group);
                    Assert.Equal((ErrorCode.None, "Stable"), ((ErrorCode)described.ErrorCode, described.GroupState));
                    Assert.NotEqual(int.MinValue, described.AuthorizedOperations);
                    Assert.Equal(3, described.Topology!.Subtopologies![0].StateChangelogTopics[0].Partitions);

                    var leaving = new StreamsGroupHeartbeatRequest
                    {
                        GroupId = group,
                        MemberId = "m",
                        MemberEpoch = -1,
                    };
                    Assert.Equal(-1, (await client.AskAsync(leaving, version)).MemberEpoch);
                    Assert.Equal("Empty", (await DescribeAsync(client, version, group)).GroupState);
                }

                var configs = new DescribeConfigsRequest
                {
                    Resources =
                    [
                        new()
                        {
                            ResourceType = 2,
                            ResourceName = Changelog,
                            ConfigurationKeys = ["cleanup.policy"],
                        },
                    ],
                };
                Assert.Equal("compact", (await client.AskAsync(configs, 4)).Results[0].Configs[0].Value);
                ClusterEvent created = Assert.Single(await world.EventsAsync(EventCatalog.TopicCreated), static each =>
                    each.Subject == Changelog
                );
                Assert.Equal("test", created.Text(EventField.Client));
            },
            ("group.streams.initial.rebalance.delay.ms", "0")
        );

    [Fact]
    public void Internal_topics_are_created_with_the_permissions_of_the_client() =>
        GuardedNode.Run(async node =>
        {
            await node.World.CreateTopicAsync("in");
            (ResourceType, string, AclOperation)[] permissions =
            [
                (ResourceType.Group, "g", AclOperation.Read),
                (ResourceType.Topic, "in", AclOperation.Describe),
                (ResourceType.Topic, Changelog, AclOperation.Describe),
            ];
            await node.PermitAsync(permissions);
            await GroupApiClient.ConnectAsync(node.World);
            StreamsGroupHeartbeatResponse.StatusEntry status = (await BeatAsync()).Status!.First(static entry => entry.StatusCode == 3);
            Assert.Equal($"Internal topics are missing: {Changelog}; Unauthorized to CREATE on topics {Changelog}.", status.StatusDetail);
            Assert.Null(node.World.Node.Context.Metadata.Image.Topics.Find(Changelog));

            await node.PermitAsync([.. permissions, (ResourceType.Topic, Changelog, AclOperation.Create)]);
            while ((await BeatAsync()).Status!.Any(static entry => entry.StatusCode == 3))
                await node.World.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
            Assert.NotNull(node.World.Node.Context.Metadata.Image.Topics.Find(Changelog));

            async Task<StreamsGroupHeartbeatResponse> BeatAsync()
            {
                var response = (StreamsGroupHeartbeatResponse)await node.AskAsync(Joining(), 1);
                Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
                return response;
            }
        });

    [Fact]
    public void Groups_may_have_settings_of_their_own() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            var change = new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 32,
                        ResourceName = "g",
                        Configs =
                        [
                            new() { Name = "streams.heartbeat.interval.ms", Value = "7000" },
                            new() { Name = "streams.initial.rebalance.delay.ms", Value = "0" },
                        ],
                    },
                ],
            };
            Assert.Equal(0, (await client.AskAsync(change, 1)).Responses[0].ErrorCode);
            StreamsGroupHeartbeatResponse joined = await JoinAsync(world, client, 1, "g");
            Assert.Equal(7_000, joined.HeartbeatIntervalMs);
            Assert.Equal(500, (await JoinAsync(world, client, 1, "other")).HeartbeatIntervalMs);
        });

    [Fact]
    public void A_member_continues_after_a_restart_of_the_node() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            int epoch = (await JoinAsync(world, client, 1, "g")).MemberEpoch;
            await world.Node.StopAsync();
            await world.StartNodeAsync();
            client = await StartAsync(world);
            var next = new StreamsGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "m",
                MemberEpoch = epoch,
            };
            StreamsGroupHeartbeatResponse response = await client.AskAsync(next, 1);
            Assert.Equal((ErrorCode.None, epoch), ((ErrorCode)response.ErrorCode, response.MemberEpoch));
        });

    [Fact]
    public void Descriptions_of_topologies_are_not_stored() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            var update = new StreamsGroupTopologyDescriptionUpdateRequest { GroupId = "g", MemberId = "m" };
            Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)(await client.AskAsync(update, 0)).ErrorCode);
        });

    private static async Task<RawClient> StartAsync(NodeWorld world)
    {
        await GroupApiClient.ConnectAsync(world);
        RawClient client = await world.ConnectAsync();
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 10_000,
            Topics =
            [
                new()
                {
                    Name = "in",
                    NumPartitions = 3,
                    ReplicationFactor = 1,
                },
            ],
        };
        await client.AskAsync(create, 7);
        return client;
    }

    /// <summary>Sends heartbeats until the member has tasks: its topics are created, and others may join first.</summary>
    private static async Task<StreamsGroupHeartbeatResponse> JoinAsync(NodeWorld world, RawClient client, short version, string group)
    {
        while (true)
        {
            StreamsGroupHeartbeatResponse response = await client.AskAsync(Joining(group), version);
            Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
            if (response.ActiveTasks is { Count: > 0 })
                return response;
            await world.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    private static StreamsGroupHeartbeatRequest Joining(string group = "g") =>
        new()
        {
            GroupId = group,
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            ProcessId = "p",
            Topology = new()
            {
                Subtopologies =
                [
                    new()
                    {
                        SubtopologyId = "0",
                        SourceTopics = ["in"],
                        StateChangelogTopics =
                        [
                            new() { Name = Changelog, TopicConfigs = [new() { Key = "cleanup.policy", Value = "compact" }] },
                        ],
                    },
                ],
            },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };

    private static async Task<StreamsGroupDescribeResponse.DescribedGroup> DescribeAsync(
        RawClient client,
        short version,
        string group = "g"
    )
    {
        var request = new StreamsGroupDescribeRequest { GroupIds = [group], IncludeAuthorizedOperations = true };
        return Assert.Single((await client.AskAsync(request, version)).Groups);
    }
}
