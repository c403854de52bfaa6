using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>ListGroups (key 16, v0-5): lists the groups of all types that this node coordinates and the client may describe.</summary>
/// <remarks>
/// v4 filter by state (KIP-518); v5 filter by type (KIP-848). Errors: COORDINATOR_LOAD_IN_PROGRESS while a partition of
/// <c>__consumer_offsets</c> is being loaded.
/// </remarks>
internal sealed class ListGroupsHandler(GroupCoordinator coordinator)
    : ApiHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, 0, 5)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        string[] states = [.. context.Request.StatesFilter],
            types = [.. context.Request.TypesFilter];
        IReadOnlyList<ShardListing> listings = await coordinator.Shards.ExecuteOnAllAsync(
            (shard, now, token) => shard.ListGroups(now, states, types, token),
            error => new ShardListing([], error)
        );

        // NOT_COORDINATOR: another node has just become the leader of the partition, and lists its groups.
        ShardListing? failed = listings.FirstOrDefault(listing => listing.Error is not (ErrorCode.None or ErrorCode.NotCoordinator));
        if (failed is not null)
        {
            context.Response.ErrorCode = (short)failed.Error;
            return;
        }

        bool seesAll = context.Access.AllowsAll(Key, ResourceType.Group);
        Access access = context.Access with { IsQuiet = true };
        foreach (ShardListing listing in listings)
        {
            context.Response.Groups.AddRange(
                listing.Groups.Where(group => seesAll || access.Check(Key, ResourceType.Group, group.GroupId) == ErrorCode.None)
            );
        }
    }
}
