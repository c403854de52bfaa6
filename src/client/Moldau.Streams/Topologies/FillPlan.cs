using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>Describes what a task has committed for one of its topics.</summary>
internal sealed record TopicCommit(string Topic, long Offset, OffsetMetadata Metadata);

/// <summary>
/// Decides which new stores of a task are filled from existing data, and from where: from the rows of the tables before them, or by reading
/// their input topics again. Tables, joins by foreign key and regroupings are filled. Other stores would pass on results for old records,
/// so they are filled only if they have a later version. The data passes only the steps that need it, so no other step gets it twice.
/// </summary>
internal sealed class FillPlan
{
    private readonly Graph graph;
    private readonly IReadOnlyList<TopicCommit> commits;
    private readonly Func<string, bool> hasPartition;
    private readonly Func<Step, bool> isNew;
    private readonly IReadOnlySet<string> forgotten;
    private readonly HashSet<(Step, Need)> visited = [];

    // The steps that the data passes on its way to a store, and those that get the results of that store.
    private readonly HashSet<Step> path = [];
    private readonly HashSet<Step> results = [];

    /// <summary>Plans the start of a task.</summary>
    /// <param name="steps">The steps of the task.</param>
    /// <param name="commits">Its offsets.</param>
    /// <param name="hasPartition">Returns whether it has a partition of one of its topics.</param>
    /// <param name="isNew">Returns whether a step with state has not had the records before these offsets.</param>
    /// <param name="forgotten">The names of the state that may begin empty.</param>
    /// <exception cref="TopologyException">A store cannot be filled.</exception>
    public FillPlan(
        IReadOnlyList<Step> steps,
        IReadOnlyList<TopicCommit> commits,
        Func<string, bool> hasPartition,
        Func<Step, bool> isNew,
        IReadOnlySet<string> forgotten
    )
    {
        (graph, this.commits, this.hasPartition, this.isNew, this.forgotten) = (steps[0].Graph, commits, hasPartition, isNew, forgotten);
        if (!commits.Any(IsBehind))
            return;
        foreach (Step step in steps.Where(step => step.HasState && isNew(step) && NeedOf(step) != Need.Nothing))
            Visit(step, NeedOf(step), step);
        foreach (Step step in Filled)
            AddResults(step);
        foreach (Step call in path.Where(static step => step.Parallel is not null))
        {
            // The results of calls come later, when nothing tells them from those of new records.
            if (call.Downstream().FirstOrDefault(step => !path.Contains(step) && !results.Contains(step)) is { } other)
                throw Refusal(
                    Filled.First(call.Downstream().Contains),
                    $"'{call.Name}' also feeds '{other.Name}'",
                    "give it a SelectAsync of its own"
                );
        }

        RefuseSecondReplay();
    }

    private enum Need
    {
        Nothing,

        /// <summary>The rows of new tables. A subscription to a foreign key looks up those that exist.</summary>
        NewRows,

        /// <summary>The current row of each key. A row may come twice.</summary>
        Rows,

        /// <summary>Each record, once.</summary>
        Records,
    }

    /// <summary>Gets the steps whose stores or repartition topics are filled.</summary>
    public HashSet<Step> Filled { get; } = [];

    /// <summary>Gets the existing tables whose rows are sent.</summary>
    public HashSet<Step> Tables { get; } = [];

    /// <summary>Gets the input topics that are read again.</summary>
    public HashSet<string> Topics { get; } = [];

    /// <summary>Gets whether a result depends on records that retention or compaction may have removed.</summary>
    public bool NeedsHistory => visited.Any(static each => each.Item2 == Need.Records);

    /// <summary>Returns whether committed offsets lack a step with state, or say that it is being filled.</summary>
    public static bool IsNewIn(Step step, IEnumerable<TopicCommit> commits) =>
        IsBeingFilled(step, commits) || !commits.Any(commit => StateCheck.Lists(commit.Metadata, step));

    /// <summary>Returns whether records of a partition were processed. One that is being read again may be at its start.</summary>
    public static bool IsBehind(TopicCommit commit) => commit.Offset > 0 || commit.Metadata.Entries.ContainsKey(StateCheck.ReplayEnd);

    /// <summary>Returns whether a step is filled from existing data if it is new.</summary>
    public static bool Derives(Step step, IReadOnlySet<string> forgotten) =>
        !forgotten.Contains(step.StateName!)
        && (
            OwnNeedOf(step) != Need.Nothing
            || (step.IsRepartitionSink && (NeedsRecords(step) || NextWithState(step).Any(next => Derives(next, forgotten))))
        );

    /// <summary>Returns whether a new repartition topic is filled with each earlier record, and not only with the current rows.</summary>
    public static bool NeedsRecords(Step sink) =>
        sink.DownstreamAcrossTopics().Any(static later => later.HasState && OwnNeedOf(later) == Need.Records);

    /// <summary>Returns whether existing data passes from one step to the next.</summary>
    public bool Passes(Step from, Step to) => path.Contains(to) || (results.Contains(from) && results.Contains(to));

    /// <summary>Returns whether an earlier version has sent the records for which an operator fails to the dead letters.</summary>
    public bool HasReported(string name) =>
        path.Any(step =>
            step.Name == name && (step.SourceTopic is not null || step.Downstream().Any(later => later.HasState && !isNew(later)))
        );

    private static bool IsBeingFilled(Step step, IEnumerable<TopicCommit> commits) =>
        commits.Any(commit => commit.Metadata.Entries.ContainsKey(StateCheck.FillKey(step)));

