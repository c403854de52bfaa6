using Moldau.Streams.Stores;

namespace Moldau.Streams.Topologies;

/// <summary>Describes what the watermark of an operator waits for.</summary>
/// <param name="holders">The steps before it in its task, which may have results in flight.</param>
/// <param name="sources">The source topics of its task whose progress bounds it.</param>
/// <param name="topics">All topics whose records can reach it or whose times it follows, each after those from which it is written.</param>
internal sealed class WatermarkPlan(Step[] holders, string[] sources, string[] topics)
{
    public IReadOnlyList<Step> Holders => holders;

    public IReadOnlyList<string> Sources => sources;

    public IReadOnlyList<string> Topics => topics;

    /// <summary>Gets the longest grace period on the way to the operator; null if it needs its input in order across all partitions.</summary>
    public long? GraceMs { get; init; }
}

/// <summary>Derives from the graph along which paths event time travels.</summary>
/// <remarks>
/// The two topics of a join by foreign key form a cycle, and are left out: that join follows its tables regardless of time.
/// </remarks>
internal sealed class TimePlan
{
    private readonly Graph graph;
    private readonly Dictionary<string, Step> writers;
    private readonly Dictionary<object, WatermarkPlan> watermarks = [];
    private readonly Dictionary<Step, WatermarkPlan> leads = [];
    private readonly string[] needHistory;

    public TimePlan(Graph graph)
    {
        this.graph = graph;
        writers = graph.Steps.Where(static step => step.IsRepartitionSink).ToDictionary(static step => step.SinkTopic!);
        Feeds = writers.ToDictionary(static each => each.Key, each => SourcesOf(each.Value.Upstream()));
        needHistory = SourcesOf(AcrossTopics(graph.JoinedTables.Intersect(graph.TablesWithoutLineage)));
        Step[] clocks = [.. graph.Steps.Where(static step => step.HasClock)];
        Dictionary<Step, HashSet<Step>> before = clocks.ToDictionary(static step => step, step => AcrossTopics([step]));
        foreach (Step step in clocks)
        {
            Step[] upstream = [.. step.Upstream()];
            long graceMs = before[step].Append(step).Max(static each => each.GraceMs);
            watermarks[step] = new(upstream, [.. SourcesOf(upstream).Where(writers.ContainsKey)], SourcesOf(before[step]))
            {
                GraceMs = graceMs,
            };
            (Step[] held, string[] sources) = (Array.FindAll(clocks, later => before[later].Contains(step)), SourcesOf(upstream));
            if (sources.Length > 0 && (held.Length > 0 || Array.TrueForAll(sources, IsBounded)))
                leads[step] = new(upstream, sources, SourcesOf(AcrossTopics([.. held, step]))) { GraceMs = graceMs };
        }

        foreach ((StoreDefinition history, List<Step> joins) in graph.Histories)
        {
            Step[] upstream = [.. joins.SelectMany(static join => join.Upstream()).Distinct()];
            Step table = graph.Steps.First(step => step.Stores.Contains(history));
            watermarks[history] = new(
                upstream,
                [.. SourcesOf(upstream).Where(writers.ContainsKey)],
                SourcesOf(AcrossTopics([.. joins, table]))
            );
        }
    }

    /// <summary>Gets the source topics from which each repartition topic is written.</summary>
    public IReadOnlyDictionary<string, string[]> Feeds { get; }

    /// <summary>Gets the watermarks that depend on the progress of other tasks.</summary>
    public IEnumerable<WatermarkPlan> Shared => watermarks.Values.Concat(leads.Values).Where(static plan => plan.Sources.Count > 0);

    /// <summary>Returns the watermark of an operator with a clock.</summary>
    public WatermarkPlan Of(Step step) => watermarks[step];

    /// <summary>Returns the watermark up to which no join needs the replaced rows of a table.</summary>
    public WatermarkPlan Of(StoreDefinition history) => watermarks[history];

    /// <summary>
    /// Returns the time that an operator follows while it gets no records; null if it keeps the time of its own partition, whose lag is unknown,
    /// and holds back no later operator with that.
    /// </summary>
    public WatermarkPlan? LeadOf(Step step) => leads.GetValueOrDefault(step);

    /// <summary>Returns how far the records of a topic may be behind those of other partitions.</summary>
    public long LagOf(string topic) => graph.Lags.GetValueOrDefault(topic);

    /// <summary>Returns the longest allowed lag of the topics whose records reach an operator.</summary>
    public long LagBefore(Step step) => Of(step).Topics.Select(LagOf).Append(0).Max();

    /// <summary>Returns whether it is known how far a partition of a topic can be behind the others: from watermarks, or from the application.</summary>
    public bool IsBounded(string topic) => writers.ContainsKey(topic) || graph.Lags.ContainsKey(topic);

    /// <summary>Returns whether a stream is joined with rows of a topic that no survey can find after compaction.</summary>
    public bool NeedsHistoryOf(string topic) => needHistory.Contains(topic) && !writers.ContainsKey(topic);

    private string[] SourcesOf(IEnumerable<Step> steps) =>
        [
            .. steps
                .OrderBy(static step => step.Id)
                .Select(static step => step.SourceTopic)
                .OfType<string>()
                .Where(topic => writers.ContainsKey(topic) || !graph.RepartitionNames.ContainsKey(topic)),
        ];

    private HashSet<Step> AcrossTopics(IEnumerable<Step> steps)
    {
        HashSet<Step> found = [];
        for (Stack<Step> open = new(steps); open.TryPop(out Step? step); )
        {
            foreach (Step input in writers.TryGetValue(step.SourceTopic ?? "", out Step? sink) ? [sink] : step.Inputs)
            {
                if (found.Add(input))
                    open.Push(input);
            }
        }

        return found;
    }
}
