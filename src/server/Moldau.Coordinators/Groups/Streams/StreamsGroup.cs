using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Represents a streams group (KIP-1071): the latest value of each of its records. Only replayed records change it, so that any order in which
/// compaction leaves them leads to the same state.
/// </summary>
internal sealed class StreamsGroup(string groupId, UndoLog undo) : IAssignedGroup
{
    /// <summary>The group epoch that the first member begins.</summary>
    public const int FirstEpoch = 2;

    private static readonly StreamsGroupMetadataValue New = new() { Epoch = FirstEpoch - 1 };

    private readonly ReplayedDictionary<string, StreamsGroupMemberMetadataValue> members = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, TaskHoldings> holdings = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, MemberTasks> targets = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, string> staticMembers = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<TaskId, string[]> holders = new(undo);
    private GroupHead head = new(New, null, 1, 0);
    private (StreamsGroupTopologyValue Topology, ILookup<string, string> ByTopic)? readers;

    public string GroupId { get; } = groupId;

    public GroupType Type => GroupType.Streams;

    public string ProtocolType => "streams";

    /// <summary>Gets the value of the group's record, which must not be changed.</summary>
    public StreamsGroupMetadataValue Metadata => head.Metadata;

    /// <summary>Gets the group epoch, which increases when members, topics or the configuration of assignments change.</summary>
    public int Epoch => head.Metadata.Epoch;

    /// <summary>Gets the topology of the application; null if its record is missing. It must not be changed.</summary>
    public StreamsGroupTopologyValue? Topology => head.Topology;

    /// <summary>Gets the group epoch for which the targets were computed.</summary>
    public int AssignmentEpoch => head.AssignmentEpoch;

    /// <summary>Gets when the targets were computed; 0 if there are none.</summary>
    public long AssignmentTimestampMs => head.AssignmentTimestampMs;

    public int MemberCount => members.Entries.Count;

    public long Bytes =>
        StateSizes.AssignedGroup
        + StateSizes.Of(GroupId)
        + (long)StateSizes.Member * (MemberCount + (Topology?.Subtopologies.Count ?? 0))
        + (long)StateSizes.Element * holders.Entries.Count;

    public bool IsEmpty => members.Entries.Count == 0;

    public bool ExpiresWithOffsets => IsEmpty;

    /// <inheritdoc/>
    public long ChangedMs { get; set; }

    public string State
    {
        get
        {
            if (IsEmpty)
                return "Empty";
            if (Topology is null || Topology.Epoch != Metadata.ValidatedTopologyEpoch)
                return "NotReady";
            if (Epoch > AssignmentEpoch)
                return "Assigning";
            return Members().All(member => member.Tasks.IsReconciledTo(AssignmentEpoch)) ? "Stable" : "Reconciling";
        }
    }

    /// <summary>Returns the members, ordered by id.</summary>
    public IEnumerable<StreamsMember> Members() => Ordered(members.Entries.Keys).Select(id => Find(id)!);

    public StreamsMember? Find(string memberId) =>
        members.Entries.TryGetValue(memberId, out StreamsGroupMemberMetadataValue? metadata)
            ? new StreamsMember(memberId, metadata, HoldingsOf(memberId))
            : null;

    public bool HasMember(string memberId) => members.Entries.ContainsKey(memberId);

    /// <summary>Returns the static member with an instance id (KIP-345).</summary>
    public StreamsMember? FindStatic(string instanceId) =>
        staticMembers.Entries.TryGetValue(instanceId, out string? memberId) ? Find(memberId) : null;

    /// <summary>Returns the tasks that a member is to have.</summary>
    public MemberTasks TargetOf(string memberId) => targets.Entries.GetValueOrDefault(memberId) ?? MemberTasks.None;

    /// <summary>
    /// Returns whether a member can get a task: nobody else may have it as the active one, and no other member of its process in any role.
    /// </summary>
    public bool IsFree(TaskInRole task, StreamsMember member)
    {
        var active = new TaskInRole(task.Task, TaskRole.Active);
        foreach (string holder in holders.Entries.GetValueOrDefault(task.Task) ?? [])
        {
            if (holder == member.Id)
                continue;
            TaskHoldings held = HoldingsOf(holder);
            bool isActive = held.Assigned.ContainsKey(active) || held.Revoking.ContainsKey(active);
            if ((task.Role == TaskRole.Active && isActive) || members.Entries.GetValueOrDefault(holder)?.ProcessId == member.ProcessId)
                return false;
        }

        return true;
    }

    public void Replay(CoordinatorRecord record)
    {
        switch (record.Key)
        {
            case StreamsGroupMetadataKey when record.Value is StreamsGroupMetadataValue value:
                Set(head with { Metadata = value });
                break;
            case StreamsGroupTopologyKey:
                Set(head with { Topology = (StreamsGroupTopologyValue?)record.Value });
                break;
            case StreamsGroupTargetAssignmentMetadataKey:
                var assigned = (StreamsGroupTargetAssignmentMetadataValue?)record.Value;
                Set(
                    head with
                    {
                        AssignmentEpoch = assigned?.AssignmentEpoch ?? -1,
                        AssignmentTimestampMs = assigned?.AssignmentTimestamp ?? 0,
                    }
                );
                break;
            case StreamsGroupMemberMetadataKey key:
                SetMember(key.MemberId, (StreamsGroupMemberMetadataValue?)record.Value);
                break;
            case StreamsGroupTargetAssignmentMemberKey key when record.Value is StreamsGroupTargetAssignmentMemberValue value:
                targets.Set(key.MemberId, StreamsRecords.ReadTarget(value));
                break;
            case StreamsGroupTargetAssignmentMemberKey key:
                targets.Remove(key.MemberId);
                break;
            case StreamsGroupCurrentMemberAssignmentKey key:
                SetHoldings(key.MemberId, (StreamsGroupCurrentMemberAssignmentValue?)record.Value);
                break;
        }
    }

