using Moldau.Broker.Tests.Budget;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the heartbeat intervals of members whose requests follow a response by a round trip.</summary>
public sealed class SlowLinkTests
{
    [Theory]
    [InlineData(0.0, 500)]
    [InlineData(0.1, 500)]
    [InlineData(1.2, 3600)]
    [InlineData(3.0, 5000)]
    public void The_first_interval_of_a_consumer_has_room_for_three_round_trips(double seconds, int expectedMs) =>
        Run(seconds, async (_, client) => Assert.Equal(expectedMs, (await client.AskAsync(Joining("a"), 1)).HeartbeatIntervalMs));

    [Fact]
    public void A_slow_link_lengthens_the_interval_of_its_own_member_only() => Run(1.2, static async (world, slow) =>
        {
            await slow.AskAsync(Joining("a"), 1);
            Assert.Equal(100, (await (await SmallNode.ClientAsync(world, "fast")).AskAsync(Joining("b"), 1)).HeartbeatIntervalMs);
            Assert.Equal(3600, (await slow.AskAsync(Joining("c"), 1)).HeartbeatIntervalMs);
        });

    [Fact]
    public void A_member_that_was_slow_to_start_gets_short_intervals_when_it_answers_a_new_epoch_at_once() =>
        Run(1.2, static async (_, client) =>
        {
            ConsumerGroupHeartbeatRequest request = Joining("a");
            await client.AskAsync(request, 1);
            await client.AskAsync(Joining("a", "other"), 1);
            // These requests could have been sent before the responses.
            ConsumerGroupHeartbeatResponse joined = await client.AskAsync(request, 1);
            Assert.Equal(3600, joined.HeartbeatIntervalMs);
            request.MemberEpoch = joined.MemberEpoch;
            Assert.Equal(500, (await client.AskAsync(request, 1)).HeartbeatIntervalMs);
        });

    [Fact]
    public void Share_groups_allow_for_the_link() => Run(1.2, static async (_, client) =>
        {
            var request = new ShareGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "a",
                SubscribedTopicNames = ["in"],
            };
            Assert.Equal(3600, (await client.AskAsync(request, 1)).HeartbeatIntervalMs);
        });

    [Fact]
    public void Streams_groups_allow_for_the_link() => Run(1.2, static async (_, client) =>
        {
            var request = new StreamsGroupHeartbeatRequest
            {
                GroupId = "g",
                MemberId = "a",
                RebalanceTimeoutMs = 60_000,
                ProcessId = "p",
                Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["in"] }] },
                ActiveTasks = [],
                StandbyTasks = [],
                WarmupTasks = [],
            };
            Assert.Equal(3600, (await client.AskAsync(request, 1)).HeartbeatIntervalMs);
        });

    private static void Run(double roundTripSeconds, Func<NodeWorld, RawClient, Task> scenario) =>
        SmallNode.Run(
            async (world, _) =>
            {
                await GroupApiClient.ConnectAsync(world);
                await world.CreateTopicAsync("in", 3);
                RawClient client = await SmallNode.ClientAsync(world, "slow");
                await world.PassAsync(roundTripSeconds);
                await scenario(world, client);
            }
        );

    private static ConsumerGroupHeartbeatRequest Joining(string memberId, string group = "g") =>
        new()
        {
            GroupId = group,
            MemberId = memberId,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = ["in"],
            TopicPartitions = [],
        };
}
