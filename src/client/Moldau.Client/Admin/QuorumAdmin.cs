using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents the state of the KRaft quorum (DescribeQuorum).</summary>
/// <param name="LeaderId">The node id of the active controller.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="HighWatermark">The high watermark of the metadata log.</param>
/// <param name="Voters">The controllers that vote.</param>
/// <param name="Observers">The nodes that replicate the log without voting.</param>
public sealed record QuorumDescription(
    int LeaderId,
    int LeaderEpoch,
    long HighWatermark,
    IReadOnlyList<QuorumReplica> Voters,
    IReadOnlyList<QuorumReplica> Observers
);

/// <summary>Represents a node of the KRaft quorum.</summary>
/// <param name="Id">The node id.</param>
/// <param name="DirectoryId">The id of the directory with the metadata log; zero if unknown.</param>
/// <param name="LogEndOffset">The log end offset of the node.</param>
/// <param name="LastFetchTimestampMs">The time of the last fetch from the leader; -1 if unknown.</param>
/// <param name="LastCaughtUpTimestampMs">The time at which the node last had all records of the leader; -1 if unknown.</param>
public sealed record QuorumReplica(int Id, Uuid DirectoryId, long LogEndOffset, long LastFetchTimestampMs, long LastCaughtUpTimestampMs)
{
    /// <summary>Gets the controller listeners of the node; empty if unknown.</summary>
    public IReadOnlyList<VoterEndpoint> Endpoints { get; init; } = [];
}

/// <summary>Represents a listener of a controller.</summary>
/// <param name="Listener">The name of the listener.</param>
/// <param name="Host">The host.</param>
/// <param name="Port">The port.</param>
public sealed record VoterEndpoint(string Listener, string Host, int Port)
{
    /// <summary>Returns the listener in Kafka's notation, <c>NAME://host:port</c>.</summary>
    public override string ToString() => $"{Listener}://{new HostAndPort(Host, Port)}";
}

/// <summary>Describes the KRaft quorum, and adds and removes voters (KIP-853). See <see cref="AdminClient"/>.</summary>
public sealed class QuorumAdmin
{
    private readonly AdminRequests requests;

    internal QuorumAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Returns the leader of the quorum, and the voters and observers with their progress (DescribeQuorum).</summary>
    /// <exception cref="KafkaException">There is no leader, or the broker does not support the request.</exception>
    public async Task<QuorumDescription> DescribeAsync(CancellationToken cancellation = default)
    {
        DescribeQuorumResponse response = await requests.AnyAsync(
            "the KRaft quorum",
            ApiKey.DescribeQuorum,
            static _ => DescribeRequest(),
            static response =>
                response.ErrorCode != 0 ? (ErrorCode)response.ErrorCode
                : response.Topics.Count == 1 && response.Topics[0].Partitions.Count == 1
                    ? (ErrorCode)response.Topics[0].Partitions[0].ErrorCode
                : ErrorCode.UnknownServerError,
            cancellation
        );
        DescribeQuorumResponse.PartitionData partition = response.Topics[0].Partitions[0];
        Dictionary<int, DescribeQuorumResponse.Node> nodes = response.Nodes.ToDictionary(static node => node.NodeId);
        return new QuorumDescription(
            partition.LeaderId,
            partition.LeaderEpoch,
            partition.HighWatermark,
            Read(partition.CurrentVoters, nodes),
            Read(partition.Observers, nodes)
        );
    }

    /// <summary>Returns the request that describes the quorum of the metadata log.</summary>
    internal static DescribeQuorumRequest DescribeRequest() =>
        new() { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { PartitionIndex = 0 }] }] };

    /// <summary>Adds a voter to the quorum (AddRaftVoter). The node must be an observer that has caught up with the leader.</summary>
    /// <param name="id">The node id.</param>
    /// <param name="directory">The id of the directory with the metadata log of the node.</param>
    /// <param name="endpoints">The controller listeners of the node.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The node is already a voter or has not caught up in time, or the quorum has a static list of
    /// voters.</exception>
    public async Task AddVoterAsync(
        int id,
        Uuid directory,
        IReadOnlyCollection<VoterEndpoint> endpoints,
        CancellationToken cancellation = default
    )
    {
        int attempts = 0;
        AddRaftVoterResponse response = await requests.AnyAsync(
            $"voter {id}",
            ApiKey.AddRaftVoter,
            _ =>
            {
                attempts++;
                return AddRequest(id, directory, endpoints);
            },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode == 0)
            return;
        // An attempt without a response may have added the voter.
        if ((ErrorCode)response.ErrorCode == ErrorCode.DuplicateVoter && attempts > 1)
        {
            QuorumDescription quorum = await DescribeAsync(cancellation);
            if (quorum.Voters.Any(voter => voter.Id == id && voter.DirectoryId == directory))
                return;
        }

        throw KafkaException.Of((ErrorCode)response.ErrorCode, $"voter {id}", response.ErrorMessage);
    }

    /// <summary>Removes a voter from the quorum (RemoveRaftVoter).</summary>
    /// <param name="id">The node id.</param>
    /// <param name="directory">The id of the directory with the metadata log of the node.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The node is not a voter or is the last one, the other voters would have no majority, or the quorum
    /// has a static list of voters.</exception>
    public async Task RemoveVoterAsync(int id, Uuid directory, CancellationToken cancellation = default)
    {
        int attempts = 0;
        RemoveRaftVoterResponse response = await requests.AnyAsync(
            $"voter {id}",
            ApiKey.RemoveRaftVoter,
            _ =>
            {
                attempts++;
                return new RemoveRaftVoterRequest
                {
                    ClusterId = null,
                    VoterId = id,
                    VoterDirectoryId = directory,
                };
            },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode == 0)
            return;
        // An attempt without a response may have removed the voter.
        bool mayBeRemoved = (ErrorCode)response.ErrorCode == ErrorCode.VoterNotFound && attempts > 1;
        if (!mayBeRemoved || (await DescribeAsync(cancellation)).Voters.Any(voter => voter.Id == id))
            throw KafkaException.Of((ErrorCode)response.ErrorCode, $"voter {id}", response.ErrorMessage);
    }

    private AddRaftVoterRequest AddRequest(int id, Uuid directory, IReadOnlyCollection<VoterEndpoint> endpoints) =>
        new()
        {
            ClusterId = null,
            TimeoutMs = requests.TimeoutMs,
            VoterId = id,
            VoterDirectoryId = directory,
            Listeners =
            [
                .. endpoints.Select(static each => new AddRaftVoterRequest.Listener
                {
                    Name = each.Listener,
                    Host = each.Host,
                    Port = (ushort)each.Port,
                }),
            ],
        };

    private static List<QuorumReplica> Read(
        MessageArray<DescribeQuorumResponse.ReplicaState> replicas,
        Dictionary<int, DescribeQuorumResponse.Node> nodes
    ) =>
        [
            .. replicas.Select(each => new QuorumReplica(
                each.ReplicaId,
                each.ReplicaDirectoryId,
                each.LogEndOffset,
                each.LastFetchTimestamp,
                each.LastCaughtUpTimestamp
            )
            {
                Endpoints = nodes.TryGetValue(each.ReplicaId, out DescribeQuorumResponse.Node? node)
                    ? [.. node.Listeners.Select(static listener => new VoterEndpoint(listener.Name, listener.Host, listener.Port))]
                    : [],
            }),
        ];
}
