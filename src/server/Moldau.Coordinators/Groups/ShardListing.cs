using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>Represents the groups of one shard in the answer to ListGroups.</summary>
/// <param name="Groups">The groups, ordered by id.</param>
/// <param name="Error">The error if they cannot be listed.</param>
public sealed record ShardListing(IReadOnlyList<ListGroupsResponse.ListedGroup> Groups, ErrorCode Error);
