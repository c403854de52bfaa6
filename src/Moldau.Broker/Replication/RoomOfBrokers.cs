using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Asks other brokers whether the volumes of their replicas have room for records (DescribeLogDirs, KIP-827). Used by one caller at a time.
/// </summary>
internal sealed class RoomOfBrokers(Func<BrokerId, LeaderConnection> connect, IScheduler scheduler)
{
    private const short Highest = 5;

    /// <summary>The time that a broker has to answer. It takes half of it to find out that one of its disks hangs.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<int, LeaderConnection> connections = [];

    /// <summary>Returns those of some partitions whose replica on a broker has room. None if the broker does not answer in time.</summary>
    public async Task<IReadOnlySet<TopicPartition>> FindAsync(BrokerId broker, IReadOnlyList<TopicPartition> partitions)
    {
        if (!connections.TryGetValue(broker, out LeaderConnection? connection))
            connections.Add(broker, connection = connect(broker));
        Task<IReadOnlySet<TopicPartition>> answer = AskAsync(connection, partitions);
        // The connection is closed, which ends the request.
        if (!await answer.EndsWithinAsync(AnswerTime, scheduler))
            connection.Disconnect();
        return await answer;
    }

    /// <summary>Closes the connections.</summary>
    public async Task CloseAsync()
    {
        foreach (LeaderConnection connection in connections.Values)
            await connection.CloseAsync();
    }

    private static async Task<IReadOnlySet<TopicPartition>> AskAsync(LeaderConnection connection, IReadOnlyList<TopicPartition> partitions)
    {
        var request = new DescribeLogDirsRequest { Topics = [] };
        foreach (IGrouping<string, TopicPartition> ofTopic in partitions.GroupBy(static partition => partition.Topic))
        {
            DescribeLogDirsRequest.DescribableLogDirTopic topic = request.Topics.Add();
            topic.Topic = ofTopic.Key;
            foreach (TopicPartition partition in ofTopic)
                topic.Partitions.Add(partition.Partition);
        }

        try
        {
            DescribeLogDirsResponse response = await connection.AskAsync(request, Highest);
            return (
                from directory in response.Results
                where
                    directory.ErrorCode == (short)ErrorCode.None
                    && directory.UsableBytes > LogDirectory.ReservedBytesOf(directory.TotalBytes)
                from topic in directory.Topics
                from partition in topic.Partitions
                where !partition.IsFutureKey
                select new TopicPartition(topic.Name, partition.PartitionIndex)
            ).ToHashSet();
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The fetchers of this node report a broker that cannot be reached. A cancelled connection: the node is stopping.
            return new HashSet<TopicPartition>();
        }
    }
}
