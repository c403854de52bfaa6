using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>
/// Checks a topology against all committed offsets of its application. An instance does that before it creates a topic or joins the group, so
/// the version that runs is not disturbed by one that is refused.
/// </summary>
internal sealed class DeployCheck
{
    private readonly Topology topology;
    private readonly Graph graph;
    private readonly Func<string, bool> exists;
    private readonly ILookup<int, TopicCommit> byPartition;
    private readonly TopicCommit[] commits;

    private DeployCheck(Topology topology, IEnumerable<TaskOffset> offsets, Func<string, bool> exists)
    {
        (this.topology, graph, this.exists) = (topology, topology.Graph, exists);
        byPartition = offsets.ToLookup(
            static each => each.Partition.Partition,
            static each => new TopicCommit(each.Partition.Topic, each.Offset, OffsetMetadata.Parse(each.Metadata))
        );
        commits = [.. byPartition.SelectMany(static each => each)];
    }

    /// <param name="topology">The new version.</param>
    /// <param name="layout">Its partitions.</param>
    /// <param name="offsets">The committed offsets.</param>
    /// <param name="exists">Returns whether an internal topic of the new version exists.</param>
    /// <returns>What the application should be warned of.</returns>
    /// <exception cref="TopologyException">The new version cannot continue exactly.</exception>
    public static List<string> Verify(Topology topology, TaskLayout layout, IEnumerable<TaskOffset> offsets, Func<string, bool> exists)
    {
        var deploy = new DeployCheck(topology, offsets, exists);
        foreach ((string topic, StateCheck check) in topology.Checks)
        {
            foreach (TopicCommit commit in deploy.commits.Where(each => each.Topic == topic))
            {
                check.Verify(commit.Metadata, layout.Partitions[topic], topology.Forgotten);
                foreach (string name in StateCheck.RetiredIn(commit.Metadata).Intersect(check.Names).Except(topology.Forgotten))
                    deploy.RefuseIfLeft(name);
            }
        }

        HashSet<Step> filled =
        [
            .. topology.Plans.SelectMany(plan => deploy.byPartition.SelectMany(task => deploy.PlanTask(plan, task, layout))),
        ];
        foreach (Step step in topology.Graph.Steps.Where(static step => step.HasState))
            deploy.VerifySources(step, filled);
        return [.. deploy.VerifyTypes(), .. deploy.VerifyCompleteness(filled)];
    }

    private void RefuseIfLeft(string name)
    {
        if (graph.InternalTopicsNamed(name).Where(exists).ToArray() is { Length: > 0 } topics)
            throw new TopologyException(
                $"'{name}' has missed the records that a version without it has processed: give it a Version that it has not had to rebuild it, or delete "
                    + $"{string.Join(" and ", topics)} so that it begins like a new one, or call Forget(\"{name}\") to continue with the gap"
            );
    }

    /// <summary>Returns the steps that a task would fill.</summary>
    private HashSet<Step> PlanTask(TaskPlan plan, IGrouping<int, TopicCommit> partition, TaskLayout layout)
    {
        TopicCommit[] own = [.. partition.Where(each => plan.Checks.ContainsKey(each.Topic))];
        if (Array.Exists(own, static each => StateCheck.HasNames(each.Metadata)))
            return new FillPlan(plan.Steps, own, HasPartition, step => FillPlan.IsNewIn(step, own), topology.Forgotten).Filled;

        // The task judges such offsets by its stores. Without any, it could not tell this topic from one that Kafka Streams has written.
        foreach (
            Step sink in plan.Steps.Where(step =>
                step.IsRepartitionSink && !exists(step.SinkTopic!) && !graph.Versions.IsLater(step.StateName!)
            )
        )
        {
            bool isRead = Array.Exists(own, each =>
                each.Offset > 0 && each.Metadata != OffsetMetadata.None && sink.Sources().Contains(each.Topic)
            );
            if (isRead && FillPlan.Derives(sink, topology.Forgotten) && !sink.Upstream().Any(static step => step.HasState))
                throw new TopologyException(
                    $"'{sink.StateName}' is new, and the stores behind it would lack the records that an earlier release has processed: "
                        + $"call {graph.Versions.CallsFor([sink.StateName!])} to fill them, or Forget(\"{sink.StateName}\") to begin without"
                );
        }

        return [];

        bool HasPartition(string topic) => partition.Key < layout.Partitions[topic];
    }

