namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents a process of an application while tasks are assigned.</summary>
internal sealed class ProcessLoad(IReadOnlyDictionary<string, string> tags)
{
    private readonly HashSet<TaskId> tasks = [];

    public List<MemberLoad> Members { get; } = [];

    public IReadOnlyDictionary<string, string> Tags => tags;

    /// <summary>Gets the number of tasks for each member.</summary>
    public double Load => (double)tasks.Count / Members.Count;

    /// <summary>Gets or sets the turn in which the process last got an active task because of its low load; 0 if it never did.</summary>
    public int LastTurn { get; set; }

    public bool Has(TaskId task) => tasks.Contains(task);

    public void Add(TaskId task) => tasks.Add(task);
}

/// <summary>Represents a member while tasks are assigned.</summary>
internal sealed class MemberLoad(string id, ProcessLoad process)
{
    private readonly List<TaskId> active = [];
    private readonly List<TaskId> standby = [];

    public string Id => id;

    public ProcessLoad Process => process;

    public int Count => active.Count + standby.Count;

    /// <summary>Gets or sets the turn in which the member last got an active task because of its low load; 0 if it never did.</summary>
    public int LastTurn { get; set; }

    public void Add(TaskId task, bool isActive)
    {
        (isActive ? active : standby).Add(task);
        process.Add(task);
    }

    public MemberTasks ToTasks() => new(MemberTasks.BySubtopology(active), MemberTasks.BySubtopology(standby), MemberTasks.None.WarmUp);
}
