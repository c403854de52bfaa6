using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Represents the parameters of a JoinGroup request, copied because members keep them longer than the request exists.</summary>
internal sealed class JoinParameters
{
    /// <summary>The first version in which a client has to join again with the member id that it is given (KIP-394).</summary>
    private const short RequiresKnownMemberIdSince = 4;

    public JoinParameters(JoinGroupRequest request, RequestOrigin origin, string memberIdSuffix, ReplyToken token)
    {
        GroupId = request.GroupId;
        MemberId = request.MemberId;
        GroupInstanceId = request.GroupInstanceId;
        ProtocolType = request.ProtocolType;
        SessionTimeoutMs = request.SessionTimeoutMs;

        // Version 0 has no rebalance timeout.
        RebalanceTimeoutMs = origin.ApiVersion == 0 ? request.SessionTimeoutMs : request.RebalanceTimeoutMs;
        Reason = string.IsNullOrEmpty(request.Reason) ? null : request.Reason;
        Origin = origin;
        Token = token;
        MemberIdSuffix = memberIdSuffix;

        // Drops repeated names, which would count as further members that support the protocol.
        var protocols = new List<MemberProtocol>(request.Protocols.Count);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (JoinGroupRequest.JoinGroupRequestProtocol protocol in request.Protocols)
        {
            if (names.Add(protocol.Name))
                protocols.Add(new MemberProtocol(protocol.Name, protocol.Metadata));
        }

        Protocols = protocols;
    }

    public string GroupId { get; }

    public string MemberId { get; }

    public string? GroupInstanceId { get; }

    public string ProtocolType { get; }

    public IReadOnlyList<MemberProtocol> Protocols { get; }

    public int SessionTimeoutMs { get; }

    public int RebalanceTimeoutMs { get; }

    /// <summary>Gets why the client joins, in its own words (KIP-800); null if it does not say.</summary>
    public string? Reason { get; }

    public RequestOrigin Origin { get; }

    public ReplyToken Token { get; }

    public string MemberIdSuffix { get; }

    /// <summary>Gets whether the client has no member id yet.</summary>
    public bool IsUnknownMember => MemberId.Length == 0;

    public bool RequiresKnownMemberId => Origin.ApiVersion >= RequiresKnownMemberIdSince;

    /// <summary>Gets the id for a new member: its instance id or client id, and the random suffix.</summary>
    public string NewMemberId => $"{GroupInstanceId ?? Origin.ClientId}-{MemberIdSuffix}";
}
