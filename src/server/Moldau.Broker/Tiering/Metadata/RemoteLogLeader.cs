using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>
/// Sends requests about <c>__remote_log_metadata</c> to one broker that leads partitions of it, which may be this node or one of Apache
/// Kafka. Every failure is a <see cref="TierException"/>. Thread-safe.
/// </summary>
/// <remarks>A broker answers the requests of a connection in order, so polls, reads and writes have a connection each.</remarks>
internal sealed class RemoteLogLeader(BrokerId broker, Uuid topicId, BrokerChannel channel)
{
    /// <summary>How long a poll waits for records. A partition that is added meanwhile is in the next one.</summary>
    public static readonly TimeSpan PollWait = TimeSpan.FromSeconds(3);

    private const int Polls = 0,
        Reads = 1,
        Writes = 2;

    private const int PartitionBytes = 1024 * 1024,
        ResponseBytes = 8 * PartitionBytes,
        ReplicationWaitMs = 30_000;

    /// <summary>Appends a batch, and waits until it is committed.</summary>
    public async Task AppendAsync(int partition, byte[] batch)
    {
        var request = new ProduceRequest { Acks = -1, TimeoutMs = ReplicationWaitMs };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        (topic.Name, topic.TopicId) = (TopicNames.RemoteLogMetadata, topicId);
        topic.PartitionData.Add(new() { Index = partition, Records = new RecordBytes(batch) });
        if ((await SendAsync(Writes, request)).Responses is not [{ PartitionResponses: [var result] }])
            throw Malformed();
        ThrowIfError(partition, result.ErrorCode);
    }

    /// <summary>
    /// Returns an end of a partition. A new leader refuses to tell the committed one until its high watermark is current.
    /// </summary>
    public async Task<long> FindOffsetAsync(int partition, int leaderEpoch, long timestamp)
    {
        var name = new TopicPartition(TopicNames.RemoteLogMetadata, partition);
        ListOffsetsRequest request = OffsetQuestions.For(timestamp, (name, leaderEpoch));
        if ((await SendAsync(Reads, request)).Topics is not [{ Partitions: [var result] }])
            throw Malformed();
        ThrowIfError(partition, result.ErrorCode);
        return result.Offset;
    }

    /// <summary>Returns the committed records of a partition without waiting for new ones.</summary>
    public async Task<FetchResponse.PartitionData> ReadAsync(FetchRequest.FetchPartition position) =>
        await FetchAsync(Reads, [position], TimeSpan.Zero) is [var result] ? result : throw Malformed();

    /// <summary>Returns the committed records of partitions, as soon as one of them has any.</summary>
    public Task<IReadOnlyList<FetchResponse.PartitionData>> PollAsync(IEnumerable<FetchRequest.FetchPartition> positions) =>
        FetchAsync(Polls, positions, PollWait);

    /// <summary>Throws the exception for an error that the broker has given for a partition.</summary>
    public void ThrowIfError(int partition, short code)
    {
        var error = (ErrorCode)code;
        if (error == ErrorCode.None)
            return;
        string remedy =
            error == ErrorCode.TopicAuthorizationFailed
                ? ". Name this node's user in super.users there, or allow it to read and write the topic"
                : "";
        throw new TierException($"broker {broker} answers {error.KafkaName()} for partition {partition}{remedy}");
    }

    /// <summary>Closes the connections. Requests that are on their way fail.</summary>
    public Task CloseAsync() => channel.CloseAsync();

    private async Task<IReadOnlyList<FetchResponse.PartitionData>> FetchAsync(
        int connection,
        IEnumerable<FetchRequest.FetchPartition> positions,
        TimeSpan wait
    )
    {
        var request = new FetchRequest
        {
            MaxWaitMs = (int)wait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = ResponseBytes,
        };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        (topic.Topic, topic.TopicId) = (TopicNames.RemoteLogMetadata, topicId);
        foreach (FetchRequest.FetchPartition position in positions)
        {
            position.PartitionMaxBytes = PartitionBytes;
            topic.Partitions.Add(position);
        }

        FetchResponse response = await SendAsync(connection, request);
        if (response.ErrorCode != 0)
            throw new TierException($"broker {broker} answers {((ErrorCode)response.ErrorCode).KafkaName()}");
        if (response.Responses.Count == 0)
            throw new TierException($"broker {broker} throttles this node: raise its consumer_byte_rate");
        return [.. response.Responses.SelectMany(static each => each.Partitions)];
    }

    private async Task<TResponse> SendAsync<TResponse>(int connection, IRequest<TResponse> request)
        where TResponse : class, IResponse, new()
    {
        try
        {
            return await channel.SendAsync(new Route(broker, connection), request);
        }
        catch (KafkaException e)
        {
            throw new TierException($"broker {broker} cannot be reached at its listener for brokers: {e.Message}", e);
        }
    }

    private TierException Malformed() => new($"the answer of broker {broker} does not match the request");
}
