using Moldau.Raft;

namespace Moldau.Broker.Quorum.Messages;

/// <summary>Contains what the messages between replicas of the metadata log have in common.</summary>
internal static class MetadataPartition
{
    public static bool Is(string topic, int partition) => topic == RaftNode.Partition.Topic && partition == RaftNode.Partition.Partition;

    /// <summary>Returns the endpoints of the leader among the nodes that a response names.</summary>
    public static VoterEndpoint[] EndpointsOf(int leaderId, IEnumerable<(int Id, string Host, int Port)> nodes, string listener) =>
        [.. nodes.Where(node => node.Id == leaderId).Select(node => new VoterEndpoint(listener, node.Host, node.Port))];

    /// <summary>
    /// Returns the endpoint of the leader on the listener that a request has come from; null if the leader or this endpoint is unknown.
    /// </summary>
    public static VoterEndpoint? LeaderEndpoint(RaftResponse response, string listener)
    {
        if (response.LeaderId < 0)
            return null;
        foreach (VoterEndpoint endpoint in response.LeaderEndpoints)
            if (string.Equals(endpoint.Listener, listener, StringComparison.OrdinalIgnoreCase))
                return endpoint;
        return null;
    }
}
