using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// What all aggregates in windows do: keep a clock, refuse late records, and at each flush send the windows that have closed and drop those
/// that have expired. The windows of all keys close at once, so their results leave in parts. A commit has the close time, and how many
/// windows after it were sent, so no window closes twice.
/// </summary>
internal abstract class WindowAggregate<TKey, TValue, TResult> : ICache, IWaitsForTime, IPausable
{
    private readonly WindowStep<TKey, TResult> step;
    private readonly Fold<TValue, TResult> fold;
    private readonly StateCodec<TKey> keys;
    private readonly Outlet<Message<Windowed<TKey>, TResult>> finals;
    private readonly Accumulator<Windowed<TKey>, TValue, TResult> accumulator;
    private readonly EventClock clock;
    private readonly Mark closed;
    private readonly IdleAlarm? idle;

    // The windows that the current record changes, if it can become a dead letter after the first one.
    private readonly List<(RowCache<Windowed<TKey>, TResult>.CachedRow Row, Maybe<TResult> Sum, long TimeMs)>? staged;
    private ByteWriter keyBytes = null!;
    private int keyLength;
    private IEnumerator<byte[]>? closing;

    // The close time that the windows being sent lead to, and the number that were sent.
    private long closingMs;
    private long sent;
    private long? earliestOpenMs;

    protected WindowAggregate(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold)
    {
        (Node, this.step, this.fold, Windows) = (node, step, fold, step.Windows);
        clock = new EventClock(node.Task, StoreName, node.Watermark) { Operator = node.Name };
        Rows = step.Stored.CachedRows(node);
        bool overlaps = Windows.Kind != WindowKind.Session && Windows.StepMs != Windows.SizeMs;
        accumulator = new(node, Rows, fold.Add, sharesInput: overlaps);
        staged = overlaps && node.Task.Undoes(node.Step) ? [] : null;
        keys = step.Store.NewKeyCodec();
        finals = node.Outlet(step.Closed);

        // Under the name and with the meaning that Kafka Streams gives it for results on close.
        closed = node.Task.Memory.Open(StoreName, Math.Max(clock.Value - Windows.LagMs, -1));
        node.Task.CloseTimes[node.Step] = closed;
        closingMs = node.Task.Memory.Note(TaskMemory.ShortKey('e', StoreName), () => IsPaused ? closingMs : null) ?? closed.Value;
        sent = node.Task.Memory.Note(TaskMemory.ShortKey('k', StoreName), () => IsPaused ? sent : null) ?? 0;
        if (closingMs > closed.Value)
            closing = ClosingEntries().Skip((int)sent).GetEnumerator();
        idle = IdleAlarm.Add(node, clock, step.IdleMs, this);
        node.Hold(EarliestFinalMs);
        clock.FollowWhile(node.Step, () => EarliestFinalMs() < long.MaxValue);
        node.Task.Caches.Add(this);
        node.Task.Pausables.Add(this);
    }

    public bool IsPaused => closing is not null;

    public bool HasUnsentResults => IsPaused && sent > 0;

    protected Node Node { get; }

    protected WindowDefinition Windows { get; }

    protected WindowLayout Layout => step.Layout;

    protected string StoreName => step.Store.Definition.Name;

    protected RowCache<Windowed<TKey>, TResult> Rows { get; }

    protected long ClockMs => clock.Value;

    /// <summary>Gets the highest time of the records, which is ahead of the clock while the watermark holds that back.</summary>
    protected long SeenMs => clock.SeenMs;

    /// <summary>Gets the highest time under which a window is closed.</summary>
    protected long LastClosedMs => Math.Max(closingMs, clock.Value - Windows.LagMs) - Windows.SpanMs;

    /// <summary>Gets what <see cref="LastClosedMs"/> was before the current record.</summary>
    protected long LastClosedBeforeMs { get; private set; }

    /// <summary>Gets the key of the current record.</summary>
    protected ReadOnlySpan<byte> KeyBytes => keyBytes.Span[..keyLength];

    public static WindowAggregate<TKey, TValue, TResult> Create(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold) =>
        step.Windows.Kind switch
        {
            WindowKind.Hopping => new HoppingAggregate<TKey, TValue, TResult>(node, step, fold),
            WindowKind.Sliding => new SlidingAggregate<TKey, TValue, TResult>(node, step, fold),
            _ => new SessionAggregate<TKey, TValue, TResult>(node, step, fold),
        };

    /// <summary>Adds a record to its windows, or passes it on as late.</summary>
    public void Receive(Message<TKey, TValue> message, Outlet<Message<TKey, TValue>> late)
    {
        // As in Kafka Streams, a tombstone moves the clock of all kinds but sliding windows.
        bool counts = message.Key.HasValue && (message.Value.HasValue || Windows.Kind != WindowKind.Sliding);
        if (counts)
        {
            LastClosedBeforeMs = LastClosedMs;
            clock.Observe(message.TimeMs);
            idle?.Reset();
        }

        if (!counts || !(message.Value.HasValue || fold.TakesTombstones))
        {
            Node.Report(IncidentKind.NullKeyOrValue);
            return;
        }

        keyBytes = keys.Write(message.Key.Value);
        keyLength = keyBytes.Length;
        if (earliestOpenMs > message.TimeMs)
            earliestOpenMs = message.TimeMs;
        staged?.Clear();
        if (TryAdd(message.Key.Value, message.Value.Value, message.TimeMs))
        {
            for (int i = 0; i < staged?.Count; i++)
                Rows.Set(staged[i].Row, staged[i].Sum, staged[i].TimeMs);
            return;
        }
        Node.Report(IncidentKind.Late);
        late.Send(message);
    }

