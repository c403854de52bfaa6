using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Deletes the expired rows of a materialized table of windows. Its store is sorted by key, so a pass reads all of it: a page with each change,
/// whenever the clock has advanced by half the time for which windows are kept.
/// </summary>
internal sealed class WindowSweep<TKey, TValue>(
    Node node,
    RowCache<TKey, TValue> rows,
    StateCodec<TKey> keys,
    (Func<TKey, long> EndMs, long KeptMs) expiry
)
{
    private const long IntervalMinMs = 60_000;

    private readonly EventClock clock = new(node.Task, node.Step.Stores[0].Name, node.Watermark);
    private byte[]? position;
    private long dueMs;

    public void Continue(long timeMs)
    {
        clock.Observe(timeMs);
        if (position is null && clock.Value < dueMs)
            return;
        if (position is null)
            dueMs = clock.Value + Math.Max(expiry.KeptMs / 2, IntervalMinMs);
        List<StoredEntry> page = KeyValueLayout.ReadPage(rows.Store.Reader, [], position, KeyValueLayout.PageEntries);
        position = page.Count < KeyValueLayout.PageEntries ? null : KeyValueLayout.After(page[^1].Key.Span);
        foreach (StoredEntry entry in page.Where(entry => expiry.EndMs(keys.Read(entry.Key)) + expiry.KeptMs < clock.Value))
            rows.Expire(entry.Key, timeMs);
    }
}
