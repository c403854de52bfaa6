using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Writes the metadata of a topic into a Metadata response, for the client of a request.</summary>
internal readonly struct TopicMetadataWriter(MetadataImage image, LeaderDirections leaders, RequestContext context)
{
    public void Write(MetadataResponse.MetadataResponseTopic answer, TopicImage topic)
    {
        answer.Name = topic.Name;
        answer.TopicId = topic.Id;
        answer.IsInternal = TopicNames.IsInternal(topic.Name);
        foreach ((int number, PartitionRegistration published) in topic.Partitions)
        {
            MetadataResponse.MetadataResponsePartition entry = answer.Partitions.Add();
            PartitionRegistration partition = leaders.Latest(topic, number, published);
            ErrorCode error = leaders.Check(context, image, partition);
            // Clients before v6 do not know LISTENER_NOT_FOUND.
            if (error == ErrorCode.ListenerNotFound && context.Version < 6)
                error = ErrorCode.LeaderNotAvailable;
            entry.ErrorCode = (short)error;
            entry.PartitionIndex = number;
            entry.LeaderId = error == ErrorCode.None ? partition.Leader : PartitionRegistration.NoLeader;
            entry.LeaderEpoch = partition.LeaderEpoch;
            entry.ReplicaNodes.AddRange(partition.Replicas.AsSpan());
            entry.IsrNodes.AddRange(partition.Isr.AsSpan());
            AddOffline(entry.OfflineReplicas, image, partition, context.Connection.Listener.Name);
        }
    }

    /// <summary>
    /// Returns NONE if clients of the listener can reach a broker, LISTENER_NOT_FOUND if it does not have the listener, or
    /// LEADER_NOT_AVAILABLE if it is fenced or unknown.
    /// </summary>
    public static ErrorCode Availability(MetadataImage image, int leader, string listener)
    {
        if (image.Cluster.Broker(leader) is not { Fenced: false } broker)
            return ErrorCode.LeaderNotAvailable;
        return MetadataCache.EndpointOf(broker, listener) is null ? ErrorCode.ListenerNotFound : ErrorCode.None;
    }

    /// <summary>Adds the replicas that clients of the listener cannot reach, and those in offline log directories.</summary>
    public static void AddOffline(MessageArray<int> target, MetadataImage image, PartitionRegistration partition, string listener)
    {
        foreach (int replica in partition.Replicas)
        {
            bool isReachable = Availability(image, replica, listener) == ErrorCode.None;
            if (
                !isReachable
                || !image.Cluster.Broker(replica)!.HasOnlineDirectory(partition.DirectoryOf(replica) ?? Uuid.UnassignedDirectory)
            )
                target.Add(replica);
        }
    }
}
