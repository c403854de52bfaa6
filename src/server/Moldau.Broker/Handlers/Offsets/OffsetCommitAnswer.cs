using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Fills an empty response to an OffsetCommit.</summary>
internal sealed class OffsetCommitAnswer(OffsetCommitResponse response)
{
    private readonly Dictionary<(string Name, Uuid Id), OffsetCommitResponse.OffsetCommitResponseTopic> topics = [];

    public OffsetCommitResponse Response => response;

    /// <summary>Adds the error of a partition.</summary>
    public void Refuse(
        OffsetCommitRequest.OffsetCommitRequestTopic topic,
        OffsetCommitRequest.OffsetCommitRequestPartition partition,
        ErrorCode error
    ) => Find(topic.Name, topic.TopicId).Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = (short)error });

    /// <summary>Adds the answer of the coordinator. As in Kafka, it is taken as it is if nothing was refused.</summary>
    public void Merge(OffsetCommitResponse answer)
    {
        if (topics.Count == 0)
        {
            response.Topics.AddRange(answer.Topics.AsSpan());
            return;
        }

        foreach (OffsetCommitResponse.OffsetCommitResponseTopic topic in answer.Topics)
            Find(topic.Name, topic.TopicId).Partitions.AddRange(topic.Partitions);
    }

    private OffsetCommitResponse.OffsetCommitResponseTopic Find(string name, Uuid id)
    {
        if (topics.TryGetValue((name, id), out OffsetCommitResponse.OffsetCommitResponseTopic? topic))
            return topic;
        topic = response.Topics.Add();
        (topic.Name, topic.TopicId) = (name, id);
        topics.Add((name, id), topic);
        return topic;
    }
}