    public void Flush()
    {
        earliestOpenMs = null;

        // Only the first part: a commit does not wait for the others, nor for their calls.
        if (closing is not null || LastClosedMs + Windows.SpanMs == closed.Value)
            return;
        (closingMs, sent) = (LastClosedMs + Windows.SpanMs, 0);
        closing = ClosingEntries().GetEnumerator();
        Resume();
    }

    public void Resume()
    {
        Node.Task.NeedsCommit = true;
        Origin? current = Node.Task.Capture();
        while (closing is not null && Node.Task.TrySpend())
        {
            if (closing.MoveNext())
            {
                sent++;
                SendFinal(closing.Current);
                continue;
            }

            (closing, earliestOpenMs) = (null, null);
            closed.Raise(closingMs);
            Rows.Store.Expire(closed.Value - Windows.SpanMs + 1 - Windows.NeededMs);
        }

        Node.Task.Resume(current);
    }

    public virtual void Clear() { }

    public long? CatchUp()
    {
        Rows.Flush();
        Flush();
        return WindowLayout.FindTime(Rows.Store.Reader, LastClosedMs + 1) + Windows.SpanMs + Windows.LagMs;
    }

    /// <summary>Adds the current record to its open windows.</summary>
    /// <returns>False if it has none.</returns>
    protected abstract bool TryAdd(TKey key, TValue value, long timeMs);

    /// <summary>Adds a value to a result that no window has yet.</summary>
    protected Maybe<TResult> Add(Maybe<TResult> sum, TValue value) =>
        accumulator.AddToCopy(sum, value, Layout.AppendWindow(keyBytes.Reset(keyLength), 0, 0).Memory);

    /// <summary>Adds a record to a window.</summary>
    protected void Add(RowCache<Windowed<TKey>, TResult>.CachedRow row, TValue value, long timeMs)
    {
        long latestMs = row.Value.HasValue ? Math.Max(row.TimeMs, timeMs) : timeMs;
        Set(row, staged is null ? accumulator.Add(row, value) : Add(accumulator.Guard(row.Value), value), latestMs);
    }

    /// <summary>Changes a window: at once, or when the record has succeeded in all its windows.</summary>
    protected void Set(RowCache<Windowed<TKey>, TResult>.CachedRow row, Maybe<TResult> sum, long timeMs)
    {
        if (staged is null)
            Rows.Set(row, sum, timeMs);
        else
            staged.Add((row, sum, timeMs));
    }

    /// <summary>Merges a session into a result. The session stays as it is if the record then fails.</summary>
    protected Maybe<TResult> Merge(Maybe<TResult> sum, TResult session) =>
        fold.Merge(sum, accumulator.Guard(new(session)).Value, Rows.Values);

    /// <summary>Returns a window of the current key.</summary>
    protected RowCache<Windowed<TKey>, TResult>.CachedRow Find(TKey key, long startMs, long endMs, bool isNew = false) =>
        Rows.Find(Layout.AppendWindow(keyBytes.Reset(keyLength), startMs, endMs).Span, Window(key, startMs, endMs), isNew);

    private static Windowed<TKey> Window(TKey key, long startMs, long endMs) =>
        new(key, EpochTime.ToTime(startMs), EpochTime.ToTime(endMs));

    /// <summary>Enumerates the windows that are closing. No record changes them, so they can be read between later ones, and counted.</summary>
    private IEnumerable<byte[]> ClosingEntries()
    {
        // An iterator, because the operators after this one are connected later.
        if (!finals.IsUsed || closingMs < Windows.SpanMs)
            yield break;
        foreach (byte[] entry in Layout.ReadTimes(Rows.Store.Reader, closed.Value - Windows.SpanMs + 1, closingMs - Windows.SpanMs))
            yield return entry;
    }

    private long EarliestFinalMs() =>
        finals.IsUsed
            ? earliestOpenMs ??= Math.Min(
                WindowLayout.FindTime(Rows.Store.Reader, closed.Value - Windows.SpanMs + 1) ?? long.MaxValue,
                Rows.EarliestChangeMs
            )
            : long.MaxValue;

    private void SendFinal(byte[] entry)
    {
        if (!Rows.Store.TryGet(entry, out StoredValue stored))
            return;
        long timeMs = Layout.IsSession ? Layout.TimeOf(entry) : stored.TimeMs;
        Node.Task.Resume(Node.Task.OriginInStore(step.Store.Definition.Topic, entry, stored.Value.Span, timeMs));
        TResult result = Rows.Values.Read(stored.Value);
        finals.Send(new(new(step.WindowOf(entry, keys)), new(result), timeMs));
    }
}

/// <summary>Aggregates in windows that start at multiples of an advance. Tumbling windows advance by their size.</summary>
internal sealed class HoppingAggregate<TKey, TValue, TResult>(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold)
    : WindowAggregate<TKey, TValue, TResult>(node, step, fold)
{
    protected override bool TryAdd(TKey key, TValue value, long timeMs)
    {
        long earliestMs = Math.Max(Math.Max(timeMs - Windows.SizeMs, LastClosedMs) + 1, 0);
        long firstMs = (earliestMs + Windows.StepMs - 1) / Windows.StepMs * Windows.StepMs;
        for (long startMs = firstMs; startMs <= timeMs; startMs += Windows.StepMs)
            Add(Find(key, startMs, startMs + Windows.SizeMs), value, timeMs);

        return firstMs <= timeMs;
    }
}
