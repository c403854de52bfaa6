using Moldau.Broker.Tests.Handlers.Admin;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the APIs of consumer groups (KIP-848) over the network, at every version.</summary>
public sealed class ConsumerGroupApiTests
{
    [Fact]
    public void Invalid_heartbeats_are_refused_with_a_message() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            foreach (short version in (short[])[0, 1])
            {
                await ExpectAsync("GroupId can't be empty.", request => request.GroupId = "");
                await ExpectAsync("InstanceId can't be empty.", request => request.InstanceId = "");
                await ExpectAsync("RackId can't be empty.", request => request.RackId = "");
                await ExpectAsync("RebalanceTimeoutMs must be provided in first request.", request => request.RebalanceTimeoutMs = -1);
                await ExpectAsync("TopicPartitions must be empty when (re-)joining.", request => request.TopicPartitions = null);
                await ExpectAsync("MemberEpoch is invalid.", request => request.MemberEpoch = -3);
                await ExpectAsync("InstanceId can't be null.", request => request.MemberEpoch = -2);
                await ExpectAsync("MemberId can't be empty.", request => (request.MemberId, request.MemberEpoch) = ("", 1));
                await ExpectAsync("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.", request =>
                    request.SubscribedTopicNames = null
                );
                ConsumerGroupHeartbeatResponse unknown = await BeatAsync(request => request.ServerAssignor = "best");
                Assert.Equal(ErrorCode.UnsupportedAssignor, (ErrorCode)unknown.ErrorCode);
                Assert.Equal("ServerAssignor best is not supported. Supported assignors: uniform, range.", unknown.ErrorMessage);

                async Task ExpectAsync(string message, Action<ConsumerGroupHeartbeatRequest> change)
                {
                    ConsumerGroupHeartbeatResponse refused = await BeatAsync(change);
                    Assert.Equal((ErrorCode.InvalidRequest, message), ((ErrorCode)refused.ErrorCode, refused.ErrorMessage));
                }

                Task<ConsumerGroupHeartbeatResponse> BeatAsync(Action<ConsumerGroupHeartbeatRequest> change)
                {
                    ConsumerGroupHeartbeatRequest request = Joining("m");
                    change(request);
                    return client.AskAsync(request, version);
                }
            }
        });

    [Fact]
    public void Offsets_of_an_empty_group_expire_although_the_node_restarts_more_often()
    {
        (string, string)[] settings = [("offsets.retention.minutes", "1"), ("offsets.retention.check.interval.ms", "5000")];
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                ConsumerGroupHeartbeatRequest heartbeat = Joining("m");
                int epoch = (await client.AskAsync(heartbeat, 1)).MemberEpoch;
                Assert.Equal(ErrorCode.None, await (await GroupApiClient.ConnectAsync(world)).CommitErrorAsync(9, 7, "m", epoch, "in"));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(30));
                heartbeat.MemberEpoch = -1;
                Assert.Equal(0, (await client.AskAsync(heartbeat, 1)).ErrorCode);
                foreach (long offset in (long[])[7, -1])
                {
                    await world.StopNodeAsync();
                    await world.StartNodeAsync(settings);
                    await world.Scheduler.Delay(TimeSpan.FromSeconds(40));
                    Assert.Equal((offset, ErrorCode.None), await (await GroupApiClient.ConnectAsync(world)).FetchAsync(9, "in"));
                }
            },
            settings
        );
    }

    [Fact]
    public void Assignors_may_be_configured_by_the_names_of_their_classes() =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                ConsumerGroupHeartbeatRequest request = Joining("m");
                request.ServerAssignor = "best";
                Assert.Equal(
                    "ServerAssignor best is not supported. Supported assignors: range, uniform.",
                    (await client.AskAsync(request, 1)).ErrorMessage
                );
            },
            ("group.consumer.assignors", "org.apache.kafka.coordinator.group.assignor.RangeAssignor,uniform")
        );

    [Theory]
    [InlineData("group.coordinator.rebalance.protocols", "classic")]
    public void A_node_without_the_protocol_refuses_its_requests(string key, string value) =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)(await client.AskAsync(Joining("m"), 1)).ErrorCode);
                Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)(await DescribeAsync(client, 1)).ErrorCode);
            },
            (key, value)
        );

    [Fact]
    public void The_stored_registration_of_a_broker_with_a_low_level_keeps_no_member_waiting() =>
        AdminScenario.PlayApart(
            async (controller, broker) =>
            {
                RawClient client = await StartAsync(broker.World);
                BrokerRegistrationRequest older = Registrations.Of(broker.World.Node.ClusterId, 2);
                older.Features.Add(new() { Name = FeatureCatalog.MoldauVersion, MaxSupportedVersion = 1 });
                Assert.Equal(ErrorCode.None, (ErrorCode)(await controller.Node.AskAsync(older, 4)).ErrorCode);
                await broker.World.Scheduler.Delay(TimeSpan.FromSeconds(1));

                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(Joining("m"), 1)).ErrorCode);
            }
        );

    [Fact]
    public void Members_share_the_partitions_of_a_topic() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            foreach (short version in (short[])[0, 1])
            {
                string group = $"g{version}";
                ConsumerGroupHeartbeatRequest first = Joining(version == 0 ? "" : "a", group);
                ConsumerGroupHeartbeatResponse joined = await client.AskAsync(first, version);
                Assert.Equal(ErrorCode.None, (ErrorCode)joined.ErrorCode);
                Assert.Equal(version == 0 ? 22 : 1, joined.MemberId!.Length);
                Assert.Equal((2, 500), (joined.MemberEpoch, joined.HeartbeatIntervalMs));
                Assert.NotEmpty(Assert.Single(joined.Assignment!.TopicPartitions).Partitions);

                ConsumerGroupDescribeResponse.DescribedGroup described = await DescribeAsync(client, version, group);
                Assert.Equal((ErrorCode.None, "Stable"), ((ErrorCode)described.ErrorCode, described.GroupState));
                Assert.Equal((sbyte)(version == 0 ? -1 : 1), Assert.Single(described.Members).MemberType);
                Assert.NotEqual(int.MinValue, described.AuthorizedOperations);

                var leaving = new ConsumerGroupHeartbeatRequest
                {
                    GroupId = group,
                    MemberId = joined.MemberId,
                    MemberEpoch = -1,
                };
                Assert.Equal(-1, (await client.AskAsync(leaving, version)).MemberEpoch);
                Assert.Equal("Empty", (await DescribeAsync(client, version, group)).GroupState);
            }
        });

    [Fact]
    public void Groups_may_have_intervals_of_their_own() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            Assert.Equal(500, (await client.AskAsync(Joining("a"), 1)).HeartbeatIntervalMs);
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
                            new() { Name = "consumer.heartbeat.interval.ms", Value = "7000" },
                            new() { Name = "consumer.assignment.interval.ms", Value = "15000" },
                        ],
                    },
                ],
            };
            Assert.Equal(0, (await client.AskAsync(change, 1)).Responses[0].ErrorCode);
            Assert.Equal(7_000, (await client.AskAsync(Joining("a"), 1)).HeartbeatIntervalMs);
            Assert.Equal(500, (await client.AskAsync(Joining("a", "other"), 1)).HeartbeatIntervalMs);

            Assert.Equal(7_000, (await client.AskAsync(Joining("b"), 1)).HeartbeatIntervalMs);
            Assert.Equal("Assigning", (await DescribeAsync(client, 1)).GroupState);
        });

    [Theory]
    [InlineData("group.consumer.session.timeout.ms", "45000", 500, 100, "Reconciling")]
    [InlineData("group.consumer.heartbeat.interval.ms", "5000", 5_000, 100, "Reconciling")]
    [InlineData("moldau.rebalance.heartbeat.interval.ms", "5000", 5_000, 5_000, "Reconciling")]
    [InlineData("group.consumer.assignment.interval.ms", "1000", 500, 1_000, "Assigning")]
    [InlineData("group.consumer.min.assignment.interval.ms", "700", 500, 700, "Assigning")]
    public void Intervals_that_are_set_for_the_node_are_kept(string key, string value, int restingMs, int waitingMs, string state) =>
        NodeWorld.Run(
            async world =>
            {
                RawClient client = await StartAsync(world);
                // The first writes create the journal, which would use up much of the pause.
                ConsumerGroupHeartbeatRequest first = Joining("a");
                first.GroupId = "other";
                await client.AskAsync(first, 1);
                Assert.Equal(restingMs, (await client.AskAsync(Joining("a"), 1)).HeartbeatIntervalMs);
                // A part of the pause has passed with the first request.
                Assert.InRange((await client.AskAsync(Joining("b"), 1)).HeartbeatIntervalMs, waitingMs * 9 / 10, waitingMs);
                Assert.Equal(state, (await DescribeAsync(client, 1)).GroupState);
            },
            (key, value)
        );

    // librdkafka sends no complete heartbeat after a timeout.
    [Fact]
    public void A_member_that_connects_again_learns_what_was_in_the_last_response() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            int epoch = (await client.AskAsync(Joining("a"), 1)).MemberEpoch;
            await client.AskAsync(Joining("b"), 1);
            var beat = new ConsumerGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "a",
                MemberEpoch = epoch,
            };
            int[] kept = [.. Assert.Single((await client.AskAsync(beat, 1)).Assignment!.TopicPartitions).Partitions];

            await ExpectAfterConnectingAsync(epoch);
            Assert.Null((await client.AskAsync(beat, 1)).Assignment);

            beat.TopicPartitions = [];
            Assert.Equal(epoch + 1, (await client.AskAsync(beat, 1)).MemberEpoch);
            beat.TopicPartitions = null;
            await ExpectAfterConnectingAsync(epoch + 1);

            async Task ExpectAfterConnectingAsync(int expectedEpoch)
            {
                client = await world.ConnectAsync();
                await client.AskAsync(new ApiVersionsRequest { ClientSoftwareName = "librdkafka", ClientSoftwareVersion = "2.16.0" }, 3);
                ConsumerGroupHeartbeatResponse response = await client.AskAsync(beat, 1);
                Assert.Equal((ErrorCode.None, expectedEpoch), ((ErrorCode)response.ErrorCode, response.MemberEpoch));
                int[] told = [.. Assert.Single(response.Assignment!.TopicPartitions).Partitions];
                Assert.Equal(kept, told);
            }
        });

    [Fact]
    public void A_member_continues_after_a_restart_of_the_node() =>
        NodeWorld.Run(async world =>
        {
            RawClient client = await StartAsync(world);
            int epoch = (await client.AskAsync(Joining("a"), 1)).MemberEpoch;
            await world.Node.StopAsync();
            await world.StartNodeAsync();
            client = await StartAsync(world);
            var next = new ConsumerGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "a",
                MemberEpoch = epoch,
            };
            ConsumerGroupHeartbeatResponse response = await client.AskAsync(next, 1);
            Assert.Equal((ErrorCode.None, epoch), ((ErrorCode)response.ErrorCode, response.MemberEpoch));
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

    private static ConsumerGroupHeartbeatRequest Joining(string memberId, string group = "g") =>
        new()
        {
            GroupId = group,
            MemberId = memberId,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["in"],
            TopicPartitions = [],
        };

    private static async Task<ConsumerGroupDescribeResponse.DescribedGroup> DescribeAsync(
        RawClient client,
        short version,
        string group = "g"
    )
    {
        var request = new ConsumerGroupDescribeRequest { GroupIds = [group], IncludeAuthorizedOperations = true };
        return Assert.Single((await client.AskAsync(request, version)).Groups);
    }
}
