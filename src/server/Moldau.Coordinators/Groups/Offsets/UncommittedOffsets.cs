using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>
/// Represents the changes of offsets whose records are not committed yet. The offsets before them are kept until then, for clients that do
/// not wait for the commit.
/// </summary>
/// <remarks>
/// Records that a former leader has left above the high watermark are different: it may have acknowledged them, so that neither the offsets
/// before them nor those after them can be returned until they are committed.
/// </remarks>
/// <param name="latest">The offsets with all changes.</param>
/// <param name="undo">The undo log, which records while this leader writes, and not while the partition is loaded.</param>
internal sealed class UncommittedOffsets(OffsetMap latest, UndoLog undo)
{
    /// <summary>The room for changes that stays when all are committed. It does not count as state.</summary>
    private const int KeptChanges = 1024;

    private readonly List<Change> changes = [];
    private readonly Dictionary<string, long> inherited = new(StringComparer.Ordinal);
    private Action? removeLast;
    private long highWatermark;

    /// <summary>Called when a record has changed the offset of a partition.</summary>
    public void Changed(long recordOffset, string groupId, TopicPartition partition, CommittedOffset? before)
    {
        if (undo.IsRecording)
        {
            changes.Add(new Change(recordOffset, groupId, partition, before));
            undo.Add(removeLast ??= RemoveLast);
        }
        else if (recordOffset >= highWatermark)
        {
            inherited[groupId] = recordOffset;
        }
    }

    /// <summary>Called when all records below an offset are committed.</summary>
    public void Committed(long offset)
    {
        if (offset <= highWatermark)
            return;
        highWatermark = offset;
        int count = 0;
        while (count < changes.Count && changes[count].RecordOffset < offset)
            count++;
        changes.RemoveRange(0, count);
        if (changes.Count == 0 && changes.Capacity > KeptChanges)
            changes.Capacity = 0;
        foreach ((string groupId, long last) in inherited)
        {
            if (last < offset)
                inherited.Remove(groupId);
        }
    }

    /// <summary>Returns whether a former leader has changed offsets of a group with records that are not committed yet.</summary>
    public bool HasInherited(string groupId) => inherited.ContainsKey(groupId);

    /// <summary>
    /// Returns a map with the offsets of a group before the changes of this leader that are not committed yet. It may contain other groups.
    /// </summary>
    public OffsetMap Before(string groupId)
    {
        if (!changes.Any(change => change.GroupId == groupId))
            return latest;
        var before = new OffsetMap(undo);
        foreach (var (partition, offset) in latest.Offsets(groupId))
            before.Put(groupId, partition, offset);
        for (int i = changes.Count - 1; i >= 0; i--)
        {
            Change change = changes[i];
            if (change.GroupId != groupId)
                continue;
            if (change.Before is { } offset)
                before.Put(groupId, change.Partition, offset);
            else
                before.Remove(groupId, change.Partition);
        }

        return before;
    }

    private void RemoveLast() => changes.RemoveAt(changes.Count - 1);

    private readonly record struct Change(long RecordOffset, string GroupId, TopicPartition Partition, CommittedOffset? Before);
}
