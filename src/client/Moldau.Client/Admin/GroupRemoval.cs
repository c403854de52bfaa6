using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Client.Admin;

/// <summary>Removes members from groups (LeaveGroup, KIP-345).</summary>
internal sealed class GroupRemoval(AdminRequests requests)
{
    private const short FirstVersionOfSeveral = 3;

    /// <summary>Removes members with a permanent name.</summary>
    public Task<IReadOnlyList<ItemResult>> RemoveAsync(
        string group,
        IEnumerable<string> instances,
        string? reason,
        CancellationToken cancellation
    ) => SendAsync(group, [.. instances.Select(instance => (MemberId: "", (string?)instance))], reason, cancellation);

    /// <summary>Removes members that were described before.</summary>
    public Task<IReadOnlyList<ItemResult>> RemoveAsync(
        string group,
        IEnumerable<MemberDescription> members,
        string? reason,
        CancellationToken cancellation
    ) =>
        SendAsync(
            group,
            // The name of a static member stays, when it joins again meanwhile with another id.
            [.. members.Select(static member => (member.InstanceId is null ? member.Id : "", member.InstanceId))],
            reason,
            cancellation
        );

    private async Task<IReadOnlyList<ItemResult>> SendAsync(
        string group,
        IReadOnlyList<(string MemberId, string? Instance)> members,
        string? reason,
        CancellationToken cancellation
    )
    {
        if (members.Count == 0)
            return [];
        LeaveGroupResponse response = await requests.CoordinatorAsync(
            $"members of group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.LeaveGroup,
            version => Request(group, members, reason, version),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return
        [
            .. response.Members.Select(static member => ToResult(member.GroupInstanceId ?? member.MemberId, (ErrorCode)member.ErrorCode)),
        ];
    }

    private static ItemResult ToResult(string name, ErrorCode error) =>
        new(name, error, error == ErrorCode.None ? null : AccessErrors.Explain(error, ApiKey.LeaveGroup));

    private static LeaveGroupRequest Request(
        string group,
        IReadOnlyList<(string MemberId, string? Instance)> members,
        string? reason,
        short version
    )
    {
        if (version < FirstVersionOfSeveral)
            throw new UnsupportedApiException(ApiKey.LeaveGroup, "the broker cannot remove members for others");
        var request = new LeaveGroupRequest { GroupId = group };
        foreach ((string memberId, string? instance) in members)
        {
            LeaveGroupRequest.MemberIdentity member = request.Members.Add();
            member.MemberId = memberId;
            member.GroupInstanceId = instance;
            member.Reason = reason ?? "removed by an administrator";
        }

        return request;
    }
}
