using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups;

/// <summary>Handles ListGroups for one shard. Filters by state (KIP-518) and type (KIP-848) ignore case.</summary>
internal sealed class ListGroupsOperation(GroupDirectory directory)
{
    public IReadOnlyList<ListGroupsResponse.ListedGroup> List(IEnumerable<string> statesFilter, IEnumerable<string> typesFilter)
    {
        var states = new HashSet<string>(statesFilter.Select(name => name.Trim()), StringComparer.OrdinalIgnoreCase);
        var types = new HashSet<string>(typesFilter.Select(name => name.Trim()), StringComparer.OrdinalIgnoreCase);
        var listed = new List<ListGroupsResponse.ListedGroup>();
        foreach (string groupId in directory.Ids())
        {
            IGroup group = directory.Find(groupId)!;
            if ((states.Count == 0 || states.Contains(group.State)) && (types.Count == 0 || types.Contains(group.Type.Name())))
                listed.Add(Entry(group));
        }

        return listed;
    }

    private static ListGroupsResponse.ListedGroup Entry(IGroup group) =>
        new()
        {
            GroupId = group.GroupId,
            ProtocolType = group.ProtocolType,
            GroupState = group.State,
            GroupType = group.Type.Name(),
        };
}