    /// <summary>Refuses existing state that another topic has fed, or a table that gets a further one.</summary>
    private void VerifySources(Step step, HashSet<Step> filled)
    {
        string[] sources = [.. step.Sources()];
        TopicCommit[] listing = Array.FindAll(commits, each => StateCheck.Lists(each.Metadata, step));
        if (sources.FirstOrDefault(topic => !Array.Exists(listing, each => each.Topic == topic)) is not { } added || listing.Length == 0)
            return;
        string calls = StateCheck.CallsToRebuild(step);
        if (step.Regrouping is not null)
            throw new TopologyException(
                $"'{step.StateName}' has the rows of another GroupBy than '{step.Regrouping.StateName}', which would not subtract them: call {calls} to rebuild it"
            );
        if (filled.FirstOrDefault(each => each.IsRepartitionSink && each.SinkTopic == added) is { } sink)
            throw new TopologyException(
                $"'{step.StateName}' would get the existing data a second time through the new repartition topic '{sink.StateName}': "
                    + $"call {calls} to rebuild it, or Forget(\"{sink.StateName}\") to send only what follows"
            );
        string? former = listing
            .Select(static each => each.Topic)
            .Except(sources)
            .Except(topology.Forgotten.SelectMany(graph.InternalTopicsNamed))
            .FirstOrDefault();
        bool joinsTables = step.Upstream().Any(each => each.Kind == "join-tables" && each.Sources().Contains(added));
        if ((former is not null || (joinsTables && step.SendRows is not null)) && !topology.Forgotten.Contains(step.StateName!))
            throw new TopologyException(
                $"'{step.StateName}' is now fed by '{added}', but its content comes from '{former ?? listing[0].Topic}': "
                    + $"call {calls} to rebuild it, or Forget(\"{step.StateName}\") to keep its content"
            );
    }

    /// <summary>Refuses new aggregates, processors and joins of streams, and stores with a further source, if they would lack records.</summary>
    private List<string> VerifyCompleteness(HashSet<Step> filled)
    {
        var missed = (
            from step in graph.Steps.Except(filled)
            where step.Stores.Count > 0 && !IsForgotten(step) && !(IsNew(step) && FillPlan.Derives(step, topology.Forgotten))
            from each in MissedBy(step, sink => filled.Contains(sink) && (FillPlan.NeedsRecords(sink) || !IsNew(step)))
            select (Name: step.StateName!, each.Metadata, each.HasTopic)
        ).ToList();

        // An earlier release may have started like this without a commit, and Kafka Streams names no state. Then the topic exists.
        string[] names =
        [
            .. missed
                .Where(static each => !each.HasTopic || each.Metadata.Entries.ContainsKey(StateCheck.WholeTypes))
                .Select(static each => each.Name)
                .Distinct(),
        ];
        if (names.Length > 0)
            throw new TopologyException(
                $"'{string.Join("', '", names)}' is new or has a further source, and would lack records that the application has read before: call "
                    + $"{graph.Versions.CallsFor(names)} to fill it from them, or Forget(\"{string.Join("\", \"", names)}\") to go on without them"
            );
        return
        [
            .. from name in missed.Where(static each => StateCheck.HasNames(each.Metadata)).Select(static each => each.Name).Distinct()
            select $"the store '{name}' lacks records that the application has read before. {graph.Versions.CallsFor([name])} would fill it from them",
        ];
    }

    /// <summary>Returns the commits behind records that a step has not got, also of the topics before its repartition topics.</summary>
    private IEnumerable<(OffsetMetadata Metadata, bool HasTopic)> MissedBy(Step step, Func<Step, bool> isFilled)
    {
        string[] listing = [.. commits.Where(each => StateCheck.Lists(each.Metadata, step)).Select(static each => each.Topic)];

        // VerifySources judges a source that takes the place of another one.
        if (listing.Except(step.Sources()).Any())
            return [];

        // What follows a store that may begin empty begins with it.
        HashSet<Step> reached = [.. step.Inputs];
        foreach (
            Step earlier in graph.Steps.Take(step.Id).Reverse().Where(each => reached.Contains(each) && !(IsForgotten(each) && IsNew(each)))
        )
            reached.UnionWith(earlier.Inputs);
        bool hasTopic = listing.Length > 0 || exists(step.Stores is [var store, ..] ? store.Topic : step.SinkTopic!);

        // While another instance commits this version, the offsets and their copies may show only a part of that commit.
        if (Array.Exists(commits, each => StateCheck.ListsAllSources(each.Metadata, step)))
            listing = [.. step.Sources()];

        // Offsets without metadata were set by a tool, to choose where the application begins.
        var own =
            from commit in commits
            where FillPlan.IsBehind(commit) && commit.Metadata != OffsetMetadata.None && !listing.Contains(commit.Topic)
            where reached.Any(source => source.SourceTopic == commit.Topic)
            select (commit.Metadata, hasTopic);
        return own.Concat(
            reached
                .Select(static source => source.Writer)
                .OfType<Step>()
                .Where(sink => !IsForgotten(sink) && !isFilled(sink))
                .SelectMany(sink => MissedBy(sink, isFilled))
        );
    }

    private bool IsNew(Step step) => !Array.Exists(commits, each => StateCheck.Lists(each.Metadata, step));

    private bool IsForgotten(Step step) => step.HasState && topology.Forgotten.Contains(step.StateName!);

    // An application that has run with such a type must not be stopped by an upgrade.
    private List<string> VerifyTypes()
    {
        if (graph.Types.Loss is not { } loss)
            return [];
        OffsetMetadata[] current =
        [
            .. commits.Where(each => graph.Steps.Exists(step => step.SourceTopic == each.Topic)).Select(static each => each.Metadata),
        ];
        bool hasRun =
            Array.Exists(current, static each => StateCheck.NamesIn(each).Any())
            && !Array.Exists(current, static each => each.Entries.GetValueOrDefault(StateCheck.WholeTypes) == 1);
        return hasRun ? [$"{loss}. The application goes on, because it has run like this before"] : throw new TopologyException(loss);
    }
}
