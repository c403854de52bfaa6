using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Represents the share groups of a shard. Only replayed records change them.</summary>
internal sealed class ShareGroupTable(MemberCensus members, UndoLog undo)
{
    private readonly ReplayedDictionary<string, ShareGroup> groups = new(undo, StringComparer.Ordinal);
    private readonly HashSet<string> settled = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupReporter> reporters = new(StringComparer.Ordinal);
    private IClusterView? settledCluster;

    public IReadOnlyDictionary<string, ShareGroup> All => groups.Entries;

    public ShareGroup? Find(string groupId) => groups.Entries.GetValueOrDefault(groupId);

    /// <summary>Returns what reports the events of a group. It is kept only once the group exists, whose first write may fail.</summary>
    public GroupReporter ReporterOf(string groupId)
    {
        if (reporters.TryGetValue(groupId, out GroupReporter? reporter))
            return reporter;
        return Find(groupId) is null ? new GroupReporter() : reporters[groupId] = new GroupReporter();
    }

    /// <summary>
    /// Returns whether a group has the hash and all states of its topics, and neither has changed since that was found. Its heartbeats need
    /// not look at all members and partitions then.
    /// </summary>
    public bool IsSettled(string groupId, IClusterView cluster) => ReferenceEquals(cluster, settledCluster) && settled.Contains(groupId);

    /// <summary>Notes that a group is settled, until its next record.</summary>
    public void Settle(string groupId, IClusterView cluster)
    {
        if (!ReferenceEquals(cluster, settledCluster))
            settled.Clear();
        settledCluster = cluster;
        settled.Add(groupId);
    }

    /// <summary>Applies a record. Returns the id of its group; null if it is not one of a share group.</summary>
    public string? Replay(CoordinatorRecord record)
    {
        if (ShareGroupRecords.GroupOf(record.Key) is not { } groupId)
            return null;
        settled.Remove(groupId);
        ShareGroup? group = Find(groupId);
        if (record is { Key: ShareGroupMetadataKey, Value: null })
            Remove(groupId);
        // A tombstone may outlive its group.
        else if (group is not null || record.Value is not null)
        {
            ShareGroup next = (group ?? new ShareGroup(groupId)).With(record);
            groups.Set(groupId, next);
            members.Add(next.Members.Count - (group?.Members.Count ?? 0), next.Bytes - (group?.Bytes ?? 0));
        }

        return groupId;
    }

    public void Remove(string groupId)
    {
        settled.Remove(groupId);
        reporters.Remove(groupId);
        if (Find(groupId) is not { } group)
            return;
        members.Add(-group.Members.Count, -group.Bytes);
        groups.Remove(groupId);
    }
}
