using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>
/// Handles OffsetFetch for one group. An offset that does not exist is -1, without an error, even if the group does not exist.
/// </summary>
internal sealed class OffsetFetchOperation(OffsetStore store, GroupDirectory directory)
{
    private const long NoOffset = -1;
    private const int NoEpoch = -1;

    public void Fetch(
        OffsetFetchRequest.OffsetFetchRequestGroup request,
        bool requireStable,
        Func<string, Uuid> topicId,
        ReplyToken token,
        CoordinatorResult result
    )
    {
        string groupId = request.GroupId;
        ErrorCode refusal = directory.Find(groupId)?.CheckFetch(request) ?? ErrorCode.None;
        if (refusal != ErrorCode.None)
        {
            result.Answer(token, Refused(groupId, refusal));
            return;
        }

        bool waits = requireStable || store.Uncommitted.HasInherited(groupId);
        OffsetMap offsets = waits ? store.Committed : store.Uncommitted.Before(groupId);
        var response = new OffsetFetchResponse.OffsetFetchResponseGroup { GroupId = groupId };
        response.Topics.AddRange(
            request.Topics is null
                ? FetchAll(offsets, groupId, requireStable, topicId)
                : FetchNamed(offsets, request, requireStable, topicId)
        );
        if (waits)
            result.AnswerWhenCommitted(token, response, error => Refused(groupId, ForFetch(error)));
        else
            result.Answer(token, response);
    }

    private static OffsetFetchResponse.OffsetFetchResponseGroup Refused(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = (short)error };

    // Consumers before 3.9 do not retry COORDINATOR_NOT_AVAILABLE here, but all of them look for the coordinator again on NOT_COORDINATOR.
    private static ErrorCode ForFetch(ErrorCode error) => error == ErrorCode.CoordinatorNotAvailable ? ErrorCode.NotCoordinator : error;

    private IEnumerable<OffsetFetchResponse.OffsetFetchResponseTopics> FetchNamed(
        OffsetMap offsets,
        OffsetFetchRequest.OffsetFetchRequestGroup request,
        bool requireStable,
        Func<string, Uuid> topicId
    )
    {
        foreach (OffsetFetchRequest.OffsetFetchRequestTopics topic in request.Topics!)
        {
            var response = new OffsetFetchResponse.OffsetFetchResponseTopics { Name = topic.Name, TopicId = topic.TopicId };
            Uuid id = topicId(topic.Name);
            foreach (int partition in topic.PartitionIndexes)
            {
                offsets.TryGet(request.GroupId, topic.Name, partition, out CommittedOffset? offset);
                if (offset is not null && offset.IsOfAnotherTopic(id))
                    offset = null;
                response.Partitions.Add(
                    Describe(partition, offset, requireStable && store.IsPending(request.GroupId, topic.Name, partition, id))
                );
            }

            yield return response;
        }
    }

    private IEnumerable<OffsetFetchResponse.OffsetFetchResponseTopics> FetchAll(
        OffsetMap offsets,
        string groupId,
        bool requireStable,
        Func<string, Uuid> topicId
    )
    {
        foreach (var (topic, partitions) in offsets.Topics(groupId))
        {
            var response = new OffsetFetchResponse.OffsetFetchResponseTopics { Name = topic };
            Uuid id = topicId(topic);
            foreach (var (partition, offset) in partitions)
            {
                if (!offset.IsOfAnotherTopic(id))
                    response.Partitions.Add(Describe(partition, offset, requireStable && store.IsPending(groupId, topic, partition, id)));
            }

            if (response.Partitions.Count > 0)
                yield return response;
        }
    }

    private static OffsetFetchResponse.OffsetFetchResponsePartitions Describe(int partition, CommittedOffset? offset, bool isUnstable)
    {
        if (isUnstable)
            offset = null;
        return new OffsetFetchResponse.OffsetFetchResponsePartitions
        {
            PartitionIndex = partition,
            ErrorCode = (short)(isUnstable ? ErrorCode.UnstableOffsetCommit : ErrorCode.None),
            CommittedOffset = offset?.Offset ?? NoOffset,
            CommittedLeaderEpoch = offset?.LeaderEpoch ?? NoEpoch,
            Metadata = offset?.Metadata ?? "",
        };
    }
}
