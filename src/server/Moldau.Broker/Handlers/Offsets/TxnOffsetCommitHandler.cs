using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// TxnOffsetCommit (key 28, v0-6): stores the offsets that a consumer has reached as part of a transaction. They take effect when it is
/// committed.
/// </summary>
/// <remarks>
/// v2 leader epochs; v3 members and generations (KIP-447); v4 TRANSACTION_ABORTABLE; v5 adds the offsets to the transaction (KIP-890); v6
/// topics by id. Errors, all per partition: those of OffsetCommit, INVALID_GROUP_ID, those of <see cref="OffsetVerification"/>, and
/// TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class TxnOffsetCommitHandler(GroupCoordinator groups, GroupTopics topics, OffsetVerification verification)
    : ApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(ApiKey.TxnOffsetCommit, 0, 6)
{
    private const short LoadingSince = 2,
        ByIdSince = 6;

    private readonly OffsetCommitFilter filter = new(topics, ApiKey.TxnOffsetCommit);

    protected internal override async ValueTask HandleAsync(Context context)
    {
        OffsetCommitRequest request = ToOffsetCommit(context.Request);
        ErrorCode refusal = context.Check(ResourceType.TransactionalId, context.Request.TransactionalId);
        if (refusal == ErrorCode.None)
            refusal = context.CheckGroup(request.GroupId);
        if (refusal != ErrorCode.None)
        {
            Fill(context, OffsetCommitFilter.Refused(request, refusal));
            return;
        }

        var answer = new OffsetCommitAnswer(new OffsetCommitResponse());
        OffsetCommitRequest existing = filter.SelectExisting(context.Access, request, byId: context.Version >= ByIdSince, answer);
        if (existing.Topics.Count > 0)
            answer.Merge(await CommitAsync(context, existing));
        Fill(context, answer.Response);
    }

    private async Task<OffsetCommitResponse> CommitAsync(Context context, OffsetCommitRequest existing)
    {
        (ErrorCode error, TransactionalWrite transaction) = await verification.VerifyAsync(context.Request, context.Version);
        if (error != ErrorCode.None)
            return OffsetCommitFilter.Refused(existing, error);
        context.Connection.Usage?.Commits(context.Request.GroupId);
        context.Connection.Usage?.Uses(context.Request.TransactionalId);
        RequestOrigin origin = RequestOriginFactory.Of(context);
        return await groups.Shards.ExecuteAsync(
            existing.GroupId,
            (shard, now, token) => shard.Offsets.TxnOffsetCommit(now, existing, transaction, origin, token),
            failure => OffsetCommitFilter.Refused(existing, failure)
        );
    }

    private static OffsetCommitRequest ToOffsetCommit(TxnOffsetCommitRequest request)
    {
        var commit = new OffsetCommitRequest
        {
            GroupId = request.GroupId,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            GenerationIdOrMemberEpoch = request.GenerationIdOrMemberEpoch,
        };
        foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic asked in request.Topics)
        {
            OffsetCommitRequest.OffsetCommitRequestTopic topic = commit.Topics.Add();
            topic.Name = asked.Name;
            topic.TopicId = asked.TopicId;
            foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition offset in asked.Partitions)
            {
                OffsetCommitRequest.OffsetCommitRequestPartition partition = topic.Partitions.Add();
                partition.PartitionIndex = offset.PartitionIndex;
                partition.CommittedOffset = offset.CommittedOffset;
                partition.CommittedLeaderEpoch = offset.CommittedLeaderEpoch;
                partition.CommittedMetadata = offset.CommittedMetadata;
            }
        }

        return commit;
    }

    // Java producers before version 2.0 fail at COORDINATOR_LOAD_IN_PROGRESS (KAFKA-7296).
    private static void Fill(Context context, OffsetCommitResponse response)
    {
        foreach (OffsetCommitResponse.OffsetCommitResponseTopic answered in response.Topics)
        {
            TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic topic = context.Response.Topics.Add();
            topic.Name = answered.Name;
            topic.TopicId = answered.TopicId;
            foreach (OffsetCommitResponse.OffsetCommitResponsePartition outcome in answered.Partitions)
            {
                bool isLoading = outcome.ErrorCode == (short)ErrorCode.CoordinatorLoadInProgress;
                TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition partition = topic.Partitions.Add();
                partition.PartitionIndex = outcome.PartitionIndex;
                partition.ErrorCode =
                    isLoading && context.Version < LoadingSince ? (short)ErrorCode.CoordinatorNotAvailable : outcome.ErrorCode;
            }
        }
    }
}
