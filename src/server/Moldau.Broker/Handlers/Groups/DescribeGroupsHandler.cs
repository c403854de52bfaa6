using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeGroups (key 15, v0-6): returns the state, members and assignments of classic groups.</summary>
/// <remarks>
/// v3 authorized operations (KIP-430); v4 instance ids; v6 GROUP_ID_NOT_FOUND with a message (KIP-1043); earlier versions describe an
/// unknown group as dead. Other errors by group: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE,
/// GROUP_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DescribeGroupsHandler(GroupCoordinator coordinator)
    : ApiHandler<DescribeGroupsRequest, DescribeGroupsResponse>(ApiKey.DescribeGroups, 0, 6)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        RequestOrigin origin = RequestOriginFactory.Of(context);
        ILookup<ErrorCode, string> asked = context.Request.Groups.ToLookup(id => context.Check(ResourceType.Group, id));
        context.Response.Groups.AddRange(Refusals(asked, Refused));
        DescribeGroupsResponse.DescribedGroup[] groups = await coordinator.Shards.ExecuteForEachAsync(
            [.. asked[ErrorCode.None]],
            ids => (shard, now, token) => shard.Classic.DescribeGroups(now, ids, origin, token),
            Refused
        );
        foreach (DescribeGroupsResponse.DescribedGroup group in groups)
        {
            if (context.Request.IncludeAuthorizedOperations && group.ErrorCode == (short)ErrorCode.None)
                group.AuthorizedOperations = AuthorizedOperations.Of(context.Access, ResourceType.Group, group.GroupId);
            context.Response.Groups.Add(group);
        }
    }

    private static DescribeGroupsResponse.DescribedGroup Refused(string id, ErrorCode error) =>
        new() { GroupId = id, ErrorCode = (short)error };
}
