using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication;

namespace Moldau.Broker.Handlers;

/// <summary>Decides which leader this broker names to clients while its own metadata may be outdated.</summary>
/// <param name="peers">Knows whether this broker may be cut off from the cluster; null on a dedicated controller.</param>
/// <param name="successors">The new leaders that heartbeat responses have named, and that the metadata lacks.</param>
/// <param name="self">This node's <c>node.id</c>.</param>
/// <param name="time">The clock.</param>
internal sealed class LeaderDirections(PeerWatch? peers, SuccessorTable successors, int self, TimeProvider time)
{
    /// <summary>How long a new connection is kept open. kcat exits if it loses its only one before it knows the other brokers.</summary>
    private static readonly TimeSpan Bootstrap = TimeSpan.FromSeconds(1);

    /// <summary>Returns the published state of a partition, with its successor as the leader if one is known.</summary>
    public PartitionRegistration Latest(TopicImage topic, int number, PartitionRegistration published) =>
        successors.After(topic.Id, number, published.LeaderEpoch) is { } next
            ? published with
            {
                Leader = next.Leader,
                LeaderEpoch = next.Epoch,
            }
            : published;

    /// <summary>
    /// Returns NONE, LISTENER_NOT_FOUND or LEADER_NOT_AVAILABLE. If the partition may have a leader that this broker does not know, the
    /// broker does not name itself. It also closes the connection after the response, because a client would not ask another broker.
    /// </summary>
    public ErrorCode Check(RequestContext context, ListenerView brokers, PartitionRegistration partition)
    {
        bool isDoubtful = peers is not null && ReplicaRules.Decide(ReplicaUse.Lead, peers.DoubtsAbout(partition)).IsRefused;
        context.IsLastAnswer |= isDoubtful && time.GetElapsedTime(context.Connection.AcceptedAt) > Bootstrap;
        return isDoubtful && partition.Leader == self ? ErrorCode.LeaderNotAvailable : brokers.Availability(partition.Leader);
    }
}
