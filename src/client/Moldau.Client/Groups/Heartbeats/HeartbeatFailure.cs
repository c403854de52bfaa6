using Moldau.Protocol;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Defines what the failure of a heartbeat means for the member.</summary>
internal enum HeartbeatFailure
{
    /// <summary>The failure may pass: the next heartbeat is sent after a pause.</summary>
    Temporary,

    /// <summary>The caller has to know, but the member stays in the group.</summary>
    Reported,

    /// <summary>The coordinator has removed the member, which has lost its partitions and joins again.</summary>
    Lost,

    /// <summary>Another consumer with the same instance id has replaced the member.</summary>
    Fenced,

    /// <summary>The instance id still belongs to another member, which may be this consumer before its restart.</summary>
    Unreleased,

    /// <summary>The group does not accept the member.</summary>
    Refused,
}

/// <summary>Reads the error codes of heartbeats.</summary>
internal static class HeartbeatErrors
{
    /// <summary>Returns what a failure means.</summary>
    /// <param name="failure">The exception.</param>
    /// <param name="isJoining">Whether the heartbeat was the first one of a member.</param>
    public static HeartbeatFailure Read(KafkaException failure, bool isJoining) =>
        failure.Code switch
        {
            ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId => isJoining ? HeartbeatFailure.Temporary : HeartbeatFailure.Lost,
            // The coordinator deletes a group when it has removed the last member.
            ErrorCode.GroupIdNotFound => isJoining ? HeartbeatFailure.Refused : HeartbeatFailure.Lost,
            ErrorCode.FencedInstanceId => HeartbeatFailure.Fenced,
            ErrorCode.UnreleasedInstanceId => HeartbeatFailure.Unreleased,
            ErrorCode.TopicAuthorizationFailed => HeartbeatFailure.Reported,
            ErrorCode.UnknownServerError => HeartbeatFailure.Temporary,
            _ => failure.IsRetriable ? HeartbeatFailure.Temporary : HeartbeatFailure.Refused,
        };
}
