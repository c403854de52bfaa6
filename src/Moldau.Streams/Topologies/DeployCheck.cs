using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>
/// Checks a topology against all committed offsets of its application. An instance does that before it creates a topic or joins the group, so
/// the version that runs is not disturbed by one that is refused.
/// </summary>
internal static class DeployCheck
{
    /// <param name="topology">The new version.</param>
    /// <param name="offsets">The committed offsets.</param>
    /// <param name="exists">Returns whether an internal topic of the new version exists.</param>
    /// <exception cref="TopologyException">The new version cannot continue exactly.</exception>
    public static void Verify(Topology topology, IEnumerable<TaskOffset> offsets, Func<string, bool> exists)
    {
        Commit[] commits =
        [
            .. offsets.Select(static each => new Commit(each.Partition.Topic, each.Offset, OffsetMetadata.Parse(each.Metadata))),
        ];
        foreach ((string topic, StateCheck check) in topology.Checks)
        {
            foreach (Commit commit in commits.Where(each => each.Topic == topic))
            {
                check.Verify(topic, commit.Metadata, topology.Forgotten);
                foreach (string name in StateCheck.RetiredIn(commit.Metadata).Intersect(check.Names).Except(topology.Forgotten))
                    RefuseIfLeft(name, [.. topology.Graph.InternalTopicsNamed(name).Where(exists)]);
            }
        }

        foreach (Step aggregate in topology.Graph.Steps.Where(static step => step.Regrouping is not null))
            VerifyRegrouping(aggregate, commits);
    }

    private static void RefuseIfLeft(string name, string[] topics)
    {
        if (topics.Length > 0)
            throw new TopologyException(
                $"'{name}' has missed the records that a version without it has processed: delete {string.Join(" and ", topics)} so that it begins empty, "
                    + $"or choose a new name, or call Forget(\"{name}\") to continue with the gap"
            );
    }

    // A new aggregate would subtract the old values of rows that it has never added.
    private static void VerifyRegrouping(Step aggregate, Commit[] commits)
    {
        string store = aggregate.Stores[0].Name;
        string topic = aggregate.Inputs[0].SourceTopic!;
        if (Array.Exists(commits, each => StateCheck.HasStore(each.Metadata, store)))
            return;
        bool isUnread =
            Array.Exists(commits, each => StateCheck.HasRepartition(each.Metadata, aggregate.Graph.RepartitionNames[topic]))
            && !Array.Exists(commits, each => each.Topic == topic && each.Offset > 0 && StateCheck.NamesIn(each.Metadata).Any());
        string? table = TablesOf(aggregate.Regrouping!)
            .FirstOrDefault(name => Array.Exists(commits, each => each.Offset > 0 && StateCheck.HasStore(each.Metadata, name)));
        if (table is not null && !isUnread)
            throw new TopologyException(
                $"the new aggregate '{store}' regroups the table '{table}', whose existing rows it would subtract without having added them: "
                    + "reset the application to count all rows, or call Materialize with a new name before a new GroupBy to count those that change from now on"
            );
    }

    private static IEnumerable<string> TablesOf(Step step) =>
        step.Stores.Count > 0 ? [step.Stores[0].Name] : step.Inputs.SelectMany(TablesOf);

    private sealed record Commit(string Topic, long Offset, OffsetMetadata Metadata);
}
