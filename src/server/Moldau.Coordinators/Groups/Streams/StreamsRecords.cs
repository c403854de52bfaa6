using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;
using TaskIds = Moldau.Protocol.Messages.StreamsGroupTargetAssignmentMemberValue.TaskIds;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Creates the records of streams groups.</summary>
internal static class StreamsRecords
{
    public static CoordinatorRecord Group(string groupId, StreamsGroupMetadataValue value) => new(GroupKey(groupId), value, 0);

    public static CoordinatorRecord GroupTombstone(string groupId) => CoordinatorRecord.Tombstone(GroupKey(groupId));

    public static CoordinatorRecord Topology(string groupId, StreamsGroupTopologyValue value) => new(TopologyKey(groupId), value, 0);

    public static CoordinatorRecord TopologyTombstone(string groupId) => CoordinatorRecord.Tombstone(TopologyKey(groupId));

    public static CoordinatorRecord Member(string groupId, string memberId, StreamsGroupMemberMetadataValue value) =>
        new(MemberKey(groupId, memberId), value, 0);

    public static CoordinatorRecord MemberTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(MemberKey(groupId, memberId));

    public static CoordinatorRecord AssignmentEpoch(string groupId, int epoch, long timestampMs) =>
        new(
            AssignmentEpochKey(groupId),
            new StreamsGroupTargetAssignmentMetadataValue { AssignmentEpoch = epoch, AssignmentTimestamp = timestampMs },
            0
        );

    public static CoordinatorRecord AssignmentEpochTombstone(string groupId) => CoordinatorRecord.Tombstone(AssignmentEpochKey(groupId));

    public static CoordinatorRecord Target(string groupId, string memberId, MemberTasks tasks) =>
        new(
            TargetKey(groupId, memberId),
            new StreamsGroupTargetAssignmentMemberValue
            {
                ActiveTasks = Write(tasks.Active),
                StandbyTasks = Write(tasks.Standby),
                WarmupTasks = Write(tasks.WarmUp),
            },
            0
        );

    public static CoordinatorRecord TargetTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(TargetKey(groupId, memberId));

    /// <summary>Returns the tasks of a target assignment.</summary>
    public static MemberTasks ReadTarget(StreamsGroupTargetAssignmentMemberValue value) =>
        new(Read(value.ActiveTasks), Read(value.StandbyTasks), Read(value.WarmupTasks));

    public static CoordinatorRecord Holdings(string groupId, string memberId, TaskHoldings holdings) =>
        new(HoldingsKey(groupId, memberId), holdings.ToRecord(), 0);

    public static CoordinatorRecord HoldingsTombstone(string groupId, string memberId) =>
        CoordinatorRecord.Tombstone(HoldingsKey(groupId, memberId));

    private static MessageArray<TaskIds> Write(IReadOnlyDictionary<string, int[]> tasks) =>
        [
            .. tasks
                .OrderBy(static entry => entry.Key, StringComparer.Ordinal)
                .Select(static entry => new TaskIds { SubtopologyId = entry.Key, Partitions = [.. entry.Value] }),
        ];

    private static IReadOnlyDictionary<string, int[]> Read(MessageArray<TaskIds> tasks) =>
        MemberTasks.BySubtopology(
            tasks.SelectMany(static ids => ids.Partitions.Select(partition => new TaskId(ids.SubtopologyId, partition)))
        );

    private static StreamsGroupMetadataKey GroupKey(string groupId) => new() { GroupId = groupId };

    private static StreamsGroupTopologyKey TopologyKey(string groupId) => new() { GroupId = groupId };

    private static StreamsGroupMemberMetadataKey MemberKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };

    private static StreamsGroupTargetAssignmentMetadataKey AssignmentEpochKey(string groupId) => new() { GroupId = groupId };

    private static StreamsGroupTargetAssignmentMemberKey TargetKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };

    private static StreamsGroupCurrentMemberAssignmentKey HoldingsKey(string groupId, string memberId) =>
        new() { GroupId = groupId, MemberId = memberId };
}
