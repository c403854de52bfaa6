using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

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

    private const string StorePrefix = "s:";
    private const string RepartitionPrefix = "r:";

    // Names that an earlier version had. Their topics have missed the records since.
    private const string RetiredPrefix = "x:";

    // Hashes of the entries of earlier versions, by which a rollback is told from a removal.
    private const string VersionPrefix = "v:";
    private const int VersionsKept = 4;

    private readonly Dictionary<string, long> entries = [];
    private readonly Dictionary<string, string> shapes = [];

    public StateCheck(IEnumerable<StoreDefinition> stores, IEnumerable<string> repartitions)
    {
        foreach (StoreDefinition store in stores)
            (entries[StorePrefix + store.Name], shapes[store.Name]) = (Murmur3.Hash(store.Shape), store.Shape);
        foreach (string name in repartitions)
            entries[RepartitionPrefix + name] = 0;
    }

    public IEnumerable<string> Names => entries.Keys.Select(NameOf);

    public static bool IsEntry(string key) =>
        (key.StartsWith(StorePrefix, StringComparison.Ordinal) && key != UnsentResults)
        || key.StartsWith(RepartitionPrefix, StringComparison.Ordinal);

    /// <summary>Returns the names of the stores and repartition topics that an offset lists.</summary>
    public static IEnumerable<string> NamesIn(OffsetMetadata committed) => committed.Entries.Keys.Where(IsEntry).Select(NameOf);

    public static bool HasStore(OffsetMetadata committed, string name) => committed.Entries.ContainsKey(StorePrefix + name);

    public static bool HasRepartition(OffsetMetadata committed, string name) => committed.Entries.ContainsKey(RepartitionPrefix + name);

    /// <summary>Returns the names of the stores and repartition topics that only earlier versions had.</summary>
    public static IEnumerable<string> RetiredIn(OffsetMetadata committed) =>
        committed.Entries.Keys.Where(static key => key.StartsWith(RetiredPrefix, StringComparison.Ordinal)).Select(NameOf);

    /// <summary>Returns what to commit in the place of earlier metadata: the names of this version, and what is known of earlier ones.</summary>
    public IReadOnlyDictionary<string, long> EntriesAfter(OffsetMetadata committed)
    {
        Dictionary<string, long> all = new(entries);
        foreach (string name in RetiredIn(committed).Concat(NamesIn(committed)).Except(Names))
            all[RetiredPrefix + name] = 0;
        IEnumerable<long> earlier = committed == OffsetMetadata.None ? [] : VersionsIn(committed).Prepend(VersionOf(committed.Entries));
        foreach ((int index, long version) in earlier.Except([VersionOf(entries)]).Take(VersionsKept).Index())
            all[$"{VersionPrefix}{index}"] = version;
        return all;
    }

    /// <exception cref="TopologyException">The topology does not fit.</exception>
    public void Verify(string topic, OffsetMetadata committed, IReadOnlySet<string> forgotten)
    {
        List<string> missing = [];
        foreach ((string key, long shape) in committed.Entries.Where(static entry => IsEntry(entry.Key)))
        {
            string name = key[StorePrefix.Length..];
            if (!entries.TryGetValue(key, out long current))
            {
                if (!forgotten.Contains(name))
                    missing.Add(name);
            }
            else if (current != shape)
            {
                throw new TopologyException(
                    $"the store '{name}' now has {shapes[name]}, but its state was written by another operator or with other windows: "
                        + $"undo the change, or choose a new name and call Forget(\"{name}\"), or reset the application"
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
        committed
            .Entries.Where(static each => each.Key.StartsWith(VersionPrefix, StringComparison.Ordinal))
            .Select(static each => each.Value);
}
