using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeProducers (key 61, v0): returns the active producers of a partition, with their last sequence number and open transaction
/// (KIP-664). Followers answer too.
/// </summary>
/// <remarks>Errors: INVALID_TOPIC_EXCEPTION, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, TOPIC_AUTHORIZATION_FAILED.</remarks>
internal sealed class DescribeProducersHandler(PartitionFinder partitions)
    : ApiHandler<DescribeProducersRequest, DescribeProducersResponse>(ApiKey.DescribeProducers, 0, 0)
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        foreach (DescribeProducersRequest.TopicRequest topic in context.Request.Topics)
        {
            DescribeProducersResponse.TopicResponse answer = context.Response.Topics.Add();
            answer.Name = topic.Name;
            string? reason = TopicNames.Reject(topic.Name);
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.Name);
            foreach (int index in topic.PartitionIndexes)
            {
                DescribeProducersResponse.PartitionResponse partition = answer.Partitions.Add();
                partition.PartitionIndex = index;
                if (reason is null && refusal == ErrorCode.None)
                {
                    Describe(topic.Name, partition);
                    continue;
                }

                partition.ErrorCode = (short)(reason is null ? refusal : ErrorCode.InvalidTopicException);
                partition.ErrorMessage = reason ?? AccessErrors.MessageOf(refusal, Key, topic.Name);
            }
        }

        return ValueTask.CompletedTask;
    }

    private void Describe(string topic, DescribeProducersResponse.PartitionResponse answer)
    {
        ErrorCode error = partitions.Find(topic, answer.PartitionIndex, out IPartition? hosted);
        answer.ErrorCode = (short)error;
        if (error != ErrorCode.None)
            return;
        foreach (ProducerInfo producer in hosted!.Writer.ActiveProducers())
        {
            DescribeProducersResponse.ProducerState state = answer.ActiveProducers.Add();
            state.ProducerId = producer.ProducerId;
            state.ProducerEpoch = producer.ProducerEpoch;
            state.LastSequence = producer.LastSequence;
            state.LastTimestamp = producer.LastTimestampMs;
            state.CoordinatorEpoch = producer.CoordinatorEpoch;
            state.CurrentTxnStartOffset = producer.CurrentTransactionStartOffset;
        }
    }
}
