using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Creates and compares the metadata that members send with their heartbeats.</summary>
internal static class MemberMetadata
{
    /// <summary>Returns the metadata of a member after a heartbeat, which has only what has changed.</summary>
    public static ConsumerGroupMemberMetadataValue Update(
        ConsumerGroupMemberMetadataValue? former,
        ConsumerGroupHeartbeatRequest request,
        RequestOrigin origin
    ) =>
        new()
        {
            InstanceId = request.InstanceId ?? former?.InstanceId,
            RackId = request.RackId ?? former?.RackId,
            ClientId = origin.ClientId,
            ClientHost = origin.ClientHost,
            SubscribedTopicNames = request.SubscribedTopicNames is { } names ? Ordered(names) : former?.SubscribedTopicNames ?? [],
            SubscribedTopicRegex = request.SubscribedTopicRegex ?? former?.SubscribedTopicRegex ?? "",
            RebalanceTimeoutMs = request.RebalanceTimeoutMs >= 0 ? request.RebalanceTimeoutMs : former?.RebalanceTimeoutMs ?? -1,
            ServerAssignor = request.ServerAssignor ?? former?.ServerAssignor,
            ClassicMemberMetadata = null,
        };

    /// <summary>Returns names in the order of the records, without duplicates.</summary>
    public static MessageArray<string> Ordered(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    public static bool AreSame(ConsumerGroupMemberMetadataValue one, ConsumerGroupMemberMetadataValue other) =>
        one.InstanceId == other.InstanceId
        && one.RackId == other.RackId
        && one.ClientId == other.ClientId
        && one.ClientHost == other.ClientHost
        && one.SubscribedTopicRegex == other.SubscribedTopicRegex
        && one.RebalanceTimeoutMs == other.RebalanceTimeoutMs
        && one.ServerAssignor == other.ServerAssignor
        && (
            ReferenceEquals(one.SubscribedTopicNames, other.SubscribedTopicNames)
            || one.SubscribedTopicNames.SequenceEqual(other.SubscribedTopicNames)
        )
        && AreSame(one.ClassicMemberMetadata, other.ClassicMemberMetadata);

    private static bool AreSame(
        ConsumerGroupMemberMetadataValue.ClassicMemberMetadataEntry? one,
        ConsumerGroupMemberMetadataValue.ClassicMemberMetadataEntry? other
    )
    {
        if (one is null || other is null)
            return one is null && other is null;
        return one.SessionTimeoutMs == other.SessionTimeoutMs
            && one.SupportedProtocols.Select(static protocol => protocol.Name)
                .SequenceEqual(other.SupportedProtocols.Select(static protocol => protocol.Name))
            && one.SupportedProtocols.Zip(other.SupportedProtocols)
                .All(static pair => pair.First.Metadata.AsSpan().SequenceEqual(pair.Second.Metadata));
    }
}
