using Moldau.Broker.Tests.Coordination;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests three brokers that lose their only controller, node 4, and some of each other.</summary>
public sealed class ControllerOutageTests
{
    private const int Controller = 4;

    [Theory]
    [InlineData(1, ErrorCode.None)]
    [InlineData(2, ErrorCode.NotCoordinator)]
    public void A_sole_member_of_the_isr_returns_stable_offsets_where_it_may_write(int minIsr, ErrorCode expected) =>
        Run(
            async cluster =>
            {
                int coordinator = await FindCoordinatorAsync(cluster);
                await cluster.StopAsync(FollowerOf(cluster, coordinator));
                // A follower may stop before its leader has read the smaller ISR.
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                await LoseControllerAsync(cluster);
                Assert.Equal(expected, await FetchOffsetsAsync(cluster, coordinator));
            },
            ("offsets.topic.replication.factor", "2"),
            ("min.insync.replicas", $"{minIsr}")
        );

    [Fact]
    public void A_dead_follower_that_nobody_can_remove_stops_stable_offsets() =>
        Run(
            async cluster =>
            {
                int coordinator = await FindCoordinatorAsync(cluster);
                await LoseControllerAsync(cluster);
                Assert.Equal(ErrorCode.None, await FetchOffsetsAsync(cluster, coordinator));

                cluster.Kill(FollowerOf(cluster, coordinator));
                Assert.Equal(ErrorCode.NotCoordinator, await FetchOffsetsAsync(cluster, coordinator));
            },
            ("offsets.topic.replication.factor", "3")
        );

    [Fact]
    public void A_leader_gives_way_only_while_a_member_of_its_isr_is_silent() =>
        Run(async cluster =>
        {
            await CreateTopicAsync(cluster);
            cluster.Kill(Controller);
            cluster.Machines[2].Pause();
            await OutlastSessionAsync(cluster);
            RawClient client = await cluster.ConnectAsync(1);
            Assert.Equal([-1, 1, 3], await LeadersAsync(client));
            // Only a new connection stays open.
            await OutlastSessionAsync(cluster);
            Assert.Equal([-1, 1, 3], await LeadersAsync(client));
            Assert.Null(await client.ReadFrameAsync());

            cluster.Machines[2].Resume();
            await OutlastSessionAsync(cluster);
            Assert.Equal([1, 1, 3], await LeadersAsync(await cluster.ConnectAsync(1)));
        });

    [Fact]
    public void A_leader_goes_on_beside_a_member_of_its_isr_that_has_crashed() =>
        Run(async cluster =>
        {
            await CreateTopicAsync(cluster);
            cluster.Kill(Controller);
            cluster.Kill(3);
            await OutlastSessionAsync(cluster);
            Assert.Equal([1, 1, 3], await LeadersAsync(await cluster.ConnectAsync(1)));
        });

    // The stopped broker is an eligible leader replica of two partitions.
    [Fact]
    public void A_broker_that_was_stopped_and_switched_off_before_raises_no_doubt() =>
        Run(async cluster =>
        {
            await CreateTopicAsync(cluster);
            await cluster.StopAsync(3);
            cluster.Machines[2].PowerCut();
            // The other brokers fetch its fencing.
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await LoseControllerAsync(cluster);

            RawClient client = await cluster.ConnectAsync(1);
            await OutlastSessionAsync(cluster);
            Assert.Equal([1, 1, 2], await LeadersAsync(client));
            Assert.Equal([1, 1, 2], await LeadersAsync(client));
        });

    [Fact]
    public void A_broker_reaches_another_one_that_has_lost_power_since_it_last_asked() =>
        Run(async cluster =>
        {
            Assert.Empty(await FindUnreachedAsync(cluster));
            cluster.Machines[2].PowerCut();
            Assert.Equal([3], await FindUnreachedAsync(cluster));
            await cluster.StartAsync(3);
            Assert.Empty(await FindUnreachedAsync(cluster));

            cluster.Machines[2].PowerCut();
            await cluster.StartAsync(3);
            await OutlastSessionAsync(cluster);
            Assert.Empty(await FindUnreachedAsync(cluster));
        });

    private static void Run(Func<ClusterWorld, Task> scenario, params (string Key, string Value)[] settings) =>
        ClusterWorld.Run(
            1,
            brokers: 3,
            controllers: 1,
            async cluster =>
            {
                cluster.Calm();
                await cluster.FormatAsync(Controller, release: null);
                for (int id = 1; id < Controller; id++)
                    await cluster.FormatAsync(id, release: null);
                await cluster.StartAllAsync(1, 2, 3, Controller);
                await scenario(cluster);
            },
            [("offsets.topic.num.partitions", "1"), .. settings]
        );

    private static Task<Uuid> CreateTopicAsync(ClusterWorld cluster) =>
        cluster.CreateTopicAsync(
            "t",
            [
                [1, 3],
                [1, 2],
                [3, 2],
            ],
            ("min.insync.replicas", "2")
        );

    private static Task LoseControllerAsync(ClusterWorld cluster)
    {
        cluster.Kill(Controller);
        return OutlastSessionAsync(cluster);
    }

    private static Task OutlastSessionAsync(ClusterWorld cluster) => cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(12));

    private static async Task<int> FindCoordinatorAsync(ClusterWorld cluster)
    {
        var finder = new CoordinatorClient(cluster, "g");
        await finder.AskAsync(new OffsetFetchRequest { GroupId = "g" }, 7, static answer => answer.ErrorCode);
        return finder.Node;
    }

    private static int FollowerOf(ClusterWorld cluster, int coordinator) =>
        cluster
            .Node(coordinator)
            .Context.Metadata.Image.Topics.Find("__consumer_offsets")!
            .Partition(0)!
            .Replicas.First(id => id != coordinator);

    private static async Task<ErrorCode> FetchOffsetsAsync(ClusterWorld cluster, int node) =>
        (ErrorCode)(await cluster.AskAsync(node, new OffsetFetchRequest { GroupId = "g", RequireStable = true }, 7)).ErrorCode;

    private static async Task<IEnumerable<int>> LeadersAsync(RawClient client) =>
        (await client.AskAsync(new MetadataRequest { Topics = null }, 9)).Topics[0].Partitions.Select(static each => each.LeaderId);

    private static async Task<IEnumerable<int>> FindUnreachedAsync(ClusterWorld cluster) =>
        InsightTag
            .ReportOf(await cluster.AskAsync(1, InsightTag.Ask(InsightParts.Peers), 2))!
            .Unreached!.Select(static each => each.Broker);
}