    private static IEnumerable<Step> NextWithState(Step step) =>
        step
            .Graph.Steps.Where(next => next.Inputs.Contains(step) || next.Writer == step)
            .SelectMany(static next => next.HasState ? [next] : NextWithState(next));

    private static Need OwnNeedOf(Step step) =>
        step switch
        {
            { Kind: "subscriptions" } => Need.NewRows,
            { Kind: "table" or "regroup" or "join-by-foreign-key" } or { Regrouping: not null } => Need.Rows,
            _ when !step.Graph.Versions.IsLater(step.StateName!) => Need.Nothing,
            _ => step.IsRepartitionSink ? Need.Rows : Need.Records,
        };

    // A regrouping that adds nothing must still know what it would subtract.
    private bool OnlyNotesRows(Step step) => step.Kind == "regroup" && !isNew(step.Downstream().Single());

    private Need NeedOf(Step step)
    {
        if (OnlyNotesRows(step))
            return Need.Rows;
        if (!Derives(step, forgotten))
            return Need.Nothing;
        if (!step.IsRepartitionSink)
            return OwnNeedOf(step);
        if (step.Inputs[0].Kind == "regroup")
            return isNew(step.Inputs[0]) ? Need.Rows : Need.Records;
        return NeedsRecords(step) ? Need.Records : Need.Rows;
    }

    private void Visit(Step step, Need need, Step target)
    {
        if (!GetsRecords(step) || !visited.Add((step, need)))
            return;
        path.Add(step);
        if (step.HasState && isNew(step))
        {
            Filled.Add(step);
            Need own = OwnNeedOf(step) == Need.Nothing && !step.IsRepartitionSink ? Need.Records : OwnNeedOf(step);
            need = own > need ? own : need;
        }

        if (step.SourceTopic is { } topic && commits.Any(commit => commit.Topic == topic && IsBehind(commit)))
            AddSource(step, target);

        // A lookup needs the rows that the table had at the time of each record.
        foreach (
            (Step input, Need needed) in step
                .Inputs.Select(each => (each, need))
                .Concat(step.Reads.Select(static each => (each, Need.Records)))
        )
        {
            if (input.HasState && isNew(input) && BeginsEmpty(input, needed))
                continue;
            if (!input.HasState || isNew(input) || input.Kind == "regroup")
                Visit(input, needed, target);
            else if (needed != Need.NewRows)
                AddTable(input, needed, target);
        }
    }

    // A topic may have fewer partitions than there are tasks. In the others no offset lists its stores, although they are not new.
    private bool GetsRecords(Step step) => step.SourceTopic is { } topic ? hasPartition(topic) : step.Sources().Any(hasPartition);

    // Nothing exists yet behind a new aggregate or processor, unless a later version needs its history.
    private bool BeginsEmpty(Step step, Need need) =>
        need != Need.Records ? !Derives(step, forgotten) : forgotten.Contains(step.StateName!);

    private void AddSource(Step source, Step target)
    {
        if (!graph.RepartitionNames.TryGetValue(source.SourceTopic!, out string? name))
            Topics.Add(source.SourceTopic!);
        else if (source.Writer is not null && !IsBeingFilled(target, commits))
            throw Refusal(
                target,
                $"the repartition topic '{name}' deletes the records that were processed",
                $"call {graph.Versions.CallsFor([name])}, which rebuilds all that follows it, or give the store a repartition with a new name"
            );
    }

    private void AddTable(Step table, Need need, Step target)
    {
        // The windows that have expired are missing, but they do not change either.
        bool hasAllRows = table is not { Kind: "aggregate", HasClock: true } || OnlyNotesRows(target);
        if (need == Need.Rows && table.SendRows is not null && hasAllRows)
        {
            Tables.Add(table);
            return;
        }

        // If the fill has begun, this store has begun empty with it, and has passed on all its results.
        if (!IsBeingFilled(target, commits))
            throw Refusal(
                target,
                $"'{table.Name}' before it cannot repeat its earlier results",
                $"call {graph.Versions.CallsFor([table.StateName!])} to rebuild that too"
            );
    }

    private void AddResults(Step step)
    {
        HashSet<Step> later = step.Downstream();

        // Such a store only keeps what the steps after it have got before.
        bool isCopy = step.Kind is "table" or "regroup" && !graph.Versions.IsLater(step.StateName!);
        if (!isCopy && later.FirstOrDefault(each => each.HasState && !isNew(each)) is { } stale)
            throw Refusal(
                step,
                $"'{stale.Name}' after it has its earlier results",
                $"call {StateCheck.CallsToRebuild(stale)} to rebuild that too"
            );

        bool hasNewRows = step.Kind == "table" && step.Upstream().Any(each => Tables.Contains(each) || each.Parallel is not null);
        if (!isCopy || hasNewRows)
            results.UnionWith(later.Where(each => step.Kind != "table" || !each.HasState).Append(step));
    }

    // A topic has one position, which cannot serve stores that have got different parts of it.
    private void RefuseSecondReplay()
    {
        if (
            commits.Any(static commit => commit.Metadata.Entries.ContainsKey(StateCheck.ReplayEnd))
            && Filled.FirstOrDefault(step => IsBeingFilled(step, commits)) is { } begun
            && Filled.FirstOrDefault(step => !IsBeingFilled(step, commits)) is { } added
        )
            throw Refusal(added, $"'{begun.StateName}' is still being filled", "let the previous version finish that first");
    }

    private static TopologyException Refusal(Step target, string reason, string remedy) =>
        new(
            $"'{target.StateName}' is new or changed, and cannot be filled from the existing data, because {reason}: {remedy}. "
                + $"With Forget(\"{target.StateName}\") it begins empty"
        );
}
