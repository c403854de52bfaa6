using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Describes the errors of ShareFetch and ShareAcknowledge for the users of clients. Apache Kafka describes few of them.</summary>
internal static class ShareErrors
{
    /// <summary>Returns the message for an error of the session; null if there is none.</summary>
    public static string? OfSession(ErrorCode error, string memberId, int epoch) =>
        error switch
        {
            ErrorCode.ShareSessionNotFound =>
                $"Member {memberId} has no share session on this broker. A ShareFetch with epoch 0 begins one.",
            ErrorCode.InvalidShareSessionEpoch =>
                $"{epoch} is not the next epoch of member {memberId}'s share session. A ShareFetch with epoch 0 begins a new session.",
            ErrorCode.ShareSessionLimitReached =>
                "The broker has as many share sessions as group.share.max.share.sessions allows. Others have to end first.",
            _ => null,
        };

    /// <summary>Returns the message for a session with too many partitions.</summary>
    public static string OfLargeSession(string memberId) =>
        $"The share session of member {memberId} has ended, because it had more than {Limits.SessionPartitions} partitions. "
        + "Subscribe to fewer topics, or add members to the group, and restart the consumer.";

    /// <summary>Returns the message for the error of a partition that is read; null if there is none.</summary>
    public static string? OfFetch(ErrorCode error) =>
        error switch
        {
            ErrorCode.GroupIdNotFound =>
                "The share group has no state for this partition: it was deleted, or has not been assigned the partition. "
                    + "Its members have to join again.",
            ErrorCode.TopicAuthorizationFailed => AccessErrors.MessageOf(error, ApiKey.ShareFetch),
            _ => null,
        };

    /// <summary>Returns the message for the error of acknowledgements; null if there is none.</summary>
    public static string? OfAcknowledgement(ErrorCode error) =>
        error switch
        {
            ErrorCode.InvalidRecordState =>
                "The member has not locked all of these records: the lock has expired, or they were acknowledged before.",
            ErrorCode.InvalidRequest => "Acknowledgements need ascending ranges of offsets, and one type for each range or each offset: "
                + "0 gap, 1 accept, 2 release, 3 reject, or with IsRenewAck 4 renew.",
            ErrorCode.TopicAuthorizationFailed => AccessErrors.MessageOf(error, ApiKey.ShareAcknowledge),
            _ => null,
        };
}
