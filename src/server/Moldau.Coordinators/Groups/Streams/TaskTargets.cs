using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Computes the target assignment of a group, on another thread than the shard: thousands of tasks take a while. Has a copy of everything that
/// it needs.
/// </summary>
internal sealed class TaskTargets(StreamsGroup group, StreamsActivity activity, CheckedTopology topology, StreamsGroupSettings settings)
{
    private readonly StreamsMember[] members = [.. group.Members()];
    private readonly Dictionary<string, StateOffsets> offsets = new(activity.Offsets, StringComparer.Ordinal);

    /// <summary>Gets the group epoch for which the assignment is.</summary>
    public int Epoch { get; } = group.Epoch;

    /// <summary>Returns the tasks of each member: none while topics are missing.</summary>
    public IReadOnlyList<ComputedTasks> Compute()
    {
        if (topology.Status != TopologyStatus.Ready)
            return [.. members.Select(static member => new ComputedTasks(member.Id, member.InstanceId, MemberTasks.None))];
        var tasks = new StreamsGroupTasks(
            [.. members.Select(Describe)],
            topology.Subtopologies,
            settings.StandbyReplicas,
            settings.RackAwareAssignmentTags
        );
        IReadOnlyDictionary<string, MemberTasks> targets = StickyTaskAssignor.Assign(tasks);
        return [.. members.Select(member => new ComputedTasks(member.Id, member.InstanceId, targets[member.Id]))];
    }

    private TaskReceiver Describe(StreamsMember member) =>
        new(
            member.Id,
            member.ProcessId,
            StreamsMetadata.TagsOf(member.Metadata),
            MemberTasks.Of(member.Tasks.Assigned.Keys),
            offsets.GetValueOrDefault(member.Id, StateOffsets.None).Current
        );
}

/// <summary>Represents the computed tasks of a member.</summary>
internal readonly record struct ComputedTasks(string MemberId, string? InstanceId, MemberTasks Tasks);
