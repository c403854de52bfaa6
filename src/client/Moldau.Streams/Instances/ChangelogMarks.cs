using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Instances;

/// <summary>
/// Commits the end of each changelog with the offsets of its task, among the named numbers in their metadata, which Kafka Streams ignores. The
/// next owner then notices a changelog that was deleted or cut, and a former leader that reports an old end.
/// </summary>
internal static class ChangelogMarks
{
    /// <summary>Returns the name of the number of a store. It is short, because brokers limit the metadata to 4 KiB.</summary>
    public static string KeyOf(string store) => TaskMemory.ShortKey('c', store);

    public static string? Insert(string? metadata, TaskStore[] stores)
    {
        if (stores.Length == 0)
            return metadata;
        OffsetMetadata parsed = OffsetMetadata.Parse(metadata);
        Dictionary<string, long> entries = new(parsed.Entries);
        foreach (TaskStore store in stores)
            entries[store.MarkKey] = store.End;
        return (parsed with { Entries = entries }).ToString();
    }

    /// <summary>Returns the committed end of the changelog of a store; 0 if it is unknown.</summary>
    public static long Find(IEnumerable<OffsetMetadata> committed, string store) =>
        committed.Select(metadata => metadata.Entries.GetValueOrDefault(KeyOf(store))).Append(0).Max();
}
