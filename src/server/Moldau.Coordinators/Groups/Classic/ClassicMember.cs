using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Represents a protocol that a member supports: the name of an assignor in consumer groups, with the member's subscription.
/// </summary>
internal readonly record struct MemberProtocol(string Name, byte[] Metadata);

/// <summary>Represents a member of a classic group, with its parked requests.</summary>
internal sealed class ClassicMember(string memberId, string? groupInstanceId, string clientId, string clientHost, string protocolType)
{
    public string MemberId { get; } = memberId;

    /// <summary>Gets the instance id of a static member (KIP-345), or null.</summary>
    public string? GroupInstanceId { get; } = groupInstanceId;

    public string ClientId { get; } = clientId;

    public string ClientHost { get; } = clientHost;

    public string ProtocolType { get; } = protocolType;

    public int RebalanceTimeoutMs { get; set; }

    public int SessionTimeoutMs { get; set; }

    /// <summary>Gets or sets the protocols that the member supports, in order of preference.</summary>
    public IReadOnlyList<MemberProtocol> Protocols { get; set; } = [];

    public byte[] Assignment { get; set; } = [];

    /// <summary>Gets or sets the parked JoinGroup.</summary>
    public ReplyToken? AwaitingJoin { get; set; }

    /// <summary>Gets or sets the parked SyncGroup.</summary>
    public ReplyToken? AwaitingSync { get; set; }

    /// <summary>
    /// Gets or sets whether the member's first JoinGroup is unanswered. It does not know its id until then, and cannot send heartbeats.
    /// </summary>
    public bool IsNew { get; set; }

    public bool IsStatic => GroupInstanceId is not null;

    public NamedMember Named => new(MemberId, GroupInstanceId, ClientId, ClientHost);

    /// <summary>
    /// Gets whether a parked request keeps the session alive. That of a new member does not, because its client may have disconnected.
    /// </summary>
    public bool HasLiveRequest => !IsNew && (AwaitingJoin is not null || AwaitingSync is not null);

    /// <summary>Returns whether the member's protocols are these, in the same order and with the same subscriptions.</summary>
    public bool HasProtocols(IReadOnlyList<MemberProtocol> protocols)
    {
        if (protocols.Count != Protocols.Count)
            return false;
        for (int i = 0; i < protocols.Count; i++)
        {
            if (protocols[i].Name != Protocols[i].Name || !protocols[i].Metadata.AsSpan().SequenceEqual(Protocols[i].Metadata))
                return false;
        }

        return true;
    }

    /// <summary>Returns the member's subscription for the group's protocol.</summary>
    public byte[] Metadata(string protocolName)
    {
        foreach (MemberProtocol protocol in Protocols)
        {
            if (protocol.Name == protocolName)
                return protocol.Metadata;
        }

        Invariant.That(false, "every member supports the protocol of its group");
        return [];
    }

    /// <summary>Returns the protocol that the member prefers among those that all members support.</summary>
    public string Vote(Func<string, bool> isCandidate)
    {
        foreach (MemberProtocol protocol in Protocols)
        {
            if (isCandidate(protocol.Name))
                return protocol.Name;
        }

        Invariant.That(false, "all members have a protocol in common");
        return "";
    }

    /// <summary>Returns a copy with another id, without parked requests.</summary>
    public ClassicMember WithId(string memberId) =>
        new(memberId, GroupInstanceId, ClientId, ClientHost, ProtocolType)
        {
            RebalanceTimeoutMs = RebalanceTimeoutMs,
            SessionTimeoutMs = SessionTimeoutMs,
            Protocols = Protocols,
            Assignment = Assignment,
        };
}
