using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>Decides whether a client is sent to the leader that the metadata of this broker have.</summary>
/// <param name="peers">Knows which metadata may be outdated; null on a node that is no broker.</param>
/// <param name="successors">The leaders that are newer than the metadata.</param>
/// <param name="self">This node's <c>node.id</c>.</param>
/// <param name="time">The clock.</param>
internal sealed class LeaderDirections(PeerWatch? peers, SuccessorTable successors, int self, TimeProvider time)
{
    /// <summary>The time in which a new client learns of the other brokers. kcat exits if it loses its only connection before.</summary>
    private static readonly TimeSpan Bootstrap = TimeSpan.FromSeconds(1);

    /// <summary>Returns a partition with the latest leader of which this broker has heard.</summary>
    public PartitionRegistration Latest(TopicImage topic, int number, PartitionRegistration published) =>
        successors.After(topic.Id, number, published.LeaderEpoch) is { } next
            ? published with
            {
                Leader = next.Leader,
                LeaderEpoch = next.Epoch,
            }
            : published;

    /// <summary>
    /// Returns NONE, LISTENER_NOT_FOUND or LEADER_NOT_AVAILABLE. If the partition is doubtful, this broker does not name itself, and closes
    /// the connection after the response: clients keep asking a broker to which they are connected.
    /// </summary>
    public ErrorCode Check(RequestContext context, MetadataImage image, PartitionRegistration partition)
    {
        bool isDoubtful = peers?.StandingOf(partition) == Standing.Doubtful;
        context.IsLastAnswer |= isDoubtful && time.GetElapsedTime(context.Connection.AcceptedAt) > Bootstrap;
        return isDoubtful && partition.Leader == self
            ? ErrorCode.LeaderNotAvailable
            : TopicMetadataWriter.Availability(image, partition.Leader, context.Connection.Listener.Name);
    }
}
