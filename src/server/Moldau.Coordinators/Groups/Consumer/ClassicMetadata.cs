using Moldau.Coordinators.Groups.Classic;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Converts the metadata of members between the classic and the consumer protocol.</summary>
internal static class ClassicMetadata
{
    public static ConsumerGroupMemberMetadataValue Of(
        ConsumerProtocolSubscription subscription,
        IReadOnlyList<MemberProtocol> protocols,
        string? instanceId,
        RequestOrigin origin,
        int sessionTimeoutMs,
        int rebalanceTimeoutMs
    )
    {
        var classic = new ConsumerGroupMemberMetadataValue.ClassicMemberMetadataEntry { SessionTimeoutMs = sessionTimeoutMs };
        foreach (MemberProtocol protocol in protocols)
        {
            classic.SupportedProtocols.Add(
                new ConsumerGroupMemberMetadataValue.ClassicProtocol { Name = protocol.Name, Metadata = protocol.Metadata }
            );
        }

        return new ConsumerGroupMemberMetadataValue
        {
            InstanceId = instanceId,
            RackId = string.IsNullOrEmpty(subscription.RackId) ? null : subscription.RackId,
            ClientId = origin.ClientId,
            ClientHost = origin.ClientHost,
            SubscribedTopicNames = MemberMetadata.Ordered(subscription.Topics),
            SubscribedTopicRegex = "",
            RebalanceTimeoutMs = rebalanceTimeoutMs,
            ServerAssignor = null,
            ClassicMemberMetadata = classic,
        };
    }

    /// <summary>Returns a member of a classic group.</summary>
    public static ClassicMember ToMember(ConsumerMember member) =>
        new(member.Id, member.InstanceId, member.Metadata.ClientId, member.Metadata.ClientHost, ConsumerSubscription.ProtocolType)
        {
            RebalanceTimeoutMs = member.Metadata.RebalanceTimeoutMs,
            SessionTimeoutMs = member.Metadata.ClassicMemberMetadata!.SessionTimeoutMs,
            Protocols = ProtocolsOf(member),
        };

    public static IReadOnlyList<MemberProtocol> ProtocolsOf(ConsumerMember member) =>
        [
            .. member.Metadata.ClassicMemberMetadata!.SupportedProtocols.Select(static protocol => new MemberProtocol(
                protocol.Name,
                protocol.Metadata
            )),
        ];
}
