using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups;

/// <summary>
/// Finds the groups of a shard by id, whatever their protocol. An id belongs to the protocol of its last record: when a group changes its
/// protocol, records of the former one may still be in the log.
/// </summary>
internal sealed class GroupDirectory(OffsetStore offsets, IShardContext context, UndoLog undo)
{
    /// <summary>Gets the number of members whose heartbeat interval the coordinator decides.</summary>
    public MemberCensus Members { get; } = new(undo);

    /// <summary>Gets or sets the protocols. The last one gets the ids that have only offsets.</summary>
    public IReadOnlyList<IGroupProtocol> Protocols { get; set; } = [];

    /// <summary>Returns a group; null if there is neither a record nor an offset with its id.</summary>
    public IGroup? Find(string groupId)
    {
        foreach (IGroupProtocol protocol in Protocols)
        {
            if (protocol.Find(groupId) is { } group)
                return group;
        }

        return null;
    }

    /// <summary>Returns the refusal of a group that does not exist, if the node has no memory for it; otherwise null.</summary>
    public Refusal? RefuseNew(string groupId) =>
        Find(groupId) is not null || context.AdmitsNew()
            ? null
            : new Refusal(CoordinatorErrors.NoMemory, CoordinatorErrors.NoMemoryMessage);

    /// <summary>Returns whether a protocol other than the last one has a group.</summary>
    public bool HasOtherType(string groupId)
    {
        for (int i = 0; i < Protocols.Count - 1; i++)
        {
            if (Protocols[i].Find(groupId) is not null)
                return true;
        }

        return false;
    }

    /// <summary>Returns the ids of all groups in ordinal order.</summary>
    public IReadOnlyCollection<string> Ids()
    {
        var ids = new SortedSet<string>(StringComparer.Ordinal);
        foreach (IGroupProtocol protocol in Protocols)
            ids.UnionWith(protocol.Ids);
        ids.UnionWith(offsets.Groups());
        return ids;
    }

    /// <summary>Applies a record of a group.</summary>
    public void Replay(CoordinatorRecord record)
    {
        foreach (IGroupProtocol protocol in Protocols)
        {
            if (protocol.Replay(record) is not { } groupId)
                continue;
            if (record.Value is not null)
                ForgetExceptIn(protocol, groupId);
            return;
        }
    }

    private void ForgetExceptIn(IGroupProtocol owner, string groupId)
    {
        foreach (IGroupProtocol protocol in Protocols)
        {
            if (protocol != owner)
                protocol.Forget(groupId);
        }
    }
}
