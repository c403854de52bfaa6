using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Checks that a topology fits the state of its predecessor. The offsets of a source topic list the stores and repartition topics that it
/// feeds. Without the check a renamed store would begin empty in the middle of its input, and resized windows would mix with the old ones.
/// </summary>
internal sealed class StateCheck
{
    private const string StorePrefix = "s:";
    private const string RepartitionPrefix = "r:";

    private readonly Dictionary<string, long> entries = [];
    private readonly Dictionary<string, string> shapes = [];

    public StateCheck(IEnumerable<StoreDefinition> stores, IEnumerable<string> repartitions)
    {
        foreach (StoreDefinition store in stores)
            (entries[StorePrefix + store.Name], shapes[store.Name]) = (Murmur3.Hash(store.Shape), store.Shape);
        foreach (string name in repartitions)
            entries[RepartitionPrefix + name] = 0;
    }

    public IReadOnlyDictionary<string, long> Entries => entries;

    public static bool IsEntry(string key) =>
        key.StartsWith(StorePrefix, StringComparison.Ordinal) || key.StartsWith(RepartitionPrefix, StringComparison.Ordinal);

    /// <summary>Returns the names of the stores and repartition topics that an offset lists.</summary>
    public static IEnumerable<string> NamesIn(OffsetMetadata committed) =>
        committed.Entries.Keys.Where(IsEntry).Select(static key => key[StorePrefix.Length..]);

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

        if (missing.Count > 0)
        {
            throw new TopologyException(
                $"'{topic}' no longer feeds these stores or repartition topics, whose content would be lost: {string.Join(", ", missing)}. "
                    + $"Restore their names, or call Forget(\"{string.Join("\", \"", missing.Distinct())}\"), or reset the application"
            );
        }
    }
}
