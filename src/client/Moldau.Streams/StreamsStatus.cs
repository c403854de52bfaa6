namespace Moldau.Streams;

/// <summary>Defines the phases of a <see cref="StreamsInstance"/>.</summary>
public enum StreamsPhase
{
    /// <summary>The instance checks its topics, fills its global tables or joins its group.</summary>
    Starting,

    /// <summary>Some of its tasks wait for their state. The others run.</summary>
    Restoring,

    /// <summary>All of its tasks run. It may have none.</summary>
    Running,

    /// <summary>It was stopped.</summary>
    Stopped,

    /// <summary>It has ended with an exception.</summary>
    Failed,

    /// <summary>A delegate has blocked a thread for longer than <c>max.poll.interval.ms</c>, and the group has taken its tasks.</summary>
    Blocked,
}

/// <summary>Defines what an instance does for a task.</summary>
public enum TaskRole
{
    /// <summary>It processes the records of the task.</summary>
    Running,

    /// <summary>It will, when the state is restored.</summary>
    Restoring,

    /// <summary>It keeps a copy of the state of a task that another instance runs.</summary>
    Standby,
}

/// <summary>Describes a task of an instance: one partition of operators that are connected without a topic between them.</summary>
public sealed record TaskReport
{
    internal TaskReport(string id, TaskRole role, long recordsToRestore) => (Id, Role, RecordsToRestore) = (id, role, recordsToRestore);

    /// <summary>Gets the number of the sub-topology and the partition, such as <c>1_3</c>.</summary>
    public string Id { get; }

    /// <summary>Gets what the instance does for the task.</summary>
    public TaskRole Role { get; }

    /// <summary>Gets the offsets that remain in its changelogs, as far as their ends are known. A compacted topic has fewer records.</summary>
    public long RecordsToRestore { get; }
}

/// <summary>Describes how far event time has come at an operator of a task, which closes windows or fires timers by it.</summary>
public sealed record WatermarkReport
{
    internal WatermarkReport(string task, string @operator, long timeMs, string? heldBy) =>
        (Task, Operator, Time, HeldBy) = (task, @operator, timeMs < 0 ? null : Formats.EpochTime.ToTime(timeMs), heldBy);

    /// <summary>Gets the <see cref="TaskReport.Id"/> of the task.</summary>
    public string Task { get; }

    /// <summary>Gets the name of the operator, as in <see cref="Topology.ToString"/>.</summary>
    public string Operator { get; }

    /// <summary>Gets the time; null if the operator has none yet.</summary>
    public DateTimeOffset? Time { get; }

    /// <summary>Gets what holds the time back, such as a partition or an open transaction; null if the operator only waits for later records.</summary>
    public string? HeldBy { get; }

    /// <summary>Returns a line for people.</summary>
    public override string ToString() =>
        $"'{Operator}' of task {Task} {(Time is null ? "has no time yet" : $"is at {Time:u}")}{(HeldBy is null ? "" : $", held back by {HeldBy}")}";
}

/// <summary>Describes an instance at one moment.</summary>
public sealed class StreamsStatus
{
    internal StreamsStatus(StreamsPhase phase, IReadOnlyList<string> problems, IReadOnlyList<TaskReport> tasks, long recordsToRestore) =>
        (Phase, Problems, Tasks, RecordsToRestore) = (phase, problems, tasks, recordsToRestore);

    /// <summary>Gets the phase.</summary>
    public StreamsPhase Phase { get; }

    /// <summary>Gets why the instance waits or has failed, and which records its results lack; empty if nothing is wrong.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <summary>Gets the tasks and standbys.</summary>
    public IReadOnlyList<TaskReport> Tasks { get; }

    /// <summary>Gets the watermarks of the running tasks, the earliest first.</summary>
    public IReadOnlyList<WatermarkReport> Watermarks { get; internal init; } = [];

    /// <summary>Gets the offsets that remain to be read until all tasks run, including those of global tables.</summary>
    public long RecordsToRestore { get; }

    /// <summary>Returns a line for people.</summary>
    public override string ToString() =>
        string.Join(
            "; ",
            [
                $"{Phase}: {Count(TaskRole.Running)} tasks run, {Count(TaskRole.Restoring)} restore {RecordsToRestore} record{(RecordsToRestore == 1 ? "" : "s")}, {Count(TaskRole.Standby)} standbys",
                .. Problems,
                .. Watermarks.Where(static each => each.HeldBy is not null).Take(1).Select(static each => $"{each}"),
            ]
        );

    private int Count(TaskRole role) => Tasks.Count(task => task.Role == role);
}
