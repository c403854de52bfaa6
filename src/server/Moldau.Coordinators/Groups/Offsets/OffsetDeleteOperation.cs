using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Handles OffsetDelete (KIP-496): writes tombstones, except for topics that the group subscribes to.</summary>
internal sealed class OffsetDeleteOperation(OffsetStore store, GroupDirectory directory)
{
    public void Delete(OffsetDeleteRequest request, RequestOrigin origin, ReplyToken token, CoordinatorResult result)
    {
        IGroup? group = directory.Find(request.GroupId);
        ErrorCode refusal = group?.CheckOffsetDelete() ?? ErrorCode.GroupIdNotFound;
        if (refusal != ErrorCode.None)
            result.Answer(token, Refused(refusal));
        else
            result.AnswerWhenCommitted(token, Append(request, group!, origin, result), Refused);
    }

    private OffsetDeleteResponse Append(OffsetDeleteRequest request, IGroup group, RequestOrigin origin, CoordinatorResult result)
    {
        var response = new OffsetDeleteResponse();
        List<string> deleted = [];
        foreach (OffsetDeleteRequest.OffsetDeleteRequestTopic topic in request.Topics)
        {
            ErrorCode error = group.IsSubscribedTo(topic.Name) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None;
            var topicResponse = new OffsetDeleteResponse.OffsetDeleteResponseTopic { Name = topic.Name };
            foreach (OffsetDeleteRequest.OffsetDeleteRequestPartition partition in topic.Partitions)
            {
                int index = partition.PartitionIndex;
                topicResponse.Partitions.Add(
                    new OffsetDeleteResponse.OffsetDeleteResponsePartition { PartitionIndex = index, ErrorCode = (short)error }
                );
                if (error == ErrorCode.None && Has(request.GroupId, topic.Name, index))
                {
                    result.Append(GroupRecords.OffsetTombstone(request.GroupId, new TopicPartition(topic.Name, index)));
                    deleted.Add(topic.Name);
                }
            }

            response.Topics.Add(topicResponse);
        }

        if (deleted.Count > 0)
            result.Report(GroupEvents.OffsetsDeleted(request.GroupId, deleted, GroupEvents.OnRequest).By(origin));
        return response;
    }

    private static OffsetDeleteResponse Refused(ErrorCode error) => new() { ErrorCode = (short)error };

    private bool Has(string groupId, string topic, int partition) =>
        store.Committed.TryGet(groupId, topic, partition, out _) || store.IsPending(groupId, topic, partition);
}
