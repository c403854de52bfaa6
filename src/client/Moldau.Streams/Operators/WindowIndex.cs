using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Lists the sliding windows or sessions of each key that is in use, also those that are only in the cache. One scan of the store loads a key,
/// before any of its windows change. It must be cleared together with that cache.
/// </summary>
internal sealed class WindowIndex(TaskContext task, LoggedStore store, WindowLayout layout)
{
    private const int KeyOverheadBytes = 150;
    private const int WindowBytes = 32;

    private readonly Dictionary<byte[], List<(long TimeMs, long StartMs)>>.AlternateLookup<ReadOnlySpan<byte>> keys =
        BytesComparer.NewDictionary<List<(long TimeMs, long StartMs)>>();

    /// <summary>Returns the windows of a key from a time on, sorted by their times. The caller keeps the list up to date.</summary>
    /// <param name="key">The key.</param>
    /// <param name="fromMs">The lowest time that matters; it never decreases.</param>
    /// <param name="toMs">A time that no window is above.</param>
    public List<(long TimeMs, long StartMs)> Of(ReadOnlySpan<byte> key, long fromMs, long toMs)
    {
        if (keys.TryGetValue(key, out var windows))
        {
            windows.RemoveRange(0, IndexOf(windows, fromMs));
            return windows;
        }

        keys[key] = windows = [];
        layout.ReadKey(store.Reader, key, (fromMs, toMs), (windows, layout), static (state, entry, _) =>
            state.windows.Add((state.layout.TimeOf(entry.Span), state.layout.StartOf(entry.Span)))
        );
        task.CachedBytes += KeyOverheadBytes + key.Length + ((long)WindowBytes * windows.Count);
        return windows;
    }

    /// <summary>Returns the index of the first window from a time on.</summary>
    public static int IndexOf(List<(long TimeMs, long StartMs)> windows, long timeMs) => ~windows.BinarySearch((timeMs, -1));

    public static void Insert(List<(long TimeMs, long StartMs)> windows, long timeMs, long startMs)
    {
        int index = windows.BinarySearch((timeMs, startMs));
        if (index < 0)
            windows.Insert(~index, (timeMs, startMs));
    }

    public void Clear() => keys.Dictionary.Clear();
}
