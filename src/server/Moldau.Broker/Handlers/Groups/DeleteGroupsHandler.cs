using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>DeleteGroups (key 42, v0-3): deletes groups without members, and their offsets.</summary>
/// <remarks>
/// Errors, per group: GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP, GROUP_DELETION_FAILED, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS,
/// COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DeleteGroupsHandler(GroupCoordinator coordinator, ShareOffsetEditor shareOffsets)
    : ApiHandler<DeleteGroupsRequest, DeleteGroupsResponse>(ApiKey.DeleteGroups, 0, 3)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ILookup<ErrorCode, string> groups = context.Request.GroupsNames.ToLookup(id => context.Check(ResourceType.Group, id));
        // What remains of a share group's offsets then refuses the deletion of the group.
        await shareOffsets.DeleteAllAsync(groups[ErrorCode.None]);
        DeleteGroupsResponse.DeletableGroupResult[] results = await coordinator.Shards.ExecuteForEachAsync(
            [.. groups[ErrorCode.None]],
            ids => (shard, now, token) => shard.DeleteGroups(now, ids, token),
            Refused
        );
        context.Response.Results.AddRange(results);
        context.Response.Results.AddRange(Refusals(groups, Refused));
    }

    private static DeleteGroupsResponse.DeletableGroupResult Refused(string id, ErrorCode error) =>
        new() { GroupId = id, ErrorCode = (short)error };
}
