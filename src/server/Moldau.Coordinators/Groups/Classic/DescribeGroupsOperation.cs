using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Handles DescribeGroups for one group: the members and assignments of a classic group. Groups of other types are not found.
/// </summary>
internal sealed class DescribeGroupsOperation(GroupDirectory directory, ClassicGroupRegistry groups)
{
    /// <summary>The first version in which an unknown group is an error (KIP-1043). Earlier ones describe it as dead.</summary>
    private const short NotFoundSince = 6;

    public DescribeGroupsResponse.DescribedGroup Describe(string groupId, short apiVersion)
    {
        if (groups.Find(groupId) is { } group)
            return Describe(group);
        IGroup? other = directory.Find(groupId);
        var unknown = new DescribeGroupsResponse.DescribedGroup { GroupId = groupId, GroupState = nameof(ClassicGroupState.Dead) };
        if (apiVersion < NotFoundSince)
            return unknown;
        unknown.ErrorCode = (short)ErrorCode.GroupIdNotFound;
        unknown.ErrorMessage = other is null ? $"Group {groupId} not found." : $"Group {groupId} is not a classic group.";
        return unknown;
    }

    public static DescribeGroupsResponse.DescribedGroup Refused(string groupId, ErrorCode error) =>
        new() { GroupId = groupId, ErrorCode = (short)error };

    private static DescribeGroupsResponse.DescribedGroup Describe(ClassicGroup group)
    {
        bool stable = group.State == ClassicGroupState.Stable;
        var described = new DescribeGroupsResponse.DescribedGroup
        {
            GroupId = group.GroupId,
            GroupState = group.State.ToString(),
            ProtocolType = group.ProtocolType ?? "",
            ProtocolData = stable ? group.ProtocolName ?? "" : "",
        };
        foreach (ClassicMember member in group.Members)
        {
            described.Members.Add(
                new DescribeGroupsResponse.DescribedGroupMember
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.GroupInstanceId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,

                    // Only a stable group has a protocol, by which the member's subscription is selected.
                    MemberMetadata = stable ? member.Metadata(group.ProtocolName!) : [],
                    MemberAssignment = member.Assignment,
                }
            );
        }

        return described;
    }
}
