using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>Handles OffsetCommit and TxnOffsetCommit: writes one record for each partition.</summary>
internal sealed class OffsetCommitOperation(GroupConfig config, GroupDirectory directory, OffsetStore store, IShardContext context)
{
    /// <summary>The RetentionTimeMs of clients that use the broker's retention time.</summary>
    private const long BrokerRetention = -1;

    /// <summary>The first version of OffsetCommit with GROUP_ID_NOT_FOUND (KIP-848).</summary>
    private const short GroupIdNotFoundSince = 9;

    /// <summary>The first version of TxnOffsetCommit with GROUP_ID_NOT_FOUND (KIP-1319).</summary>
    private const short GroupIdNotFoundInTransactionsSince = 6;

    /// <summary>Length up to which the metadata of an offset may grow although the node has no memory for more state.</summary>
    private const int FreeMetadataLength = 128;

    private readonly OffsetResets resets = new(store);

    /// <summary>Returns whether a commit is that of a member, and not of a client that assigns partitions itself.</summary>
    public static bool NamesMember(OffsetCommitRequest request) =>
        request.GenerationIdOrMemberEpoch >= 0 || request.MemberId.Length > 0 || request.GroupInstanceId is not null;

    public void Commit(OffsetCommitRequest request, RequestOrigin origin, ReplyToken token, CoordinatorResult result)
    {
        short apiVersion = origin.ApiVersion;
        IGroup? group = directory.Find(request.GroupId);
        ErrorCode refusal = group?.CheckCommit(request, apiVersion) ?? CheckWithoutGroup(request, apiVersion >= GroupIdNotFoundSince);
        if (refusal != ErrorCode.None)
        {
            result.Answer(token, Refused(request, refusal));
            return;
        }

        group?.RenewSession(request.MemberId, result);
        result.AnswerWhenCommitted(token, Append(request, group, apiVersion, result), error => Refused(request, error));
        if (!NamesMember(request))
            resets.Report(request.GroupId, group, origin, result);
    }

    /// <summary>Writes offsets that take effect with the marker of a transaction.</summary>
    public void CommitInTransaction(OffsetCommitRequest request, short apiVersion, ReplyToken token, CoordinatorResult result)
    {
        IGroup? group = directory.Find(request.GroupId);
        ErrorCode refusal = group?.CheckCommitInTransaction(request, apiVersion)
            ?? CheckWithoutGroup(request, apiVersion >= GroupIdNotFoundInTransactionsSince);
        if (refusal != ErrorCode.None)
            result.Answer(token, Refused(request, refusal));
        else
            result.AnswerWhenCommitted(token, Append(request, group, apiVersion, result), error => Refused(request, error));
    }

    private ErrorCode CheckWithoutGroup(OffsetCommitRequest request, bool knowsGroupIdNotFound) =>
        request.GenerationIdOrMemberEpoch < 0 ? directory.RefuseNew(request.GroupId)?.Code ?? ErrorCode.None
        : knowsGroupIdNotFound ? ErrorCode.GroupIdNotFound
        : ErrorCode.IllegalGeneration;

    private OffsetCommitResponse Append(OffsetCommitRequest request, IGroup? group, short apiVersion, CoordinatorResult result)
    {
        long expireTimestampMs =
            request.RetentionTimeMs == BrokerRetention
                ? CommittedOffset.NoExpireTimestamp
                : result.NowMs + Math.Min(request.RetentionTimeMs, long.MaxValue - result.NowMs);
        var response = new OffsetCommitResponse();
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            var topicResponse = new OffsetCommitResponse.OffsetCommitResponseTopic { Name = topic.Name, TopicId = topic.TopicId };
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
            {
                string metadata = partition.CommittedMetadata ?? "";
                ErrorCode error =
                    metadata.Length > config.OffsetMetadataMaxBytes
                        ? ErrorCode.OffsetMetadataTooLarge
                        : group?.CheckPartition(request, topic.TopicId, partition.PartitionIndex, apiVersion) ?? ErrorCode.None;
                if (error == ErrorCode.None && !HasRoom(request.GroupId, topic.Name, partition.PartitionIndex, metadata))
                    error = CoordinatorErrors.NoMemory;
                topicResponse.Partitions.Add(Outcome(partition, error));
                if (error != ErrorCode.None)
                    continue;
                var offset = new CommittedOffset(
                    partition.CommittedOffset,
                    partition.CommittedLeaderEpoch,
                    metadata,
                    result.NowMs,
                    expireTimestampMs,
                    topic.TopicId
                );
                result.Append(GroupRecords.OffsetCommit(request.GroupId, new TopicPartition(topic.Name, partition.PartitionIndex), offset));
            }

            response.Topics.Add(topicResponse);
        }

        return response;
    }

    // An offset that replaces another one is always accepted, unless it has much more metadata.
    private bool HasRoom(string groupId, string topic, int partition, string metadata) =>
        (
            store.Committed.TryGet(groupId, topic, partition, out CommittedOffset? before)
            && metadata.Length <= Math.Max(FreeMetadataLength, before.Metadata.Length)
        ) || context.AdmitsMore();

    // The API has no error for the whole request.
    private static OffsetCommitResponse Refused(OffsetCommitRequest request, ErrorCode error)
    {
        var response = new OffsetCommitResponse();
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            var topicResponse = new OffsetCommitResponse.OffsetCommitResponseTopic { Name = topic.Name, TopicId = topic.TopicId };
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
            {
                topicResponse.Partitions.Add(Outcome(partition, error));
            }

            response.Topics.Add(topicResponse);
        }

        return response;
    }

    private static OffsetCommitResponse.OffsetCommitResponsePartition Outcome(
        OffsetCommitRequest.OffsetCommitRequestPartition partition,
        ErrorCode error
    ) => new() { PartitionIndex = partition.PartitionIndex, ErrorCode = (short)error };
}
