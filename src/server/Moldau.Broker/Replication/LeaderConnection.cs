using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Replication;

/// <summary>
/// Represents the connection of a fetcher to its leader, which is opened by the first request and again after a failure. Used by one loop;
/// <see cref="Disconnect"/> and <see cref="CloseAsync"/> may be called by any thread.
/// </summary>
internal sealed class LeaderConnection(
    BrokerId leader,
    int number,
    ReplicaFetcherOptions options,
    Func<MetadataImage> metadata,
    Func<long> brokerEpoch,
    ITransport transport,
    IScheduler scheduler
)
{
    private const short FirstVersionWithReplicaState = 15;

    private readonly PeerConnection peer = new(
        transport,
        scheduler,
        $"broker-{options.NodeId}-fetcher-{number}",
        options.SocketTimeoutMs,
        options.Security
    );

    /// <summary>Gets the node id of the leader.</summary>
    public BrokerId Id => leader;

    /// <summary>Gets the name of the fetcher in metrics, as in Kafka.</summary>
    public string Name => $"ReplicaFetcherThread-{number}-{leader}";

    /// <summary>Returns whether a client id is that of such a connection.</summary>
    public static bool HasClientId(string? id) =>
        id is not null && id.StartsWith("broker-", StringComparison.Ordinal) && id.Contains("-fetcher-", StringComparison.Ordinal);

    /// <summary>Sends a fetch in the version of the cluster's <c>metadata.version</c>, as Kafka's followers do.</summary>
    /// <param name="request">The request.</param>
    /// <param name="buffer">Takes the records of the response.</param>
    /// <exception cref="KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<FetchResponse> FetchAsync(FetchRequest request, ResponseBuffer buffer)
    {
        KafkaConnection connection = await ConnectAsync();
        short version = connection.VersionOf(ApiKey.Fetch, Version?.FetchRequestVersion ?? short.MaxValue);
        if (version >= FirstVersionWithReplicaState)
        {
            request.ReplicaState.ReplicaId = options.NodeId;
            request.ReplicaState.ReplicaEpoch = brokerEpoch();
        }
        else
            request.ReplicaId = options.NodeId;

        return await connection.FetchAsync(request, buffer, version).OnLoop();
    }

    /// <summary>Returns one of the <see cref="SpecialOffsets"/> of the leader's log, or the error of the leader.</summary>
    /// <exception cref="KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<(ErrorCode Error, Offset Offset)> FindOffsetAsync(FollowedPartition partition, long timestamp)
    {
        ListOffsetsRequest request = OffsetQuestions.For(timestamp, (partition.Partition.Name, partition.Epoch));
        request.ReplicaId = options.NodeId;
        ListOffsetsResponse response = await AskAsync(request, Version?.ListOffsetsRequestVersion ?? short.MaxValue);
        if (response.Topics is not [{ Partitions: [var found] }])
            return (ErrorCode.UnknownServerError, Offset.None);
        return ((ErrorCode)found.ErrorCode, (Offset)found.Offset);
    }

    /// <summary>Returns where an epoch ends in the leader's log; -1 if the log has no such epoch, or the leader refuses.</summary>
    /// <exception cref="KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<long> FindEndOfEpochAsync(FollowedPartition partition, int epoch)
    {
        var request = new OffsetForLeaderEpochRequest { ReplicaId = options.NodeId };
        OffsetForLeaderEpochRequest.OffsetForLeaderTopic topic = request.Topics.Add();
        topic.Topic = partition.Partition.Name.Topic;
        OffsetForLeaderEpochRequest.OffsetForLeaderPartition asked = topic.Partitions.Add();
        asked.Partition = partition.Key.Partition;
        asked.CurrentLeaderEpoch = partition.Epoch;
        asked.LeaderEpoch = epoch;
        OffsetForLeaderEpochResponse response = await AskAsync(request, short.MaxValue);
        return response.Topics is [{ Partitions: [{ ErrorCode: 0 } found] }] && found.LeaderEpoch == epoch ? found.EndOffset : -1;
    }

    /// <summary>Sends a request as a client, in the newest version up to a highest one that the leader knows.</summary>
    /// <exception cref="KafkaException">The leader cannot be reached, or the connection was lost.</exception>
    public async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request, short highest)
        where TResponse : class, IResponse, new()
    {
        KafkaConnection connection = await ConnectAsync();
        return await connection.SendAsync(request, version: connection.VersionOf(request.Key, highest));
    }

    /// <summary>Closes the connection. A request that is in flight fails, and the next one opens a new connection.</summary>
    public void Disconnect() => peer.Disconnect();

    /// <summary>Closes the connection for good. A request that is in flight fails.</summary>
    public Task CloseAsync() => peer.CloseAsync();

    private MetadataVersion? Version => metadata().Features.MetadataVersion;

    private Task<KafkaConnection> ConnectAsync()
    {
        if (peer.Open is { } open)
            return Task.FromResult(open);
        return metadata().Cluster.Broker(leader) is { } broker && MetadataCache.EndpointOf(broker, options.Listener) is { } endpoint
            ? peer.ToAsync(endpoint.Host, endpoint.Port, leader)
            : throw new KafkaConnectionException($"broker {leader} has no listener {options.Listener}");
    }
}
