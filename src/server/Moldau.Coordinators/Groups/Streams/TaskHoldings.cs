using Moldau.Coordinators.Groups.Consumer;
using Moldau.Protocol.Messages;
using TaskIds = Moldau.Protocol.Messages.StreamsGroupCurrentMemberAssignmentValue.TaskIds;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Specifies how far a member has come with its target assignment. The numbers are those of Kafka's records.</summary>
internal enum TaskProgress : sbyte
{
    /// <summary>The member has all tasks of the assignment epoch that it is in.</summary>
    Stable = 1,

    /// <summary>The member has to give up tasks, and stays in its epoch until it has.</summary>
    UnrevokedTasks = 2,

    /// <summary>The member waits for tasks that other members still have.</summary>
    UnreleasedTasks = 3,
}

/// <summary>Represents the tasks that a member of a streams group has. Immutable.</summary>
internal sealed record TaskHoldings
{
    // Before None, which has it.
    private static readonly Dictionary<TaskInRole, int> Nothing = [];

    /// <summary>The epoch of a static member that has left for a while.</summary>
    public const int AwayEpoch = -2;

    /// <summary>The tasks of a member that has just joined.</summary>
    public static readonly TaskHoldings None = new();

    public int Epoch { get; init; }

    /// <summary>Gets the epoch before, in which the member still is if the last response was lost.</summary>
    public int PreviousEpoch { get; init; }

    public TaskProgress Progress { get; init; } = TaskProgress.Stable;

    /// <summary>
    /// Gets the tasks that the member is to run. Active ones have the epoch in which they were assigned: commits of earlier epochs are stale.
    /// </summary>
    public IReadOnlyDictionary<TaskInRole, int> Assigned { get; init; } = Nothing;

    /// <summary>Gets the tasks that the member has to give up.</summary>
    public IReadOnlyDictionary<TaskInRole, int> Revoking { get; init; } = Nothing;

    /// <summary>Gets everything that the member may be running.</summary>
    public IEnumerable<TaskInRole> Held => Assigned.Keys.Concat(Revoking.Keys);

    public static TaskHoldings FromRecord(StreamsGroupCurrentMemberAssignmentValue value)
    {
        var assigned = new Dictionary<TaskInRole, int>();
        Read(value.ActiveTasks, TaskRole.Active, value.MemberEpoch, assigned);
        Read(value.StandbyTasks, TaskRole.Standby, value.MemberEpoch, assigned);
        Read(value.WarmupTasks, TaskRole.WarmUp, value.MemberEpoch, assigned);
        var revoking = new Dictionary<TaskInRole, int>();
        Read(value.ActiveTasksPendingRevocation, TaskRole.Active, value.MemberEpoch, revoking);
        Read(value.StandbyTasksPendingRevocation, TaskRole.Standby, value.MemberEpoch, revoking);
        Read(value.WarmupTasksPendingRevocation, TaskRole.WarmUp, value.MemberEpoch, revoking);
        return new TaskHoldings
        {
            Epoch = value.MemberEpoch,
            PreviousEpoch = value.PreviousMemberEpoch,
            Progress = value.State switch
            {
                >= (sbyte)TaskProgress.Stable and <= (sbyte)TaskProgress.UnreleasedTasks => (TaskProgress)value.State,

                // A state of a later release: the member goes on from what it holds.
                _ => revoking.Count > 0 ? TaskProgress.UnrevokedTasks : TaskProgress.UnreleasedTasks,
            },
            Assigned = assigned,
            Revoking = revoking,
        };
    }

    public StreamsGroupCurrentMemberAssignmentValue ToRecord() =>
        new()
        {
            MemberEpoch = Epoch,
            PreviousMemberEpoch = PreviousEpoch,
            State = (sbyte)Progress,
            ActiveTasks = Write(Assigned, TaskRole.Active),
            StandbyTasks = Write(Assigned, TaskRole.Standby),
            WarmupTasks = Write(Assigned, TaskRole.WarmUp),
            ActiveTasksPendingRevocation = Write(Revoking, TaskRole.Active),
            StandbyTasksPendingRevocation = Write(Revoking, TaskRole.Standby),
            WarmupTasksPendingRevocation = Write(Revoking, TaskRole.WarmUp),
        };

    /// <summary>Returns whether the member has everything that it gets in an assignment epoch.</summary>
    public bool IsReconciledTo(int epoch) => Progress == TaskProgress.Stable && Epoch == epoch;

    /// <summary>Returns the epoch in which an active task was assigned; null if the member does not have it.</summary>
    public int? EpochOf(TaskId task)
    {
        var active = new TaskInRole(task, TaskRole.Active);
        return Assigned.TryGetValue(active, out int epoch) || Revoking.TryGetValue(active, out epoch) ? epoch : null;
    }

    /// <summary>Returns the role in which the member is to run a task; null if it is not.</summary>
    public TaskRole? RoleOf(TaskId task)
    {
        foreach (TaskRole role in (ReadOnlySpan<TaskRole>)[TaskRole.Active, TaskRole.Standby, TaskRole.WarmUp])
        {
            if (Assigned.ContainsKey(new TaskInRole(task, role)))
                return role;
        }

        return null;
    }

    public bool Equals(TaskHoldings? other) =>
        other is not null
        && Epoch == other.Epoch
        && PreviousEpoch == other.PreviousEpoch
        && Progress == other.Progress
        && MemberAssignment.AreSame(Assigned, other.Assigned)
        && MemberAssignment.AreSame(Revoking, other.Revoking);

    public override int GetHashCode() => HashCode.Combine(Epoch, PreviousEpoch, Progress, Assigned.Count, Revoking.Count);

    private static void Read(MessageArray<TaskIds> read, TaskRole role, int memberEpoch, Dictionary<TaskInRole, int> tasks)
    {
        foreach (TaskIds subtopology in read)
        {
            // Releases before 4.3 have not written the epochs.
            bool hasEpochs = subtopology.AssignmentEpochs?.Count == subtopology.Partitions.Count;
            for (int i = 0; i < subtopology.Partitions.Count; i++)
            {
                var task = new TaskInRole(new TaskId(subtopology.SubtopologyId, subtopology.Partitions[i]), role);
                tasks[task] =
                    role != TaskRole.Active ? 0
                    : hasEpochs ? subtopology.AssignmentEpochs![i]
                    : Math.Max(memberEpoch, 0);
            }
        }
    }

    private static MessageArray<TaskIds> Write(IReadOnlyDictionary<TaskInRole, int> tasks, TaskRole role)
    {
        var written = new MessageArray<TaskIds>();
        var bySubtopology = tasks
            .Where(pair => pair.Key.Role == role)
            .GroupBy(static pair => pair.Key.Task.Subtopology)
            .OrderBy(static subtopology => subtopology.Key, StringComparer.Ordinal);
        foreach (var subtopology in bySubtopology)
        {
            var ids = new TaskIds { SubtopologyId = subtopology.Key, AssignmentEpochs = role == TaskRole.Active ? [] : null };
            foreach ((TaskInRole task, int epoch) in subtopology.OrderBy(static pair => pair.Key.Task.Partition))
            {
                ids.Partitions.Add(task.Task.Partition);
                ids.AssignmentEpochs?.Add(epoch);
            }

            written.Add(ids);
        }

        return written;
    }
}
