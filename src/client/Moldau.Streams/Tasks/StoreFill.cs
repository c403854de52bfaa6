using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Carries out a <see cref="FillPlan"/>. The rows of tables are sent before any record. A topic is read again from its start, with its time, and
/// its offsets are committed as usual, together with the one at which the other steps go on.
/// </summary>
/// <remarks>After a restart the topics continue where they were, and the rows are sent again.</remarks>
internal sealed class StoreFill : IPausable
{
    private readonly TaskContext task;
    private readonly Dictionary<SourceQueue, long> ends = [];
    private IEnumerator<bool>? rows;

    private StoreFill(TaskContext task, FillPlan plan, TaskStart start, TopicCommit[] commits)
    {
        (this.task, Plan) = (task, plan);
        bool hasBegun = true;
        foreach (Step step in plan.Filled)
            hasBegun &= task.Memory.Note(StateCheck.FillKey(step), () => IsActive ? 0 : null) is not null;
        foreach (TopicCommit commit in commits)
            Position(task.SourceOf(commit.Topic)!, commit, hasBegun, start);
        if (plan.Tables.Count > 0)
            rows = plan.Tables.OrderBy(static step => step.Id).SelectMany(step => step.SendRows!(task)).GetEnumerator();
        task.Pausables.Insert(0, this);
    }

    public FillPlan Plan { get; }

    public bool IsPaused => rows is not null;

    public bool IsActive => IsPaused || ends.Any(static end => end.Key.NextOffset < end.Value);

    public string? Problem =>
        IsActive
            ? $"'{string.Join("', '", Plan.Filled.Select(static step => step.StateName).Distinct())}' is being filled from existing data"
            : null;

    /// <summary>Returns the work of a task whose operators are connected, and whose sources have their offsets; null if it has none.</summary>
    /// <exception cref="TopologyException">A store cannot be filled.</exception>
    public static StoreFill? Begin(TaskContext task, IReadOnlyList<Step> steps, TaskStart start, IReadOnlySet<string> forgotten)
    {
        TopicCommit[] commits =
        [
            .. start.Committed.Select(each => new TopicCommit(each.Partition.Topic, each.Offset, task.Memory.Of(each.Partition.Topic))),
        ];
        bool hasNames = Array.Exists(commits, static commit => StateCheck.HasNames(commit.Metadata));
        HashSet<Step> added =
        [
            .. steps.Where(step =>
                step.HasState
                && !step.Stores.Take(1).Any(task.Lacks)
                && (hasNames ? FillPlan.IsNewIn(step, commits) : IsEmpty(step, task, steps))
            ),
        ];
        var plan = new FillPlan(steps, commits, topic => task.SourceOf(topic) is not null, added.Contains, forgotten);
        bool isReplaying = Array.Exists(commits, static commit => commit.Metadata.Entries.ContainsKey(StateCheck.ReplayEnd));
        return plan.Tables.Count + plan.Topics.Count > 0 || isReplaying ? new StoreFill(task, plan, start, commits) : null;
    }

    /// <summary>Returns whether a restart would send rows to the steps of a task again.</summary>
    public static bool MayRepeat(TaskContext task) => task.Pausables is [StoreFill { IsActive: true }, ..];

    /// <summary>Returns whether rows are still being sent to a step only, because the steps after it have had them.</summary>
    public static bool IsCatchingUp(Node node) =>
        node.Task.Pausables is [StoreFill { IsPaused: true } fill, ..]
        && fill.Plan.Filled.Contains(node.Step)
        && !fill.Plan.Filled.Overlaps(node.Step.Downstream());

    /// <summary>Returns the offset up to which a partition is read again; null if it is not, or if the work is done.</summary>
    public long? EndOf(SourceQueue source) => ends.TryGetValue(source, out long end) && IsActive ? end : null;

    /// <summary>Returns whether the next record of a partition is one that the task has processed before.</summary>
    public bool Repeats(SourceQueue source) => source.HeadOffset < ends.GetValueOrDefault(source);

    public void Resume()
    {
        (task.Fill, task.NeedsCommit) = (Plan, true);
        while (rows is not null && task.TrySpend())
            rows = rows.MoveNext() ? rows : null;
        task.Fill = null;
    }

    // Kafka Streams names no state in its offsets, and neither have earlier releases if a topology had none. So the stores have to tell.
    private static bool IsEmpty(Step step, TaskContext task, IReadOnlyList<Step> steps)
    {
        if (step.Graph.Versions.IsLater(step.StateName!) || step.Kind == "regroup")
            return !step.Stores.Exists(task.HasEntries);
        return step.Upstream().Append(step).Any(static each => each.Stores.Count > 0)
            && !steps.SelectMany(static each => each.Stores).Any(task.HasEntries);
    }

    private void Position(SourceQueue source, TopicCommit commit, bool hasBegun, TaskStart start)
    {
        long end = Math.Max(commit.Offset, commit.Metadata.Entries.GetValueOrDefault(StateCheck.ReplayEnd));
        if (!Plan.Topics.Contains(commit.Topic))
        {
            // The store for which an earlier version has read it again is gone.
            if (end > commit.Offset)
                source.Seek(end);
            return;
        }

        source.Gaps.HasFollowed = Plan.NeedsHistory;
        if (hasBegun)
        {
            ends[source] = commit.Metadata.Entries.GetValueOrDefault(StateCheck.ReplayEnd);
            return;
        }

        long first = start.LogStarts.GetValueOrDefault(source.Partition);
        ends[source] = end;
        source.Rewind(Math.Min(first, end));
        if (first > 0 && (Plan.NeedsHistory || Plan.Filled.Any(static step => step.Graph.Versions.IsLater(step.StateName!))))
            source.Gaps.Report(isCompacted: false, offset: 0);
    }
}
