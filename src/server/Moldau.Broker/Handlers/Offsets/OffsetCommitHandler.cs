using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Insight;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Offsets;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>OffsetCommit (key 8, v2-10): stores the offsets that a consumer has reached; answered when they are committed.</summary>
/// <remarks>
/// v2-4 retention time; v6 leader epochs; v7 static members; v9 member epochs (KIP-848); v10 topics by id. Errors, all per partition:
/// UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, OFFSET_METADATA_TOO_LARGE, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION,
/// REBALANCE_IN_PROGRESS, GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE,
/// GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED. An error of one partition does not affect the others.
/// </remarks>
internal sealed class OffsetCommitHandler(
    GroupCoordinator coordinator,
    GroupTopics topics,
    TableChangeAudit tables,
    CommitOverlaps overlaps
) : ApiHandler<OffsetCommitRequest, OffsetCommitResponse>(ApiKey.OffsetCommit, 2, 10)
{
    private readonly OffsetCommitFilter filter = new(topics, ApiKey.OffsetCommit, tables);

    protected internal override async ValueTask HandleAsync(Context context)
    {
        ErrorCode refusal = context.Check(ResourceType.Group, context.Request.GroupId);
        if (refusal != ErrorCode.None)
        {
            context.Response.Topics.AddRange(OffsetCommitFilter.Refused(context.Request, refusal).Topics);
            return;
        }

        var response = new OffsetCommitAnswer(context.Response);
        bool byId = context.Version >= GroupTopics.ByIdSince;
        OffsetCommitRequest existing = filter.SelectExisting(context.Access, context.Request, byId, response);
        if (existing.Topics.Count == 0)
            return;
        context.Connection.Usage?.Commits(existing.GroupId);
        RequestOrigin origin = RequestOriginFactory.Of(context);
        OffsetCommitResponse answer = await coordinator.Shards.ExecuteAsync(
            existing.GroupId,
            (shard, now, token) => shard.Offsets.OffsetCommit(now, existing, origin, token),
            error => OffsetCommitFilter.Refused(existing, error)
        );
        tables.Record(context.Access, context.ClientId, existing, answer);
        if (OffsetRequests.IsFromOutside(existing) && context.Connection.Usage is { } usage)
            overlaps.Record(usage, existing.GroupId, answer);
        response.Merge(answer);
    }
}
