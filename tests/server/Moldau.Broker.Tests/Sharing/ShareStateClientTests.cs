using Moldau.Broker.Tests.Node;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Sharing;

public sealed class ShareStateClientTests
{
    private const int Groups = 50;

    [Fact]
    public void Requests_for_many_groups_do_not_wait_for_each_other() =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                cluster.World.Weather.LatencyMax = TimeSpan.FromMilliseconds(40);
                cluster.World.Weather.SpikePermille = 0;
                RawClient client = await cluster.ConnectAsync(1);
                var create = new CreateTopicsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new()
                        {
                            Name = "t",
                            NumPartitions = 1,
                            ReplicationFactor = 1,
                        },
                    ],
                };
                Uuid topic = (await client.AskAsync(create, 7)).Topics[0].TopicId;
                ShareStateRequest[] requests =
                [
                    .. Enumerable.Range(0, Groups).Select(i => new InitializeShareState(new SharePartitionKey($"g{i}", topic, 0), 0, i)),
                ];
                for (int id = 1; id <= 3; id++)
                {
                    // The first requests create the topic, and connect to its leader.
                    await AskAsync(cluster, id, requests);
                    long before = cluster.World.NowTicks;
                    await AskAsync(cluster, id, requests);
                    Assert.InRange(TimeSpan.FromTicks(cluster.World.NowTicks - before).TotalMilliseconds, 0, Groups * 10);
                }
            },
            ("share.coordinator.state.topic.num.partitions", "1"),
            ("share.coordinator.state.topic.replication.factor", "1"),
            ("share.coordinator.state.topic.min.isr", "1")
        );

    private static async Task AskAsync(ClusterWorld cluster, int node, IReadOnlyList<ShareStateRequest> requests)
    {
        IScheduler scheduler = cluster.Machines[node - 1].Process!.Scheduler;
        await scheduler.Start("ask", async () =>
            Assert.All(await cluster.Node(node).Services.Coordinators.ShareStates.AskAsync(requests), static answer =>
                Assert.Equal(ErrorCode.None, answer.Error)
            )
        );
    }
}
