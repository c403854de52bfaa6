using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Checks that a topology fits the state of its predecessor. The offsets of a source topic list the stores and repartition topics that it
/// feeds. Without the check a renamed store would begin empty in the middle of its input, and resized windows would mix with the old ones.
/// </summary>
internal sealed class StateCheck
{
    /// <summary>
    /// The entry of a commit between two parts of final results. Releases that know no such commits would send the earlier parts again. They take
    /// the entry for a store that they lack, and refuse to start.
    /// </summary>
    public const string UnsentResults = StorePrefix + "moldau-unsent-final-results";

    /// <summary>
    /// The entry with the offset up to which a partition is being read again. Earlier releases would count these records twice, and take the entry
    /// for a store too.
    /// </summary>
    public const string ReplayEnd = StorePrefix + "moldau-unfinished-rebuild";

    /// <summary>The entry of every commit, which is 1 unless JSON loses a part of the state. Earlier releases have not written it.</summary>
    public const string WholeTypes = "y:";

    private const string PartitionCount = "#";

    // The operators whose stores have one shape.
    private const string KindPrefix = "d:";
    private static readonly string[] Kinds = ["table", "aggregate", "regrouped aggregate", "process", "join-by-foreign-key", "left join"];

    private const string StorePrefix = "s:";
    private const string RepartitionPrefix = "r:";

    // Names that an earlier version had. Their topics have missed the records since.
    private const string RetiredPrefix = "x:";

    // Hashes of the entries of earlier versions, by which a rollback is told from a removal.
    private const string VersionPrefix = "v:";
    private const int VersionsKept = 4;

    private readonly Dictionary<string, long> entries = [];
    private readonly Dictionary<string, string> shapes = [];
    private readonly Graph graph;
    private readonly string topic;
    private readonly Step[] fed;

    /// <summary>Initializes the check of the topic that a step reads.</summary>
    public StateCheck(Step source)
    {
        (graph, topic) = (source.Graph, source.SourceTopic!);
        fed = [.. source.Downstream().Where(static step => step.HasState).OrderBy(static step => step.Id)];
        foreach (StoreDefinition store in fed.SelectMany(static step => step.Stores).Where(store => !graph.Histories.ContainsKey(store)))
            (entries[StorePrefix + store.Name], shapes[store.Name]) = (Murmur3.Hash(store.Shape), store.Shape);
        foreach (string name in fed.Select(step => graph.RepartitionNames.GetValueOrDefault(step.SinkTopic ?? "")).OfType<string>())
            entries[RepartitionPrefix + name] = 0;
    }

    /// <summary>Gets the steps with state that the topic feeds.</summary>
    public IReadOnlyList<Step> Fed => fed;

    public IEnumerable<string> Names => entries.Keys.Select(NameOf);

    public static bool IsEntry(string key) =>
        (key.StartsWith(StorePrefix, StringComparison.Ordinal) && key is not (UnsentResults or ReplayEnd))
        || key.StartsWith(RepartitionPrefix, StringComparison.Ordinal);

    /// <summary>Returns the names of the stores and repartition topics that an offset lists.</summary>
    public static IEnumerable<string> NamesIn(OffsetMetadata committed) => committed.Entries.Keys.Where(IsEntry).Select(NameOf);

    /// <summary>Returns whether an offset lists all state that its topic has fed, even if that is none.</summary>
    public static bool HasNames(OffsetMetadata committed) => committed.Entries.Keys.Any(static key => key == WholeTypes || IsEntry(key));

    public static bool Lists(OffsetMetadata committed, Step step) => committed.Entries.ContainsKey(KeyOf(step));

    /// <summary>Returns whether an offset is that of a version in which a step had as many source topics, and more than one.</summary>
    public static bool ListsAllSources(OffsetMetadata committed, Step step) =>
        committed.Entries.GetValueOrDefault(SourcesKey(step)) == step.Sources().Count();

    /// <summary>Returns the name of the entry that is committed while the state of a step is being filled.</summary>
    public static string FillKey(Step step) => TaskMemory.ShortKey('m', KeyOf(step));

