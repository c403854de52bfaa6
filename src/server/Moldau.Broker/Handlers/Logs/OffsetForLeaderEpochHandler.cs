using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// OffsetForLeaderEpoch (key 23, v2-4): returns the end offset of a leader epoch, with which clients and followers detect that their log
/// has diverged (KIP-320).
/// </summary>
/// <remarks>
/// Errors: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class OffsetForLeaderEpochHandler(PartitionFinder partitions, LeadershipCheck leadership)
    : ApiHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(ApiKey.OffsetForLeaderEpoch, 2, 4)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        foreach (OffsetForLeaderEpochRequest.OffsetForLeaderTopic topic in context.Request.Topics)
        {
            OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult answer = context.Response.Topics.Add();
            answer.Topic = topic.Topic;
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.Topic);
            foreach (OffsetForLeaderEpochRequest.OffsetForLeaderPartition asked in topic.Partitions)
            {
                OffsetForLeaderEpochResponse.EpochEndOffset partition = answer.Partitions.Add();
                partition.Partition = asked.Partition;
                IPartition? hosted = null;
                ErrorCode error = refusal != ErrorCode.None ? refusal : partitions.Find(topic.Topic, asked.Partition, out hosted);
                if (error == ErrorCode.None)
                    error = hosted!.CheckLeader(asked.CurrentLeaderEpoch);
                if (error == ErrorCode.None && !await IsCertainAsync(hosted!, asked.LeaderEpoch, context.Cancellation))
                    error = ErrorCode.NotLeaderOrFollower;
                partition.ErrorCode = (short)error;
                if (error != ErrorCode.None || hosted!.Reader.EndOffsetForEpoch((LeaderEpoch)asked.LeaderEpoch) is not { } end)
                    continue;
                partition.LeaderEpoch = end.Epoch;
                partition.EndOffset = end.StartOffset;
            }
        }
    }

    // A later epoch may be that of a successor, and a consumer resets its position if the leader does not know it.
    private async ValueTask<bool> IsCertainAsync(IPartition partition, int epoch, CancellationToken cancellation) =>
        epoch <= partition.Leadership.Epoch.Value || await leadership.LeadsAsync(partition.Name, partition.Leadership, cancellation);
}
