using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// What all aggregates in windows do: keep a clock, refuse late records, and at each flush send the windows that have closed and drop those
/// that have expired. The close time is committed with these results, so no window closes twice.
/// </summary>
internal abstract class WindowAggregate<TKey, TValue, TResult> : ICache, IWaitsForTime
{
    // The windows of all keys close at once, and may be more than the memory holds. The shell sends them on between two flushes.
    private const int FinalsPerFlush = 1024;

    private readonly WindowStep<TKey, TResult> step;
    private readonly Fold<TValue, TResult> fold;
    private readonly StateCodec<TKey> keys;
    private readonly Outlet<Message<Windowed<TKey>, TResult>> finals;
    private readonly Mark clock;
    private readonly Mark closed;
    private readonly IdleAlarm? idle;
    private ByteWriter keyBytes = null!;
    private int keyLength;
    private IEnumerator<byte[]>? closing;

    protected WindowAggregate(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold)
    {
        (Node, this.step, this.fold, Windows) = (node, step, fold, step.Windows);
        Rows = step.Stored.Rows(node.Task);
        keys = step.Store.NewKeyCodec();
        finals = node.Outlet(step.Closed);
        clock = node.Task.Memory.Clock(StoreName);

        // Under the name and with the meaning that Kafka Streams gives it for results on close.
        closed = node.Task.Memory.Open(StoreName, Math.Max(clock.Value - Windows.LagMs, -1));
        idle = IdleAlarm.Add(node.Task, clock, step.IdleMs, this);
        node.Task.Caches.Add(this);
    }

    protected Node Node { get; }

    protected WindowDefinition Windows { get; }

    protected WindowLayout Layout => step.Layout;

    protected string StoreName => step.Store.Definition.Name;

    protected RowCache<Windowed<TKey>, TResult> Rows { get; }

    protected long ClockMs => clock.Value;

    /// <summary>Gets the highest time under which a window is closed.</summary>
    protected long LastClosedMs => Math.Max(closed.Value, clock.Value - Windows.LagMs) - Windows.SpanMs;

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
            clock.Raise(message.TimeMs);
            idle?.Reset();
        }

        if (!counts || !(message.Value.HasValue || fold.TakesTombstones))
        {
            Node.Report(IncidentKind.NullKeyOrValue);
            return;
        }

        keyBytes = keys.Write(message.Key.Value);
        keyLength = keyBytes.Length;
        if (TryAdd(message.Key.Value, message.Value.Value, message.TimeMs))
            return;
        Node.Report(IncidentKind.Late);
        late.Send(message);
    }

    public void Flush()
    {
        for (int left = FinalsPerFlush; closing is not null || BeginClosing(); left--)
        {
            if (left == 0 || Node.Task.FullOperators > 0 || Node.Task.IsCrowded)
            {
                Node.Task.HasMoreToFlush = true;
                return;
            }

            if (closing!.MoveNext())
            {
                SendFinal(closing.Current);
                continue;
            }

            closing = null;
            Rows.Store.Expire(closed.Value - Windows.SpanMs + 1 - Windows.NeededMs);
        }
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

    protected Maybe<TResult> Add(Maybe<TResult> sum, TValue value) => fold.Add(sum, value, Rows.Values);

    protected Maybe<TResult> Merge(Maybe<TResult> sum, TResult session) => fold.Merge(sum, session, Rows.Values);

    /// <summary>Returns a window of the current key.</summary>
    protected RowCache<Windowed<TKey>, TResult>.CachedRow Find(TKey key, long startMs, long endMs, bool isNew = false) =>
        Rows.Find(Layout.AppendWindow(keyBytes.Reset(keyLength), startMs, endMs).Span, Window(key, startMs, endMs), isNew);

    private static Windowed<TKey> Window(TKey key, long startMs, long endMs) =>
        new(key, EpochTime.ToTime(startMs), EpochTime.ToTime(endMs));

    /// <summary>Returns whether the clock has closed further windows. No record changes them, so they can be read between later ones.</summary>
    private bool BeginClosing()
    {
        long sentMs = closed.Value - Windows.SpanMs;
        long lastClosedMs = LastClosedMs;
        if (lastClosedMs == sentMs)
            return false;
        closed.Raise(lastClosedMs + Windows.SpanMs);
        Node.Task.NeedsCommit = true;
        IEnumerable<byte[]> entries =
            finals.IsUsed && lastClosedMs >= 0 ? Layout.ReadTimes(Rows.Store.Reader, sentMs + 1, lastClosedMs) : [];
        closing = entries.GetEnumerator();
        return true;
    }

    private void SendFinal(byte[] entry)
    {
        if (!Rows.Store.TryGet(entry, out StoredValue stored))
            return;
        long endMs = Layout.TimeOf(entry) + Windows.SizeMs;
        long timeMs = Layout.IsSession ? endMs : stored.TimeMs;
        TResult result = Rows.Values.Read(stored.Value);
        finals.Send(new(new(Window(keys.Read(entry.AsMemory()[..^Layout.TailBytes]), Layout.StartOf(entry), endMs)), new(result), timeMs));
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
        {
            var row = Find(key, startMs, startMs + Windows.SizeMs);
            Rows.Set(row, Add(row.Value, value), row.Value.HasValue ? Math.Max(row.TimeMs, timeMs) : timeMs);
        }

        return firstMs <= timeMs;
    }
}