    public bool IsSubscribedTo(string topic) => !IsEmpty && SubtopologyOf(topic) is not null;

    public IEnumerable<TopicPartition> AssignedPartitions(IClusterView cluster) =>
        from held in Members().SelectMany(static member => member.Tasks.Assigned.Keys)
        where held.Role == TaskRole.Active
        join part in Topology?.Subtopologies.ToArray() ?? [] on held.Task.Subtopology equals part.SubtopologyId
        from topic in TopologyCheck.Sources(part)
        select new TopicPartition(topic, held.Task.Partition);

    /// <summary>Returns the subtopology that reads a topic; null if there is none.</summary>
    public string? SubtopologyOf(string topic)
    {
        if (Topology is not { } topology)
            return null;
        if (!ReferenceEquals(readers?.Topology, topology))
            readers = (topology, TopologyCheck.ReadersOf(topology));
        return readers!.Value.ByTopic[topic].FirstOrDefault();
    }

    public ErrorCode CheckCommit(OffsetCommitRequest request, short apiVersion) => StreamsCommitCheck.Check(this, request, apiVersion);

    public ErrorCode CheckCommitInTransaction(OffsetCommitRequest request, short apiVersion) =>
        StreamsCommitCheck.CheckInTransaction(this, request, apiVersion);

    /// <summary>Members fetch with their member epoch. Everyone else may fetch the offsets of any group.</summary>
    public ErrorCode CheckFetch(OffsetFetchRequest.OffsetFetchRequestGroup request)
    {
        if (string.IsNullOrEmpty(request.MemberId) && request.MemberEpoch < 0)
            return ErrorCode.None;
        if (Find(request.MemberId ?? "") is not { } member)
            return ErrorCode.UnknownMemberId;
        return member.Tasks.Epoch == request.MemberEpoch ? ErrorCode.None : ErrorCode.StaleMemberEpoch;
    }

    /// <summary>
    /// Deletes all records. Kafka cannot load a partition in which a member is deleted before its assignments, or a group before its members.
    /// </summary>
    public void AppendTombstones(CoordinatorResult result)
    {
        foreach (string memberId in Ordered(holdings.Entries.Keys.Union(members.Entries.Keys)))
            result.Append(StreamsRecords.HoldingsTombstone(GroupId, memberId));
        foreach (string memberId in Ordered(targets.Entries.Keys.Union(members.Entries.Keys)))
            result.Append(StreamsRecords.TargetTombstone(GroupId, memberId));
        result.Append(StreamsRecords.AssignmentEpochTombstone(GroupId));
        foreach (string memberId in Ordered(members.Entries.Keys))
            result.Append(StreamsRecords.MemberTombstone(GroupId, memberId));
        result.Append(StreamsRecords.TopologyTombstone(GroupId));
        result.Append(StreamsRecords.GroupTombstone(GroupId));
    }

    private static IEnumerable<string> Ordered(IEnumerable<string> ids) => ids.Order(StringComparer.Ordinal);

    private TaskHoldings HoldingsOf(string memberId) => holdings.Entries.GetValueOrDefault(memberId) ?? TaskHoldings.None;

    private void Set(GroupHead next)
    {
        GroupHead before = head;
        undo.Add(() => head = before);
        head = next;
    }

    private void SetMember(string memberId, StreamsGroupMemberMetadataValue? value)
    {
        if (
            members.Entries.GetValueOrDefault(memberId)?.InstanceId is { } former
            && staticMembers.Entries.GetValueOrDefault(former) == memberId
        )
            staticMembers.Remove(former);
        if (value is null)
        {
            members.Remove(memberId);
            return;
        }

        members.Set(memberId, value);
        if (value.InstanceId is { } instance)
            staticMembers.Set(instance, memberId);
    }

    private void SetHoldings(string memberId, StreamsGroupCurrentMemberAssignmentValue? value)
    {
        TaskHoldings after = value is null ? TaskHoldings.None : TaskHoldings.FromRecord(value);
        var tasks = after.Held.Select(static held => held.Task).ToHashSet();
        var before = HoldingsOf(memberId).Held.Select(static held => held.Task).ToHashSet();
        foreach (TaskId task in before.Except(tasks))
            SetHolders(task, [.. holders.Entries[task].Where(id => id != memberId)]);
        foreach (TaskId task in tasks.Except(before))
            SetHolders(task, [.. holders.Entries.GetValueOrDefault(task) ?? [], memberId]);
        if (value is null)
            holdings.Remove(memberId);
        else
            holdings.Set(memberId, after);
    }

    private void SetHolders(TaskId task, string[] memberIds)
    {
        if (memberIds.Length == 0)
            holders.Remove(task);
        else
            holders.Set(task, memberIds);
    }

    private sealed record GroupHead(
        StreamsGroupMetadataValue Metadata,
        StreamsGroupTopologyValue? Topology,
        int AssignmentEpoch,
        long AssignmentTimestampMs
    );
}
