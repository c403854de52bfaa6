using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Stores;

/// <summary>Keeps each key of the changelog behind one constant byte, because a key may be empty.</summary>
internal sealed class KeyValueLayout : StoreLayout
{
    public const int PageEntries = 256;
    private const byte Tag = 1;

    private KeyValueLayout() { }

    public static KeyValueLayout Instance { get; } = new();

    /// <summary>Returns copies of the first entries whose keys have a prefix and are not below a key, which has that prefix too.</summary>
    public static List<StoredEntry> ReadPage(IOrderedReader store, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int entriesMax)
    {
        ByteWriter bounds = Scratch.Byte(Tag).Bytes(from);
        int split = bounds.Length;
        ReadOnlySpan<byte> stem = prefix.TrimEnd(byte.MaxValue);
        if (stem.IsEmpty)
            bounds.Byte(Tag + 1);
        else
            bounds.Byte(Tag).Bytes(stem[..^1]).Byte((byte)(stem[^1] + 1));
        List<StoredEntry> page = [];
        using IStoreCursor cursor = store.Scan(bounds.Span[..split], bounds.Span[split..]);
        while (page.Count < entriesMax && cursor.MoveNext())
            page.Add(new StoredEntry(cursor.Key[1..].ToArray(), new StoredValue(cursor.Value.ToArray())));
        return page;
    }

    /// <summary>Enumerates the entries with a prefix page by page, so that the caller can write to the store meanwhile.</summary>
    public static IEnumerable<StoredEntry> ReadAll(IOrderedReader store, byte[] prefix, byte[] from)
    {
        // Many callers stop after a few entries.
        for (int size = 4; ; size = Math.Min(size * 4, PageEntries))
        {
            List<StoredEntry> page = ReadPage(store, prefix, from, size);
            foreach (StoredEntry entry in page)
                yield return entry;
            if (page.Count < size)
                yield break;
            from = After(page[^1].Key.Span);
        }
    }

    /// <summary>Returns the lowest key that is above a key.</summary>
    public static byte[] After(ReadOnlySpan<byte> key) => [.. key, 0];

    public override StoredEntry? First(IOrderedReader store) => ReadPage(store, [], [], 1) is [var first] ? first : null;

    public override string ToString() => "keys/1";

    protected override ByteWriter WriteKey(ByteWriter target, ReadOnlySpan<byte> key) => target.Byte(Tag).Bytes(key);
}
