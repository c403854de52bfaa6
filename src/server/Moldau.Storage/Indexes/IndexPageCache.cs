namespace Moldau.Storage.Indexes;

/// <summary>
/// Caches pages of index files. Searches read the same few entries first, and a reader that continues needs entries near its last ones:
/// without the cache each fetch would open a file and read it a dozen times. Each page has one slot, which it shares with others.
/// Thread-safe without locks.
/// </summary>
internal sealed class IndexPageCache
{
    /// <summary>The size of a page. Slightly less is used if entries do not fill it.</summary>
    public const int PageBytes = 4096;

    private readonly Page?[] places = new Page?[Limits.IndexPages];
    private int files;

    /// <summary>Returns a number that identifies an index file in the cache.</summary>
    public int NextFile() => Interlocked.Increment(ref files);

    /// <summary>Returns the bytes of a page, or an empty span.</summary>
    public ReadOnlySpan<byte> Find(IndexPageKey name) =>
        Volatile.Read(ref PlaceOf(name)) is { } page && page.Name == name ? page.Bytes : default;

    /// <summary>Adds a page and replaces the one in its slot.</summary>
    public void Keep(IndexPageKey name, byte[] bytes) => Volatile.Write(ref PlaceOf(name), new Page(name, bytes));

    private ref Page? PlaceOf(IndexPageKey name) => ref places[(uint)((name.File * 31) + name.Number) % (uint)places.Length];

    private sealed record Page(IndexPageKey Name, byte[] Bytes);
}

/// <summary>Identifies a page of an index file.</summary>
/// <param name="File">The number of the file.</param>
/// <param name="Generation">The number of truncations of the file. Pages that were read before one are outdated.</param>
/// <param name="Number">The number of the page, from 0.</param>
internal readonly record struct IndexPageKey(int File, int Generation, int Number);
