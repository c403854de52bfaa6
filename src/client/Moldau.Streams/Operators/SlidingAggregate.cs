using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Aggregates in sliding windows (KIP-450): one window ends at each record, and one starts right after it if that holds a record. So there is
/// a window for each set of records that fit into the size. No window starts before 0. The time of a row is that of its latest record.
/// </summary>
internal sealed class SlidingAggregate<TKey, TValue, TResult> : WindowAggregate<TKey, TValue, TResult>
{
    private readonly WindowIndex index;
    private readonly Mark highestStart;
    private readonly List<long> created = [];
    private List<(long TimeMs, long StartMs)> windows = [];
    private (TKey Key, TValue Value, long TimeMs) record;

    public SlidingAggregate(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold)
        : base(node, step, fold)
    {
        index = new WindowIndex(node.Task, Rows.Store, Layout);
        highestStart = node.Task.Memory.Open($"w:{StoreName}", Math.Max(ClockMs - Windows.SizeMs, -1));
    }

    public override void Clear() => index.Clear();

    protected override bool TryAdd(TKey key, TValue value, long timeMs)
    {
        if (timeMs <= LastClosedMs)
            return false;
        record = (key, value, timeMs);

        // The windows that the store of Kafka Streams still returns.
        long retainedMs = Math.Max(
            Math.Min(highestStart.Value, ClockMs + 1) - (2 * Windows.SizeMs) - Windows.GraceMs + 1,
            LastClosedMs + 1 - (2 * Windows.SizeMs)
        );
        windows = index.Of(KeyBytes, retainedMs, SeenMs + 1);
        created.Clear();
        if (timeMs < Windows.SizeMs)
            AddEarly();
        else
            AddUsually();

        // Only now, because the record can fail in any of its windows.
        foreach (long startMs in created)
        {
            WindowIndex.Insert(windows, startMs, startMs);
            highestStart.Raise(startMs);
        }
        return true;
    }

    private void AddUsually()
    {
        long ownStartMs = record.TimeMs - Windows.SizeMs;
        bool hasOwn = Exists(ownStartMs);
        long? previous = null;
        int first = WindowIndex.IndexOf(windows, ownStartMs);
        int last = WindowIndex.IndexOf(windows, record.TimeMs + 1) - 1;
        Row<TResult> after = last >= first && windows[last].StartMs > ownStartMs ? CopyIfLater(windows[last].StartMs) : default;
        for (int i = last; i >= first; i--)
        {
            long latestMs = Window(windows[i].StartMs).TimeMs;
            Update(windows[i].StartMs);

            // Another record with this time has created all windows around it.
            if (windows[i].StartMs == ownStartMs && latestMs >= record.TimeMs)
                return;
            if (windows[i].StartMs == ownStartMs)
                previous = latestMs;
        }

        Maybe<TResult> before = default;
        if (first > 0 && windows[first - 1].StartMs >= ownStartMs - Windows.SizeMs)
        {
            var row = Window(windows[first - 1].StartMs);
            (previous, before) = (row.TimeMs, row.Value);
        }

        if (previous + 1 >= ownStartMs && !Exists(previous!.Value + 1))
            Create(previous.Value + 1, default);
        if (!hasOwn)
            Create(ownStartMs, previous >= ownStartMs ? Copy(before) : default);
        CreateAfter(after);
    }

    /// <summary>Adds a record whose own window would start before 0. All such records share the window that starts at 0.</summary>
    private void AddEarly()
    {
        bool hasShared = Exists(0);
        int end = WindowIndex.IndexOf(windows, record.TimeMs + 1);
        long? previous = hasShared && Window(0).TimeMs < record.TimeMs ? Window(0).TimeMs : null;
        Row<TResult> after = end > 0 ? CopyIfLater(windows[end - 1].StartMs) : default;
        for (int i = hasShared ? 1 : 0; i < end; i++)
            Update(windows[i].StartMs);
        CreateAfter(after);
        if (previous is { } previousMs && !Exists(previousMs + 1))
            Create(previousMs + 1, default);
        if (hasShared)
            Update(0);
        else
            Create(0, default);
    }

    private Stores.RowCache<Windowed<TKey>, TResult>.CachedRow Window(long startMs, bool isNew = false) =>
        Find(record.Key, startMs, startMs + Windows.SizeMs, isNew);

    private bool Exists(long startMs) => windows.BinarySearch((startMs, startMs)) >= 0;

    private Maybe<TResult> Copy(Maybe<TResult> sum) => sum.HasValue ? new(Rows.Values.Copy(sum.Value)) : default;

    /// <summary>Returns the content of the window that starts right after the record, if it is needed and missing.</summary>
    private Row<TResult> CopyIfLater(long startMs)
    {
        var row = Window(startMs);
        return row.TimeMs > record.TimeMs && !Exists(record.TimeMs + 1) ? new(Copy(row.Value), row.TimeMs) : default;
    }

    private void Update(long startMs)
    {
        if (startMs > LastClosedMs)
            Add(Window(startMs), record.Value, record.TimeMs);
    }

    private void Create(long startMs, Maybe<TResult> earlier)
    {
        if (startMs > LastClosedMs)
            Insert(startMs, Add(earlier, record.Value), record.TimeMs);
    }

    private void CreateAfter(Row<TResult> after)
    {
        if (after.Value.HasValue)
            Insert(record.TimeMs + 1, after.Value, after.TimeMs);
    }

    private void Insert(long startMs, Maybe<TResult> sum, long timeMs)
    {
        created.Add(startMs);
        Set(Window(startMs, isNew: true), sum, timeMs);
    }
}
