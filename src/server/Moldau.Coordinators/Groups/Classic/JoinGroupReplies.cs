using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>Creates responses to JoinGroup.</summary>
public static class JoinGroupReplies
{
    /// <summary>The member id of a client that has none yet.</summary>
    public const string UnknownMemberId = "";

    /// <summary>Returns the response with an error.</summary>
    public static JoinGroupResponse Refused(string memberId, ErrorCode error) =>
        new()
        {
            MemberId = memberId,
            ErrorCode = (short)error,
            ProtocolName = null,
        };

    /// <summary>
    /// Returns the current generation. The leader also gets the subscriptions of all members, from which it computes the assignment.
    /// </summary>
    internal static JoinGroupResponse Joined(ClassicGroup group, string memberId) =>
        Joined(group, memberId, group.LeaderId, group.IsLeader(memberId));

    /// <summary>
    /// Returns the current generation, with another leader id or without the members: a static leader that returns does not have to assign
    /// again.
    /// </summary>
    internal static JoinGroupResponse Joined(ClassicGroup group, string memberId, string? leaderId, bool listMembers)
    {
        var response = new JoinGroupResponse
        {
            GenerationId = group.Generation,
            ProtocolType = group.ProtocolType,
            ProtocolName = group.ProtocolName,
            Leader = leaderId ?? "",
            MemberId = memberId,
        };
        if (!listMembers)
            return response;
        Invariant.That(group.State is ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable);
        foreach (ClassicMember member in group.Members)
        {
            response.Members.Add(
                new JoinGroupResponse.JoinGroupResponseMember
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                    Metadata = member.Metadata(group.ProtocolName!),
                }
            );
        }

        return response;
    }
}
