using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Producing;

/// <summary>Builds a produce request for batches and finds their results in the response.</summary>
internal sealed class ProduceExchange(List<ProducerBatch> batches)
{
    /// <summary>The first version with topic ids instead of names.</summary>
    public const short FirstVersionByTopicId = 13;

    public IReadOnlyList<ProducerBatch> Batches => batches;

    /// <summary>Returns whether the ids of all topics are known.</summary>
    public bool HasTopicIds(ClusterSnapshot known) =>
        batches.TrueForAll(batch => known.Topic(batch.Partition.Topic) is { } topic && topic.Id != Uuid.Zero);

    public ProduceRequest Request(ProducerOptions options, ClusterSnapshot known)
    {
        var request = new ProduceRequest
        {
            TransactionalId = options.TransactionalId,
            Acks = (short)options.Acks,
            TimeoutMs = (int)options.RequestTimeout.TotalMilliseconds,
        };
        foreach (IGrouping<string, ProducerBatch> group in batches.GroupBy(static batch => batch.Partition.Topic))
        {
            ProduceRequest.TopicProduceData topic = request.TopicData.Add();
            topic.Name = group.Key;
            topic.TopicId = known.Topic(group.Key)?.Id ?? Uuid.Zero;
            foreach (ProducerBatch batch in group)
            {
                ProduceRequest.PartitionProduceData partition = topic.PartitionData.Add();
                partition.Index = batch.Partition.Partition;
                partition.Records = new RecordBytes(batch.Encode());
            }
        }

        return request;
    }

    /// <summary>Returns the leaders that the response names for batches which the broker has refused as a former leader.</summary>
    public LeaderHints LeadersOf(ProduceResponse response, ClusterSnapshot asked)
    {
        var hints = new LeaderHints();
        if (response.NodeEndpoints.Count == 0)
            return hints;
        foreach (ProduceResponse.NodeEndpoint node in response.NodeEndpoints)
            hints.Add(new BrokerEndpoint(node.NodeId, node.Host, node.Port, node.Rack));
        foreach (ProducerBatch batch in batches)
        {
            if (ResultOf(batch, response, asked) is { ErrorCode: not 0 } result)
                hints.Add(batch.Partition, result.CurrentLeader.LeaderId, result.CurrentLeader.LeaderEpoch);
        }

        return hints;
    }

    /// <summary>Returns the result for a batch; null if the response does not contain its partition.</summary>
    public ProduceResponse.PartitionProduceResponse? ResultOf(ProducerBatch batch, ProduceResponse response, ClusterSnapshot asked)
    {
        Uuid id = asked.Topic(batch.Partition.Topic)?.Id ?? Uuid.Zero;
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            bool isTopic = topic.Name.Length > 0 ? topic.Name == batch.Partition.Topic : topic.TopicId == id;
            if (!isTopic)
                continue;
            foreach (ProduceResponse.PartitionProduceResponse partition in topic.PartitionResponses)
            {
                if (partition.Index == batch.Partition.Partition)
                    return partition;
            }
        }

        return null;
    }
}
