using Moldau.Streams.Contract;

namespace Moldau.Streams.Assignment;

/// <summary>Holds a member while an assignment is computed.</summary>
internal sealed class Seat(string memberId, MemberReport report, Site site)
{
    public string MemberId => memberId;

    public MemberReport Report => report;

    public Site Site => site;

    /// <summary>Gets the tasks that the member has.</summary>
    public HashSet<TaskId> Had { get; } = [.. report.Tasks];

    /// <summary>Gets the tasks that it has once the group is balanced.</summary>
    public List<TaskId> Target { get; } = [];

    /// <summary>Gets the tasks that it gets now.</summary>
    public List<TaskId> Active { get; } = [];

    public List<TaskId> WarmUps { get; } = [];
}

/// <summary>Holds an instance while an assignment is computed.</summary>
internal sealed class Site(InstanceAddress address, IEnumerable<TaskProgress> state)
{
    private readonly Dictionary<TaskId, TaskProgress> progress = state
        .GroupBy(static each => each.Task)
        .ToDictionary(static task => task.Key, static task => task.MaxBy(static each => (each.IsCurrent, each.Offsets)));

    public InstanceAddress Address => address;

    /// <summary>Gets or sets the number of tasks in the targets of its members.</summary>
    public int Load { get; set; }

    /// <summary>Gets the tasks that it runs, or gets as soon as others have given them up.</summary>
    public List<TaskId> Placed { get; } = [];

    public List<TaskId> Standbys { get; } = [];

    public TaskProgress ProgressOf(TaskId task) => progress.GetValueOrDefault(task);
}
