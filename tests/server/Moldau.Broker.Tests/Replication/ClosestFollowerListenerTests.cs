using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Consumers of a listener read from the followers in their rack that have the listener (KIP-392).</summary>
public sealed class ClosestFollowerListenerTests
{
    private const int OutsidePort = 9094;

    // The nodes 2 and 3 are in the same rack. Only node 3 has the listener for clients from outside.
    private static readonly (string Key, string Value)[] Settings =
    [
        ("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT"),
    ];

    [Fact]
    public void A_consumer_is_not_sent_to_a_follower_without_its_listener() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            async cluster =>
            {
                await StartAsync(cluster, withOutside: [1]);
                await CreateTopicAsync(cluster);
                Assert.Equal((ErrorCode.None, -1, 2), await FetchAsync(cluster, OutsidePort));
                Assert.Contains((await FetchAsync(cluster, 9092)).Preferred, (int[])[2, 3]);
            },
            Settings
        );

    [Fact]
    public void A_consumer_is_sent_to_the_follower_that_has_its_listener() =>
        ClusterWorld.Run(
            2,
            3,
            0,
            async cluster =>
            {
                await StartAsync(cluster, withOutside: [1, 3]);
                await CreateTopicAsync(cluster);
                Assert.Equal((ErrorCode.None, 3, 0), await FetchAsync(cluster, OutsidePort));
            },
            Settings
        );

    private static async Task StartAsync(ClusterWorld cluster, params int[] withOutside)
    {
        Task[] starts =
        [
            .. Enumerable
                .Range(1, 3)
                .Select(id =>
                {
                    string outside = withOutside.Contains(id) ? $",OUTSIDE://node{id}:{OutsidePort}" : "";
                    return cluster.StartWithAsync(
                        id,
                        ("broker.rack", id == 1 ? "a" : "b"),
                        ("listeners", $"PLAINTEXT://node{id}:9092,CONTROLLER://node{id}:9093{outside}")
                    );
                }),
        ];
        foreach (Task start in starts)
            await start;
    }

    private static async Task CreateTopicAsync(ClusterWorld cluster)
    {
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new() { PartitionIndex = 0, BrokerIds = [1, 2, 3] }],
                },
            ],
        };
        Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
        await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t")?.Partition(0) is { Leader: 1 });
        ProduceRequest produce = Batches.Produce(
            "t",
            0,
            Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), "a", "b")
        );
        Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(produce, 9)).Responses[0].PartitionResponses[0].ErrorCode);
    }

    private static async Task<(ErrorCode Error, int Preferred, int Records)> FetchAsync(ClusterWorld cluster, int port)
    {
        var client = new RawClient(
            await cluster.World.Driver.Transport.ConnectAsync("node1", port, default),
            cluster.World.Driver.Scheduler
        );
        FetchRequest request = Batches.Fetch("t", 0, 0, maxWaitMs: 5_000);
        request.RackId = "b";
        FetchResponse.PartitionData found = (await client.AskAsync(request, 12)).Responses[0].Partitions[0];
        return (
            (ErrorCode)found.ErrorCode,
            found.PreferredReadReplica,
            found.Records.Length == 0 ? 0 : Batches.Values(found.Records).Count
        );
    }
}
