using Moldau.Broker.Tests.Coordination;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests a broker that is replaced long before its session ends, and gets a request before it can know.</summary>
public sealed class ReplacedLeaderTests
{
    private static readonly (string, string)[] Settings = [("broker.session.timeout.ms", "600000"), ("offsets.topic.num.partitions", "1")];

    public static TheoryData<ulong, bool> Cases =>
        new()
        {
            { 1, false },
            { 2, false },
            { 3, false },
            { 4, true },
            { 5, true },
            { 6, true },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_replaced_leader_does_not_tell_a_consumer_that_its_offset_is_out_of_range(ulong seed, bool isController) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                int leader = isController ? cluster.Controller : 1 + cluster.Controller % 3;
                await cluster.CreateTopicAsync(
                    "t",
                    [
                        [leader, 1 + leader % 3, 1 + (leader + 1) % 3],
                    ]
                );
                RawClient client = await cluster.ConnectAsync(leader);
                Assert.Equal(ErrorCode.OffsetOutOfRange, await FetchAsync());

                await ReplaceAsync(cluster, leader);
                Assert.Equal(ErrorCode.NotLeaderOrFollower, await FetchAsync());

                async Task<ErrorCode> FetchAsync() =>
                    (ErrorCode)(await client.AskAsync(Batches.Fetch("t", 0, 5), 11)).Responses[0].Partitions[0].ErrorCode;
            },
            Settings
        );

    [Fact]
    public void A_replaced_leader_does_not_tell_a_consumer_that_the_epoch_of_its_successor_is_unknown() =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                int leader = 1 + cluster.Controller % 3;
                await cluster.CreateTopicAsync(
                    "t",
                    [
                        [leader, 1 + leader % 3, 1 + (leader + 1) % 3],
                    ]
                );
                RawClient client = await cluster.ConnectAsync(leader);
                var request = new OffsetForLeaderEpochRequest { ReplicaId = -1 };
                OffsetForLeaderEpochRequest.OffsetForLeaderTopic topic = request.Topics.Add();
                topic.Topic = "t";
                topic.Partitions.Add().LeaderEpoch = 1;

                await ReplaceAsync(cluster, leader);

                Assert.Equal(
                    ErrorCode.NotLeaderOrFollower,
                    (ErrorCode)(await client.AskAsync(request, 4)).Topics[0].Partitions[0].ErrorCode
                );
            },
            Settings
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_replaced_coordinator_returns_no_stable_offsets(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                var request = new OffsetFetchRequest { GroupId = "g", RequireStable = true };
                var finder = new CoordinatorClient(cluster, "g");
                await finder.AskAsync(request, 7, static answer => answer.ErrorCode);
                RawClient client = await cluster.ConnectAsync(finder.Node);
                Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(request, 7)).ErrorCode);

                await ReplaceAsync(cluster, finder.Node);
                Assert.Equal(ErrorCode.NotCoordinator, (ErrorCode)(await client.AskAsync(request, 7)).ErrorCode);
            },
            Settings
        );

    // The node is paused meanwhile, so that a controller also takes itself for the active one afterwards.
    private static async Task ReplaceAsync(ClusterWorld cluster, int id)
    {
        SimulatedHost machine = cluster.Machines[id - 1];
        BrokerNode other = cluster.Node(1 + id % 3);
        var fence = new BrokerHeartbeatRequest
        {
            BrokerId = id,
            BrokerEpoch = cluster.Node(id).Context.BrokerEpoch,
            WantFence = true,
        };
        machine.Pause();
        foreach (SimulatedHost each in cluster.Machines.Where(each => each != machine))
        {
            cluster.World.Network.Block(machine, each);
            cluster.World.Network.Block(each, machine);
        }

        await cluster.UntilAsync(() => other.Context.Metadata.ControllerId is > 0 and var controller && controller != id);
        RawClient client = new(
            await cluster.World.Driver.Transport.ConnectAsync($"node{other.Context.Metadata.ControllerId}", 9093, default),
            cluster.World.Driver.Scheduler
        );
        while (await client.AskAsync(fence, 1) is not { ErrorCode: 0, IsFenced: true })
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(50));
        machine.Resume();
    }
}
