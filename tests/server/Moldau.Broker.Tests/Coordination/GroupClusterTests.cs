using Moldau.Broker.Tests.Coordination.Failover;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination;

/// <summary>Tests the groups of three whole nodes.</summary>
public sealed class GroupClusterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void All_nodes_name_the_same_coordinator_from_the_first_request_on(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                string[] groups = ["a", "b", "c", "d", "e", "f"];
                Task<int[]>[] asked = [.. Enumerable.Range(1, 3).Select(id => FindAsync(cluster, id, groups))];
                int[] found = await asked[0];
                foreach (Task<int[]> other in asked)
                    Assert.Equal(found, await other);
                Assert.Equal([1, 2, 3], found.Distinct().Order());
            },
            ("offsets.topic.replication.factor", "1")
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void No_committed_offset_goes_back_when_coordinators_are_killed(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            await CreateTopicAsync(cluster);
            var writer = new CoordinatorClient(cluster, "g");
            var reader = new CoordinatorClient(cluster, "g");
            int killed = 0;
            for (int offset = 0; offset < 60; offset++)
            {
                Assert.Equal(ErrorCode.None, await CommitAsync(writer, offset));
                if (offset % 20 == 10)
                {
                    if (killed > 0)
                        await cluster.StartAsync(killed);
                    killed = writer.Node;
                    cluster.Kill(killed);
                }

                Assert.Equal(offset, await FetchAsync(reader));
            }
        });

    /// <summary>A transaction would copy records again that one with the next coordinator has copied.</summary>
    [Fact]
    public void A_coordinator_that_is_cut_off_gives_no_offsets_for_transactions() => ClusterWorld.Run(seed: 1, async cluster =>
        {
            await CreateTopicAsync(cluster);
            var writer = new CoordinatorClient(cluster, "g");
            Assert.Equal(ErrorCode.None, await CommitAsync(writer, 1));
            RawClient former = await cluster.ConnectAsync(writer.Node);
            Assert.Equal((ErrorCode.None, 1), await FetchStableAsync(former));

            foreach (SimulatedHost other in cluster.Machines)
            {
                cluster.World.Network.Block(cluster.Machines[writer.Node - 1], other);
                cluster.World.Network.Block(other, cluster.Machines[writer.Node - 1]);
            }

            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
            Assert.Equal((ErrorCode.NotCoordinator, -1), await FetchStableAsync(former));
        });

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void A_partition_has_one_owner_in_each_generation_when_coordinators_are_killed(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                var owners = new GroupOwners();
                CoordinatorClient[] clients = [.. Enumerable.Range(0, 3).Select(_ => new CoordinatorClient(cluster, "g"))];
                Task[] members =
                [
                    .. clients.Select(client =>
                        new GroupMember(() => client, owners, cluster.World.Driver.Scheduler, cluster.World.Random.Fork())
                        {
                            SessionMs = 6_000,
                        }.RunAsync(15)
                    ),
                ];
                for (int i = 0; i < 3; i++)
                {
                    await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
                    int killed = clients[0].Node;
                    cluster.Kill(killed);
                    await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(15));
                    await cluster.StartAsync(killed);
                }

                foreach (Task member in members)
                    await member;
                Assert.True(owners.Generations > 3, $"{owners.Generations} generations");
            },
            ("group.initial.rebalance.delay.ms", "10")
        );

    private static async Task CreateTopicAsync(ClusterWorld cluster)
    {
        var request = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = 1,
                    ReplicationFactor = 3,
                },
            ],
        };
        CreateTopicsResponse response = await (await cluster.ConnectAsync(1)).AskAsync(request, 7);
        Assert.True(response.Topics[0].ErrorCode == 0, response.Topics[0].ErrorMessage);
        await cluster.UntilAsync(() =>
            Array.TrueForAll([1, 2, 3], id => cluster.Node(id).Context.Metadata.Image.Topics.Find("t") is not null)
        );
    }

    private static async Task<ErrorCode> CommitAsync(CoordinatorClient client, long offset)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = offset }] }],
        };
        return (ErrorCode)
            (await client.AskAsync(request, 8, static answer => answer.Topics[0].Partitions[0].ErrorCode))
                .Topics[0]
                .Partitions[0]
                .ErrorCode;
    }

    private static async Task<long> FetchAsync(CoordinatorClient client)
    {
        var request = new OffsetFetchRequest { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] };
        return (await client.AskAsync(request, 6, static answer => answer.ErrorCode)).Topics[0].Partitions[0].CommittedOffset;
    }

    private static async Task<(ErrorCode Error, long Offset)> FetchStableAsync(RawClient client)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = "g",
            RequireStable = true,
            Topics = [new() { Name = "t", PartitionIndexes = [0] }],
        };
        OffsetFetchResponse answer = await client.AskAsync(request, 7);
        return ((ErrorCode)answer.ErrorCode, answer.Topics.Count == 0 ? -1 : answer.Topics[0].Partitions[0].CommittedOffset);
    }

    private static async Task<int[]> FindAsync(ClusterWorld cluster, int node, string[] groups)
    {
        RawClient client = await cluster.ConnectAsync(node);
        FindCoordinatorResponse response = await client.AskAsync(new FindCoordinatorRequest { CoordinatorKeys = [.. groups] }, 6);
        Assert.All(response.Coordinators, static each =>
            Assert.Equal((ErrorCode.None, $"node{each.NodeId}", 9092), ((ErrorCode)each.ErrorCode, each.Host, each.Port))
        );
        return [.. response.Coordinators.Select(static each => each.NodeId)];
    }
}
