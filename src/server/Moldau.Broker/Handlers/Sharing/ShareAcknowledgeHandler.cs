using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>ShareAcknowledge (key 79, v1-2): a member of a share group accepts, releases or rejects records that it has received (KIP-932).</summary>
/// <remarks>
/// v2 extends locks (KIP-1222). Answered when the new state is committed. Errors: UNSUPPORTED_VERSION (share groups are disabled),
/// INVALID_REQUEST, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, GROUP_AUTHORIZATION_FAILED. By partition: INVALID_RECORD_STATE (the
/// member does not have the lock any more), INVALID_REQUEST, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER,
/// COORDINATOR_NOT_AVAILABLE, TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class ShareAcknowledgeHandler(
    ShareSessionTable sessions,
    ShareAcknowledgements acknowledgements,
    ShareGroupSettings settings,
    PartitionFinder partitions,
    MetadataCache metadata
) : ApiHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(ApiKey.ShareAcknowledge, 1, 2)
{
    private const int FinalEpoch = -1;

    protected internal override async ValueTask HandleAsync(Context context)
    {
        ShareAcknowledgeRequest request = context.Request;
        ApiError error = context.CheckMember(metadata, request.GroupId, request.MemberId);
        ShareSession? session = null;
        if (!error.IsFailure)
            error = FindSession(context, out session);
        (context.Response.ErrorCode, context.Response.ErrorMessage) = ((short)error.Code, error.Message);
        if (error.IsFailure)
            return;
        context.Response.AcquisitionLockTimeoutMs = settings.Of(request.GroupId!).Limits.LockDurationMs;
        List<(SharePartitionKey Key, Task<ErrorCode> Error)> running =
        [
            .. from topic in request.Topics
            from partition in topic.Partitions
            let key = new SharePartitionKey(request.GroupId!, topic.TopicId, partition.PartitionIndex)
            select (key, acknowledgements.AcknowledgeAsync(context, request.MemberId!, key, Read(partition), request.IsRenewAck)),
        ];
        foreach ((SharePartitionKey key, Task<ErrorCode> task) in running)
            Add(context, key, await task);
        if (request.ShareSessionEpoch == FinalEpoch)
            sessions.End(session!);
    }

    private ApiError FindSession(Context context, out ShareSession? session)
    {
        ShareAcknowledgeRequest request = context.Request;
        session = null;
        (string memberId, int epoch) = (request.MemberId!, request.ShareSessionEpoch);
        // Only a fetch begins a session.
        ErrorCode error =
            epoch == 0
                ? ErrorCode.InvalidShareSessionEpoch
                : sessions.Use(request.GroupId!, memberId, epoch, static _ => { }, context.Cancellation, out session);
        return new ApiError(error, ShareErrors.OfSession(error, memberId, epoch));
    }

    private static List<Acknowledgement> Read(ShareAcknowledgeRequest.AcknowledgePartition partition) =>
        [
            .. partition.AcknowledgementBatches.Select(static batch =>
                ShareAcknowledgements.Read(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes, batch.Cause)
            ),
        ];

    private void Add(Context context, SharePartitionKey key, ErrorCode error)
    {
        ShareAcknowledgeResponse response = context.Response;
        if (response.Responses.Count == 0 || response.Responses[^1].TopicId != key.TopicId)
            response.Responses.Add().TopicId = key.TopicId;
        ShareAcknowledgeResponse.PartitionData partition = response.Responses[^1].Partitions.Add();
        partition.PartitionIndex = key.Partition;
        (partition.ErrorCode, partition.ErrorMessage) = ((short)error, ShareErrors.OfAcknowledgement(error));
        if (error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch))
            return;
        (BrokerId leader, LeaderEpoch epoch) = partitions.LeaderOf(key.TopicId, key.Partition);
        (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (leader, epoch);
        if (
            response.NodeEndpoints.Any(known => known.NodeId == leader)
            || metadata.Reach(leader, context.Connection.Listener.Name) is not { } endpoint
        )
            return;
        ShareAcknowledgeResponse.NodeEndpoint node = response.NodeEndpoints.Add();
        (node.NodeId, node.Host, node.Port) = (leader, endpoint.Host, endpoint.Port);
        node.Rack = metadata.Image.Cluster.Broker(leader)?.Rack;
    }
}
