using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Validates requests before they are routed to a shard. As in Kafka, these errors take precedence over NOT_COORDINATOR and
/// COORDINATOR_LOAD_IN_PROGRESS.
/// </summary>
public static class RequestChecks
{
    /// <summary>
    /// Checks the group id of requests that need one. OffsetCommit, OffsetFetch, DescribeGroups and DeleteGroups accept an empty id, which
    /// very old clients use.
    /// </summary>
    public static ErrorCode GroupId(string groupId) => groupId.Length == 0 ? ErrorCode.InvalidGroupId : ErrorCode.None;

    /// <summary>
    /// Returns whether a string fits into a message. The id of a new member may be too long: it consists of the client's instance id or
    /// client id and a suffix.
    /// </summary>
    internal static bool FitsOnWire(string value) => System.Text.Encoding.UTF8.GetByteCount(value) <= short.MaxValue;

    /// <summary>Checks a JoinGroup's group id and session timeout.</summary>
    public static ErrorCode JoinGroup(JoinGroupRequest request, GroupConfig config)
    {
        if (request.GroupId.Length == 0)
            return ErrorCode.InvalidGroupId;
        bool valid = request.SessionTimeoutMs >= config.MinSessionTimeoutMs && request.SessionTimeoutMs <= config.MaxSessionTimeoutMs;
        return valid ? ErrorCode.None : ErrorCode.InvalidSessionTimeout;
    }

    /// <summary>Checks a ConsumerGroupHeartbeat. Returns the answer if it is invalid, otherwise null.</summary>
    public static ConsumerGroupHeartbeatResponse? ConsumerGroupHeartbeat(
        ConsumerGroupHeartbeatRequest request,
        short apiVersion,
        ConsumerGroupConfig config
    )
    {
        // From v1 on clients choose their id (KIP-1082).
        const short requiresMemberIdSince = 1;
        bool requiresMemberId = apiVersion >= requiresMemberIdSince || request.MemberEpoch is not 0;
        string? objection = request switch
        {
            { MemberId.Length: 0 } when requiresMemberId => "MemberId can't be empty.",
            { GroupId.Length: 0 } => "GroupId can't be empty.",
            { InstanceId.Length: 0 } => "InstanceId can't be empty.",
            { RackId.Length: 0 } => "RackId can't be empty.",
            { MemberEpoch: 0, RebalanceTimeoutMs: -1 } => "RebalanceTimeoutMs must be provided in first request.",
            { MemberEpoch: 0 } when request.TopicPartitions is not { Count: 0 } => "TopicPartitions must be empty when (re-)joining.",
            { MemberEpoch: 0, SubscribedTopicNames: null, SubscribedTopicRegex: null } =>
                "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
            { MemberEpoch: -2, InstanceId: null } => "InstanceId can't be null.",
            { MemberEpoch: < -2 } => "MemberEpoch is invalid.",
            _ => null,
        };
        if (objection is not null)
            return new ConsumerGroupHeartbeatResponse { ErrorCode = (short)ErrorCode.InvalidRequest, ErrorMessage = objection };
        if (request.ServerAssignor is not { } assignor || config.Assignors.Contains(assignor, StringComparer.Ordinal))
            return null;
        return new ConsumerGroupHeartbeatResponse
        {
            ErrorCode = (short)ErrorCode.UnsupportedAssignor,
            ErrorMessage = $"ServerAssignor {assignor} is not supported. Supported assignors: {string.Join(", ", config.Assignors)}.",
        };
    }

    /// <summary>Checks a ShareGroupHeartbeat. Returns what is wrong with it; null if it is valid.</summary>
    public static string? ShareGroupHeartbeat(ShareGroupHeartbeatRequest request) =>
        request switch
        {
            { MemberId.Length: 0 } => "MemberId can't be empty.",
            { GroupId.Length: 0 } => "GroupId can't be empty.",
            { RackId.Length: 0 } => "RackId can't be empty.",
            { MemberEpoch: 0 } when request.SubscribedTopicNames is not { Count: > 0 } =>
                "SubscribedTopicNames must be set in first request.",
            { MemberEpoch: < -1 } => "MemberEpoch is invalid.",
            _ => null,
        };

    /// <summary>Checks a SyncGroup's group id, and that it names the protocol, which is required from v5 on (KIP-559).</summary>
    public static ErrorCode SyncGroup(SyncGroupRequest request, short apiVersion)
    {
        const short protocolSince = 5;
        if (apiVersion >= protocolSince && (request.ProtocolType is null || request.ProtocolName is null))
            return ErrorCode.InconsistentGroupProtocol;
        return GroupId(request.GroupId);
    }
}
