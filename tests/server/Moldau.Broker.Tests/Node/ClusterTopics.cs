using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>Creates topics with given replicas in a cluster whose nodes 1 to 3 are brokers, and waits for their partitions.</summary>
internal static class ClusterTopics
{
    /// <summary>Creates a topic with the replicas of each partition, and waits until all brokers know it.</summary>
    public static async Task<Uuid> CreateTopicAsync(
        this ClusterWorld cluster,
        string name,
        int[][] replicas,
        params (string Key, string Value)[] configs
    )
    {
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, -1, -1);
        for (int i = 0; i < replicas.Length; i++)
        {
            CreateTopicsRequest.CreatableReplicaAssignment assignment = topic.Assignments.Add();
            assignment.PartitionIndex = i;
            foreach (int broker in replicas[i])
                assignment.BrokerIds.Add(broker);
        }

        foreach ((string key, string value) in configs)
        {
            var config = topic.Configs.Add();
            (config.Name, config.Value) = (key, value);
        }

        CreateTopicsResponse response = await cluster.AskAsync(1, request, 7);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Topics[0].ErrorCode);
        await cluster.UntilAsync(() =>
            Enumerable.Range(1, 3).All(id => cluster.Node(id).Services.Metadata.Image.Topics.Find(name) is not null)
        );
        return response.Topics[0].TopicId;
    }

    /// <summary>Sends a request to a node over a connection of its own.</summary>
    public static async Task<TResponse> AskAsync<TResponse>(this ClusterWorld cluster, int node, IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        RawClient client = await cluster.ConnectAsync(node);
        TResponse response = await client.AskAsync(request, version);
        await client.CloseAsync();
        return response;
    }

    /// <summary>Returns the replica of a partition on a node; null if it has none.</summary>
    public static HostedPartition? Replica(this ClusterWorld cluster, int node, string topic, int partition = 0) =>
        cluster.Node(node).Services.Partitions.Of(new TopicPartition(topic, partition));

    /// <summary>Waits for a condition, for up to two minutes of the world's time.</summary>
    public static async Task UntilAsync(this ClusterWorld cluster, Func<bool> condition)
    {
        for (int i = 0; !condition(); i++)
        {
            Assert.True(i < 12_000, "the condition does not hold in time");
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
        }
    }

    /// <summary>Makes network and disks fast, for tests that measure the world's time.</summary>
    public static void Calm(this ClusterWorld cluster)
    {
        cluster.World.Weather.LatencyMax = cluster.World.Weather.FlushMax = TimeSpan.FromMilliseconds(2);
        cluster.World.Weather.SpikePermille = 0;
        cluster.World.Weather.PacketBytesMax = Math.Max(cluster.World.Weather.PacketBytesMax, 1460);
    }
}
