using Moldau.Broker.Tests.Node;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Consumers read from the replica in their rack (KIP-392). Each node has a rack of its own.</summary>
public sealed class ClosestFollowerTests
{
    private static readonly (string Key, string Value)[] Racks =
    [
        ("broker.rack", "rack{id}"),
        ("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_consumer_reads_from_the_follower_in_its_rack_and_from_the_leader_when_that_dies(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                PartitionRegistration partition = await CreateTopicAsync(cluster);
                int follower = partition.Replicas.First(replica => replica != partition.Leader);
                await ProduceAsync(cluster, partition.Leader, "a", "b");

                FetchResponse.PartitionData found = await FetchAsync(cluster, partition.Leader, follower);
                Assert.Equal((ErrorCode.None, follower, 0), ((ErrorCode)found.ErrorCode, found.PreferredReadReplica, found.Records.Length));
                found = await FetchAsync(cluster, follower, follower);
                Assert.Equal((ErrorCode.None, -1), ((ErrorCode)found.ErrorCode, found.PreferredReadReplica));
                Assert.Equal(["a", "b"], Batches.Values(found.Records));

                await using var client = new KafkaClient(
                    new ClientOptions { BootstrapServers = [$"node{partition.Leader}:9092"] },
                    cluster.World.Driver.Transport,
                    cluster.World.Driver.Scheduler
                );
                await using var consumer = new Consumer(
                    client,
                    new ConsumerOptions { OffsetReset = OffsetReset.Earliest, Rack = $"rack{follower}" }
                );
                consumer.Assign([new TopicPartition("t", 0)]);
                Assert.Equal(["a", "b"], await ReadAsync(consumer, 2));
                await ProduceAsync(cluster, partition.Leader, "c");
                Assert.Equal(["c"], await ReadAsync(consumer, 1));
                cluster.Kill(follower);
                await ProduceAsync(cluster, partition.Leader, "d");
                Assert.Equal(["d"], await ReadAsync(consumer, 1));
            },
            Racks
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_consumer_stays_with_the_leader_while_the_follower_in_its_rack_is_stopped(ulong seed) =>
        ClusterWorld.Run(
            seed,
            async cluster =>
            {
                PartitionRegistration partition = await CreateTopicAsync(cluster);
                int follower = partition.Replicas.First(replica => replica != partition.Leader);
                await ProduceAsync(cluster, partition.Leader, "a");
                Assert.Equal(follower, (await FetchAsync(cluster, partition.Leader, follower)).PreferredReadReplica);
                await cluster.StopAsync(follower);
                await cluster
                    .Node(partition.Leader)
                    .Context.Metadata.WaitUntilAsync(image => image.Cluster.Broker(follower) is { Fenced: true });
                Assert.Equal(-1, (await FetchAsync(cluster, partition.Leader, follower)).PreferredReadReplica);
            },
            Racks
        );

    private static async Task<PartitionRegistration> CreateTopicAsync(ClusterWorld cluster)
    {
        var create = new CreateTopicsRequest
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
        Assert.Equal(0, (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0].ErrorCode);
        for (int id = 1; id <= 3; id++)
            await cluster.Node(id).Context.Metadata.WaitUntilAsync(static image => image.Topics.Find("t") is not null);
        return cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!;
    }

    private static async Task ProduceAsync(ClusterWorld cluster, int leader, params string[] values)
    {
        ProduceRequest request = Batches.Produce(
            "t",
            0,
            Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), values)
        );
        request.TimeoutMs = 60_000;
        Assert.Equal(0, (await (await cluster.ConnectAsync(leader)).AskAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
    }

    // A follower learns the high watermark with its next fetch.
    private static async Task<FetchResponse.PartitionData> FetchAsync(ClusterWorld cluster, int node, int rack)
    {
        FetchRequest request = Batches.Fetch("t", 0, 0, maxWaitMs: 5_000);
        request.RackId = $"rack{rack}";
        return (await (await cluster.ConnectAsync(node)).AskAsync(request, 12)).Responses[0].Partitions[0];
    }

    private static async Task<List<string>> ReadAsync(Consumer consumer, int count)
    {
        List<string> values = [];
        for (int i = 0; i < 120 && values.Count < count; i++)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(TimeSpan.FromMilliseconds(500)))
                values.Add(System.Text.Encoding.UTF8.GetString(record.Value.Span));
        }

        return values;
    }
}
