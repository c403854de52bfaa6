using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Writes the metadata of a topic into a Metadata response, for the client of a request.</summary>
internal readonly struct TopicMetadataWriter(MetadataImage image, LeaderDirections leaders, RequestContext context)
{
    private readonly ListenerView brokers = new(image, context.Connection.Listener.Name);

    public void Write(MetadataResponse.MetadataResponseTopic answer, TopicImage topic)
    {
        answer.Name = topic.Name;
        answer.TopicId = topic.Id;
        answer.IsInternal = TopicNames.IsInternal(topic.Name);
        foreach ((int number, PartitionRegistration published) in topic.Partitions)
        {
            MetadataResponse.MetadataResponsePartition entry = answer.Partitions.Add();
            PartitionRegistration partition = leaders.Latest(topic, number, published);
            ErrorCode error = leaders.Check(context, brokers, partition);
            // Clients before v6 do not know LISTENER_NOT_FOUND.
            if (error == ErrorCode.ListenerNotFound && context.Version < 6)
                error = ErrorCode.LeaderNotAvailable;
            entry.ErrorCode = (short)error;
            entry.PartitionIndex = number;
            entry.LeaderId = error == ErrorCode.None ? partition.Leader : PartitionRegistration.NoLeader;
            entry.LeaderEpoch = partition.LeaderEpoch;
            entry.ReplicaNodes.AddRange(partition.Replicas.AsSpan());
            entry.IsrNodes.AddRange(partition.Isr.AsSpan());
            brokers.AddOffline(entry.OfflineReplicas, partition);
        }
    }
}
