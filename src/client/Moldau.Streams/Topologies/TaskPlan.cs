using Moldau.Streams.Contract;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>The steps of a sub-topology, from which its tasks are created.</summary>
internal sealed class TaskPlan
{
    private TaskPlan(int id, Step[] steps)
    {
        Steps = steps;
        Step[] sources = [.. steps.Where(static step => step.SourceTopic is not null)];
        Step[][] groups = CopartitionGroups(steps);
        foreach (Step source in groups.SelectMany(static group => group))
            source.IsCopartitioned = true;
        MergesByTime = sources.Length > 1 && Array.Exists(steps, static step => step.HasClock || step.Reads.Count > 0);
        Checks = sources.ToDictionary(static source => source.SourceTopic!, static source => new StateCheck(source));
        Description = new SubTopology(
            id,
            [.. sources.Select(static source => source.SourceTopic!)],
            [.. steps.Select(static step => step.SinkTopic).OfType<string>().Distinct()],
            [.. groups.Select(static group => group.Select(static source => source.SourceTopic!).ToArray())],
            [.. steps.SelectMany(static step => step.Stores)]
        );
    }

    public IReadOnlyList<Step> Steps { get; }

    public SubTopology Description { get; }

    /// <summary>Gets whether results depend on the order in which the records of several topics are processed.</summary>
    public bool MergesByTime { get; }

    /// <summary>Gets the state that each source topic feeds.</summary>
    public IReadOnlyDictionary<string, StateCheck> Checks { get; }

    /// <summary>Splits a graph where only topics connect its steps.</summary>
    public static TaskPlan[] Split(Graph graph) =>
        [.. Unite(graph.Steps.Select(static step => Before(step).Append(step))).Select(static (steps, id) => new TaskPlan(id, steps))];

    private static IEnumerable<Step> Before(Step step) => step.Inputs.Concat(step.Reads);

    /// <summary>Returns the sets of sources whose keys meet in a join or a store.</summary>
    private static Step[][] CopartitionGroups(Step[] steps)
    {
        Dictionary<Step, HashSet<Step>> sources = [];
        foreach (Step step in steps)
            sources[step] = step.SourceTopic is null ? [.. Before(step).SelectMany(before => sources[before])] : [step];
        return
        [
            .. Unite(steps.Where(static step => step.JoinsKeys || step.Stores.Count > 0).Select(step => sources[step]))
                .Where(static group => group.Length > 1),
        ];
    }

    /// <summary>Merges the sets that have a step in common. Sets and steps are in the order of the ids.</summary>
    private static IEnumerable<Step[]> Unite(IEnumerable<IEnumerable<Step>> sets)
    {
        List<HashSet<Step>> united = [];
        foreach (IEnumerable<Step> set in sets)
        {
            HashSet<Step> merged = [.. set];
            merged.UnionWith([.. united.Where(merged.Overlaps).SelectMany(static other => other)]);
            united.RemoveAll(merged.Overlaps);
            united.Add(merged);
        }

        return united.Select(static set => set.OrderBy(static step => step.Id).ToArray()).OrderBy(static steps => steps[0].Id);
    }
}
