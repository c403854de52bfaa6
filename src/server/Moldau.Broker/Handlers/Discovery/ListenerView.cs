using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Tells which brokers the clients of a listener can reach. Each broker is looked up once, because a response names it for thousands of
/// partitions. Not thread-safe.
/// </summary>
internal sealed class ListenerView(MetadataImage image, string listener)
{
    private readonly Dictionary<int, (ErrorCode Error, BrokerRegistration? Reachable)> known = [];

    /// <summary>
    /// Returns NONE if the clients can reach a broker, LISTENER_NOT_FOUND if it does not have the listener, or LEADER_NOT_AVAILABLE if it
    /// is fenced or unknown.
    /// </summary>
    public ErrorCode Availability(int broker) => Find(broker).Error;

    /// <summary>Adds the replicas that the clients cannot reach, and those in offline log directories.</summary>
    public void AddOffline(MessageArray<int> target, PartitionRegistration partition)
    {
        for (int i = 0; i < partition.Replicas.Length; i++)
        {
            if (Find(partition.Replicas[i]).Reachable?.HasOnlineDirectory(partition.Directories[i]) != true)
                target.Add(partition.Replicas[i]);
        }
    }

    private (ErrorCode Error, BrokerRegistration? Reachable) Find(int id)
    {
        if (!known.TryGetValue(id, out (ErrorCode, BrokerRegistration?) found))
            known[id] = found = LookUp(id);
        return found;
    }

    private (ErrorCode, BrokerRegistration?) LookUp(int id)
    {
        if (image.Cluster.Broker(id) is not { Fenced: false } broker)
            return (ErrorCode.LeaderNotAvailable, null);
        return MetadataCache.EndpointOf(broker, listener) is null ? (ErrorCode.ListenerNotFound, null) : (ErrorCode.None, broker);
    }
}
