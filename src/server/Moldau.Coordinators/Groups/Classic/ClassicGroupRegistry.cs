using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Represents the classic groups of a shard. They are created from their replayed records when they are first used, and removed with them.
/// </summary>
internal sealed class ClassicGroupRegistry(GroupDirectory directory, OffsetStore offsets, UndoLog undo)
{
    private readonly ReplayedDictionary<string, ClassicGroupRecord> records = new(undo, StringComparer.Ordinal, static (id, record) =>
        StateSizes.Of(id) + record.Bytes
    );
    private readonly Dictionary<string, ClassicGroup> groups = new(StringComparer.Ordinal);

    /// <summary>Gets the records by group id, in no particular order.</summary>
    public IReadOnlyDictionary<string, ClassicGroupRecord> Records => records.Entries;

    /// <summary>Gets an estimate of the memory that the groups with a record take.</summary>
    public long Bytes => records.Bytes;

    /// <summary>Gets the ids of the groups that have been used, in no particular order.</summary>
    public IReadOnlyCollection<string> Ids => groups.Keys;

    /// <summary>
    /// Returns a classic group: one that has a record, or only offsets (of consumers that commit without joining). Null if there is none,
    /// or a group of another type.
    /// </summary>
    public ClassicGroup? Find(string groupId)
    {
        if (groups.TryGetValue(groupId, out ClassicGroup? group))
            return group;
        if (records.Entries.TryGetValue(groupId, out ClassicGroupRecord? record))
        {
            group = new ClassicGroup(groupId);
            group.Restore(record);
        }
        else if (offsets.Has(groupId) && !directory.HasOtherType(groupId))
        {
            group = new ClassicGroup(groupId);
        }

        if (group is not null)
            groups.Add(groupId, group);
        return group;
    }

    /// <summary>Adds a group whose first record is about to be written.</summary>
    public ClassicGroup Create(string groupId, CoordinatorRecord first)
    {
        var group = new ClassicGroup(groupId);
        group.Restore(new ClassicGroupRecord((GroupMetadataValue)first.Value!));
        groups.Add(groupId, group);
        return group;
    }

    /// <summary>Returns whether a group still exists. Another one of the same id may have been created since.</summary>
    public bool IsCurrent(ClassicGroup group) => groups.GetValueOrDefault(group.GroupId) == group;

    /// <summary>Applies the record of a group.</summary>
    public void Replay(string groupId, GroupMetadataValue? value)
    {
        if (value is null)
            Remove(groupId);
        else
            records.Set(groupId, new ClassicGroupRecord(value));
    }

    /// <summary>Removes a group and its record.</summary>
    public void Remove(string groupId)
    {
        if (records.Entries.ContainsKey(groupId))
            records.Remove(groupId);
        if (groups.Remove(groupId, out ClassicGroup? group))
            undo.Add(() => groups.Add(groupId, group));
    }
}
