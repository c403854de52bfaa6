using Moldau.Broker.Configuration;
using Moldau.Client.Security;
using Moldau.Metadata.Configuration;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>Represents the configuration of the followers on this node.</summary>
internal sealed class ReplicaFetcherOptions(NodeOptions node)
{
    public int NodeId { get; } = node.NodeId;

    /// <summary>Gets the name of the listener on which brokers connect to each other.</summary>
    public string Listener { get; } = NodeSecurity.ListenerOfBrokers(node.Values).ToUpperInvariant();

    /// <summary>Gets whether a fetch offset tells the leader what is durable here, and not only what was appended.</summary>
    public bool CountsFlushedOnly { get; } = node.Durability == FlushPolicy.Fsync;

    /// <summary>Gets the function that returns how this node connects to other brokers.</summary>
    public Func<ClientSecurity> Security { get; init; } = static () => new ClientSecurity();

    public int MaxWaitMs { get; } = node.Values.Get(ReplicationKeys.ReplicaFetchWaitMaxMs);

    public int MinBytes { get; } = node.Values.Get(ReplicationKeys.ReplicaFetchMinBytes);

    public int ResponseMaxBytes { get; } = node.Values.Get(ReplicationKeys.ReplicaFetchResponseMaxBytes);

    public int PartitionMaxBytes { get; } = node.Values.Get(ReplicationKeys.ReplicaFetchMaxBytes);

    public int BackoffMs { get; } = node.Values.Get(ReplicationKeys.ReplicaFetchBackoffMs);

    public int SocketTimeoutMs { get; } = node.Values.Get(ReplicationKeys.ReplicaSocketTimeoutMs);
}
