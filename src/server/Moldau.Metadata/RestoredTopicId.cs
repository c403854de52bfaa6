using System.Globalization;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Metadata;

/// <summary>
/// Represents the id and the leader epoch with which a deleted topic returns. A client asks for that with the setting <see cref="Key"/> in
/// CreateTopics; its broker replaces the value by this one, from the backup; the controller uses it and does not store it.
/// </summary>
public readonly record struct RestoredTopicId(Uuid TopicId, int LeaderEpoch)
{
    /// <summary>The name of the setting.</summary>
    public const string Key = "moldau.restore";

    /// <summary>The name of a second setting, with the id of the plan whose shortfalls the client accepts. The broker removes it.</summary>
    public const string AcceptedPlanKey = "moldau.restore.accept";

    /// <summary>
    /// What the leader epoch of a restored partition is above the saved one. The lost cluster may have had later epochs, and clients that
    /// know one of those ignore a leader of an earlier one.
    /// </summary>
    public const int EpochJump = 1000;

    /// <summary>Parses the value that a broker has set. Returns null for any other.</summary>
    public static RestoredTopicId? Parse(string? text) =>
        text?.Split(':') is [var id, var number]
        && Uuid.TryParse(id, out Uuid topicId)
        && topicId.MostSignificant != 0
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
        && epoch < int.MaxValue / 2
            ? new RestoredTopicId(topicId, epoch)
            : null;

    /// <summary>
    /// Checks that a client may restore a topic: create it, and alter the cluster, because it brings back records that were deleted on
    /// purpose.
    /// </summary>
    public static ApiError Authorize(Access access, string topic) =>
        access.Check(ApiKey.CreateTopics, ResourceType.Topic, topic) != ErrorCode.None
            ? ApiError.Refused(ErrorCode.TopicAuthorizationFailed, ApiKey.CreateTopics, topic)
        : access.AllowsOnCluster(AclOperation.Alter) ? ApiError.None
        : new ApiError(ErrorCode.ClusterAuthorizationFailed, "Restoring a topic needs the permission Alter on the cluster.");

    /// <summary>Checks that for the value that a client has given the setting. The audit log gets the topic that it names.</summary>
    public static ApiError Authorize(Access access, string topic, string wanted) =>
        Authorize(
            access with
            {
                AuditDetail = ("source", TopicAtTime.Parse(wanted)?.Topic ?? DeletedTopicName.Parse(wanted, topic).Topic),
            },
            topic
        );

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{TopicId}:{LeaderEpoch}");
}