    /// <summary>Returns the entries for a commit within a replay. Earlier releases find no version in them that they could be a rollback to.</summary>
    public static Dictionary<string, long> WithinReplay(IReadOnlyDictionary<string, long> state, long end) =>
        new(state.ToDictionary(static each => IsVersion(each.Key) ? each.Key.ToUpperInvariant() : each.Key, static each => each.Value))
        {
            [ReplayEnd] = end,
        };

    /// <summary>Returns whether an offset is that of a version without a store or a repartition topic of this one.</summary>
    public bool IsBehind(OffsetMetadata committed) => Array.Exists(fed, step => step.Kind != "regroup" && !Lists(committed, step));

    public static bool HasRepartition(OffsetMetadata committed, string name) => committed.Entries.ContainsKey(RepartitionPrefix + name);

    /// <summary>Returns the names of the stores and repartition topics that only earlier versions had.</summary>
    public static IEnumerable<string> RetiredIn(OffsetMetadata committed) =>
        committed.Entries.Keys.Where(static key => key.StartsWith(RetiredPrefix, StringComparison.Ordinal)).Select(NameOf);

    /// <summary>Returns what to commit in the place of earlier metadata: the names of this version, and what is known of earlier ones.</summary>
    /// <param name="committed">The earlier metadata.</param>
    /// <param name="partitions">The partitions of the topic.</param>
    /// <param name="lacking">The stores that the application runs without.</param>
    public IReadOnlyDictionary<string, long> EntriesAfter(OffsetMetadata committed, int partitions, IEnumerable<StoreDescription> lacking)
    {
        Dictionary<string, long> all = new(entries) { [WholeTypes] = graph.Types.Loss is null ? 1 : 0 };
        foreach (StoreDescription store in lacking)
            all.Remove(StorePrefix + store.Name);
        foreach (Step step in fed.Where(static step => KindOf(step) >= 0))
            all[KindPrefix + step.StateName] = KindOf(step);
        foreach (Step step in fed.Where(static step => step.Sources().Count() > 1))
            all[SourcesKey(step)] = step.Sources().Count();
        if (shapes.Count > 0 && !graph.RepartitionNames.ContainsKey(topic))
            all[PartitionCount] = partitions;
        foreach (string name in RetiredIn(committed).Concat(NamesIn(committed)).Except(Names))
            all[RetiredPrefix + name] = 0;
        IEnumerable<long> earlier = committed == OffsetMetadata.None ? [] : VersionsIn(committed).Prepend(VersionOf(committed.Entries));
        foreach ((int index, long version) in earlier.Except([VersionOf(all)]).Take(VersionsKept).Index())
            all[$"{VersionPrefix}{index}"] = version;
        return all;
    }

    /// <exception cref="TopologyException">The topology does not fit.</exception>
    public void Verify(OffsetMetadata committed, int partitions, IReadOnlySet<string> forgotten)
    {
        VerifyNames(committed, forgotten);
        foreach (Step step in fed.Where(step => committed.Entries.GetValueOrDefault(SourcesKey(step)) > step.Sources().Count()))
        {
            if (
                step.DownstreamAcrossTopics().Prepend(step).FirstOrDefault(static each => each.Stores.Count > 0) is { } store
                && !forgotten.Contains(store.StateName!)
            )
                throw new TopologyException(
                    $"'{store.StateName}' has content from a topic that no longer feeds it: call {CallsToRebuild(step)} to rebuild it, "
                        + $"or Forget(\"{store.StateName}\") to keep its content"
                );
        }

        foreach (Step step in fed.Where(step => step.Stores.Count > 0 && Lists(committed, step) && !forgotten.Contains(step.StateName!)))
        {
            if (committed.Entries.GetValueOrDefault(PartitionCount, partitions) is var before && before != partitions)
                throw new TopologyException(
                    $"'{topic}' had {before} partitions and now has {partitions}, so its keys no longer meet their state in '{step.StateName}'. {RemedyOfGrowth(graph, step)}"
                );
            if (KindOf(step) is >= 0 and int kind && committed.Entries.GetValueOrDefault(KindPrefix + step.StateName, kind) != kind)
                throw new TopologyException(
                    $"the store '{step.StateName}' was written by another kind of operator than '{step.Name}': undo the change, or call "
                        + $"{graph.Versions.CallsFor([step.StateName!])} to rebuild it, or Forget(\"{step.StateName}\") to keep its content"
                );
        }
    }

