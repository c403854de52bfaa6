using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Asks other brokers about their replicas, with requests that Apache Kafka answers too. A broker that does not answer in time yields an
/// empty result. Used by one caller at a time.
/// </summary>
internal sealed class OtherReplicas(Func<BrokerId, LeaderConnection> connect, IScheduler scheduler)
{
    // Both DescribeLogDirs (KIP-827) and ListOffsets have all that is needed in this version.
    private const short Highest = 5;

    /// <summary>The time that a broker has to answer. It takes half of it to find out that one of its disks hangs.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<int, LeaderConnection> connections = [];

    /// <summary>Returns those of some partitions whose replica on a broker has room for records.</summary>
    public async Task<IReadOnlySet<TopicPartition>> FindRoomAsync(BrokerId broker, IEnumerable<TopicPartition> partitions)
    {
        var request = new DescribeLogDirsRequest { Topics = [] };
        foreach (IGrouping<string, TopicPartition> ofTopic in partitions.GroupBy(static partition => partition.Topic))
            request.Topics.Add(new() { Topic = ofTopic.Key, Partitions = [.. ofTopic.Select(static each => each.Partition)] });
        return (
            from directory in (await AskAsync(broker, request)).Results
            where directory.ErrorCode == (short)ErrorCode.None && directory.UsableBytes > LogDirectory.ReservedBytesOf(directory.TotalBytes)
            from topic in directory.Topics
            from partition in topic.Partitions
            where !partition.IsFutureKey
            select new TopicPartition(topic.Name, partition.PartitionIndex)
        ).ToHashSet();
    }

    /// <summary>Returns the log start offsets of those of some partitions that a broker leads in the given epochs.</summary>
    public async Task<Dictionary<TopicPartition, long>> FindStartsAsync(
        BrokerId leader,
        IEnumerable<(TopicPartition Name, int Epoch)> partitions
    ) => OffsetQuestions.Found(await AskAsync(leader, OffsetQuestions.For(SpecialOffsets.Earliest, partitions)));

    /// <summary>Closes the connections.</summary>
    public async Task CloseAsync()
    {
        foreach (LeaderConnection connection in connections.Values)
            await connection.CloseAsync();
    }

    private async Task<TResponse> AskAsync<TResponse>(BrokerId broker, IRequest<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        if (!connections.TryGetValue(broker, out LeaderConnection? connection))
            connections.Add(broker, connection = connect(broker));
        Task<TResponse> answer = connection.AskAsync(request, Highest);
        try
        {
            // The connection is closed, which ends the request.
            if (!await answer.EndsWithinAsync(AnswerTime, scheduler))
                connection.Disconnect();
            return await answer;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The fetchers of this node report a broker that cannot be reached. A cancelled connection: the node is stopping.
            return new TResponse();
        }
    }
}
