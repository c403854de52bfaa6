namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Identifies a task of Kafka Streams: a partition of the topics that a subtopology reads.</summary>
internal readonly record struct TaskId(string Subtopology, int Partition);

/// <summary>Represents a group for an assignment of tasks.</summary>
/// <param name="Members">The members.</param>
/// <param name="Subtopologies">The parts of the topology.</param>
/// <param name="StandbyReplicas">How many replicas each stateful task has besides the active one: <c>num.standby.replicas</c>.</param>
/// <param name="RackAwareTags">The client tags in which replicas should differ: <c>rack.aware.assignment.tags</c>.</param>
internal sealed record StreamsGroupTasks(
    IReadOnlyList<TaskReceiver> Members,
    IReadOnlyList<SubtopologyTasks> Subtopologies,
    int StandbyReplicas,
    IReadOnlyList<string> RackAwareTags
);

/// <summary>Represents a subtopology for an assignment of tasks.</summary>
/// <param name="Id">The subtopology id.</param>
/// <param name="Tasks">The number of tasks.</param>
/// <param name="IsStateful">Whether its tasks have state that can be replicated.</param>
internal sealed record SubtopologyTasks(string Id, int Tasks, bool IsStateful);

/// <summary>Represents a member, which is a thread of an application, for an assignment of tasks.</summary>
/// <param name="Id">The member id.</param>
/// <param name="ProcessId">The process, whose members share their state.</param>
/// <param name="ClientTags">The client tags of the process.</param>
/// <param name="Current">The tasks that the member has.</param>
/// <param name="Offsets">How far the state of tasks on the member's disk has come, as the member has reported.</param>
internal sealed record TaskReceiver(
    string Id,
    string ProcessId,
    IReadOnlyDictionary<string, string> ClientTags,
    MemberTasks Current,
    IReadOnlyDictionary<TaskId, long> Offsets
);

/// <summary>Specifies what a member does with a task.</summary>
internal enum TaskRole
{
    /// <summary>The member processes records.</summary>
    Active,

    /// <summary>The member replicates the state of the task, to take over if the active one is lost.</summary>
    Standby,

    /// <summary>The member replicates the state of the task until it is recent enough to become active.</summary>
    WarmUp,
}

/// <summary>Represents a task in one of its roles. Several members can have the same task, one of them as the active one.</summary>
internal readonly record struct TaskInRole(TaskId Task, TaskRole Role);

/// <summary>Represents the tasks of a member: partitions by subtopology, in ascending order.</summary>
/// <param name="Active">The tasks that process records.</param>
/// <param name="Standby">The tasks that only replicate state.</param>
/// <param name="WarmUp">The tasks that replicate state to become active. No assignor assigns them: members get them on the way.</param>
internal sealed record MemberTasks(
    IReadOnlyDictionary<string, int[]> Active,
    IReadOnlyDictionary<string, int[]> Standby,
    IReadOnlyDictionary<string, int[]> WarmUp
)
{
    public static MemberTasks None { get; } =
        new(new Dictionary<string, int[]>(), new Dictionary<string, int[]>(), new Dictionary<string, int[]>());

    /// <summary>Creates the tasks of a member from a set of them.</summary>
    public static MemberTasks Of(IEnumerable<TaskInRole> tasks)
    {
        ILookup<TaskRole, TaskId> byRole = tasks.ToLookup(static task => task.Role, static task => task.Task);
        return new(BySubtopology(byRole[TaskRole.Active]), BySubtopology(byRole[TaskRole.Standby]), BySubtopology(byRole[TaskRole.WarmUp]));
    }

    /// <summary>Returns partitions by subtopology.</summary>
    public static IReadOnlyDictionary<string, int[]> BySubtopology(IEnumerable<TaskId> tasks) =>
        tasks
            .GroupBy(static task => task.Subtopology, static task => task.Partition, StringComparer.Ordinal)
            .ToDictionary(static group => group.Key, static group => group.Order().ToArray(), StringComparer.Ordinal);

    /// <summary>Returns all tasks.</summary>
    public IEnumerable<TaskInRole> All() =>
        InRole(Active, TaskRole.Active).Concat(InRole(Standby, TaskRole.Standby)).Concat(InRole(WarmUp, TaskRole.WarmUp));

    public bool Equals(MemberTasks? other) =>
        other is not null && AreSame(Active, other.Active) && AreSame(Standby, other.Standby) && AreSame(WarmUp, other.WarmUp);

    public override int GetHashCode() => HashCode.Combine(Active.Count, Standby.Count, WarmUp.Count);

    private static IEnumerable<TaskInRole> InRole(IReadOnlyDictionary<string, int[]> tasks, TaskRole role) =>
        tasks.SelectMany(entry => entry.Value.Select(partition => new TaskInRole(new TaskId(entry.Key, partition), role)));

    private static bool AreSame(IReadOnlyDictionary<string, int[]> one, IReadOnlyDictionary<string, int[]> other) =>
        one.Count == other.Count
        && one.All(entry => other.TryGetValue(entry.Key, out int[]? partitions) && entry.Value.AsSpan().SequenceEqual(partitions));
}