    /// <summary>Returns the calls that rebuild the state of a step, and all state after it.</summary>
    public static string CallsToRebuild(Step step) =>
        step.Graph.Versions.CallsFor(
            step.DownstreamAcrossTopics().Prepend(step).Where(static each => each.HasState).Select(static each => each.StateName!)
        );

    /// <summary>Returns what to do for a store whose input has gained partitions.</summary>
    public static string RemedyOfGrowth(Graph graph, Step step) =>
        $"The earlier records of a key stay in their partition, so a reset does not help: read the topic with Stream and Repartition, and call {graph.Versions.CallsFor([step.StateName!])} to rebuild the store";

    private void VerifyNames(OffsetMetadata committed, IReadOnlySet<string> forgotten)
    {
        List<string> missing = [];
        foreach ((string key, long shape) in committed.Entries.Where(static entry => IsEntry(entry.Key)))
        {
            string name = key[StorePrefix.Length..];
            if (!entries.TryGetValue(key, out long current))
            {
                if (!forgotten.Contains(name) && !graph.Replaces(name) && !IsPartOfForgotten(name, forgotten))
                    missing.Add(name);
            }
            else if (current != shape)
            {
                throw new TopologyException(
                    $"the store '{name}' now has {shapes[name]}, but its state was written by another operator or with other windows: "
                        + $"undo the change, or call {graph.Versions.CallsFor([fed.First(step => step.Stores.Exists(store => store.Name == name)).StateName!])} to rebuild it, "
                        + $"or choose a new name and call Forget(\"{name}\")"
                );
            }
        }

        if (missing.Count > 0 && !VersionsIn(committed).Contains(VersionOf(entries)))
        {
            throw new TopologyException(
                $"'{topic}' no longer feeds these stores or repartition topics, whose content would be lost: {string.Join(", ", missing)}. "
                    + $"Restore their names, or call Forget(\"{string.Join("\", \"", missing.Distinct())}\"), or reset the application"
            );
        }
    }

    // An application knows only the name that it has given to GroupBy.
    private static bool IsPartOfForgotten(string name, IReadOnlySet<string> forgotten) =>
        name.EndsWith(Graph.GroupedRowsSuffix, StringComparison.Ordinal) && forgotten.Contains(name[..^Graph.GroupedRowsSuffix.Length]);

    private static string KeyOf(Step step) =>
        step.Stores.Count > 0 ? StorePrefix + step.Stores[0].Name : RepartitionPrefix + step.StateName;

    // The entry with the number of topics that feed a step, if it has several. The offsets of a topic that is no longer read cannot tell.
    private static string SourcesKey(Step step) => TaskMemory.ShortKey('+', KeyOf(step));

    private static int KindOf(Step step) =>
        step.Stores is [{ Kind: StoreKind.KeyValue }, ..] ? Array.IndexOf(Kinds, step.Variant ?? step.Kind) : -1;

    private static bool IsVersion(string key) => key.StartsWith(VersionPrefix, StringComparison.OrdinalIgnoreCase);

    private static string NameOf(string key) => key[StorePrefix.Length..];

    private static long VersionOf(IReadOnlyDictionary<string, long> listed) =>
        Murmur3.Hash(
            string.Join(
                ',',
                listed
                    .Where(static each => IsEntry(each.Key))
                    .Select(static each => $"{each.Key}={each.Value}")
                    .Order(StringComparer.Ordinal)
            )
        );

    private static IEnumerable<long> VersionsIn(OffsetMetadata committed) =>
        committed.Entries.Where(static each => IsVersion(each.Key)).Select(static each => each.Value);
}
