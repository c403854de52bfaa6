using Moldau.Protocol;

namespace Moldau.Coordinators.Runtime;

/// <summary>Translates errors of a coordinator's log into errors that its clients know.</summary>
public static class CoordinatorErrors
{
    /// <summary>The error for state that the node has no memory for. Clients retry after a pause, and keep their coordinator.</summary>
    public const ErrorCode NoMemory = ErrorCode.CoordinatorLoadInProgress;

    /// <summary>The message for <see cref="NoMemory"/>, in the responses that have one.</summary>
    public const string NoMemoryMessage =
        "The coordinator has no memory for more state. The request is accepted once other state has expired.";

    /// <summary>
    /// Returns the error that a client gets when the write of its operation fails. Clients of a coordinator retry on no errors of a
    /// partition.
    /// </summary>
    public static ErrorCode FromLog(ErrorCode error) =>
        error switch
        {
            ErrorCode.UnknownTopicOrPartition
            or ErrorCode.NotEnoughReplicas
            or ErrorCode.NotEnoughReplicasAfterAppend
            or ErrorCode.RequestTimedOut => ErrorCode.CoordinatorNotAvailable,
            ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError => ErrorCode.NotCoordinator,
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidFetchSize => ErrorCode.UnknownServerError,
            _ => error,
        };
}
