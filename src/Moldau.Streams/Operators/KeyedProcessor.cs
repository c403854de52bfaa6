using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>A processor of the application while the topology is built.</summary>
internal sealed record ProcessorDefinition<TKey, TState, TResult>(
    TypedStore<TKey, TState> States,
    StoreDefinition? Timers,
    Action<ProcessorContext<TKey, TState, TResult>>? OnTimer,
    long? IdleMs
);

/// <summary>Runs the delegates of a processor, each with the key, the state and the timers of its record or timer.</summary>
internal sealed class KeyedProcessor<TKey, TState, TResult> : IWaitsForTime, IAlarm
{
    private readonly Node node;
    private readonly ProcessorDefinition<TKey, TState, TResult> definition;
    private readonly Outlet<Message<TKey, TResult>> output;
    private readonly ProcessorContext<TKey, TState, TResult> context;
    private readonly RowCache<TKey, TState> rows;
    private readonly StateCodec<TKey> keys;
    private readonly TimerQueue[]? timers;
    private readonly Mark clock = new(-1);
    private readonly IdleAlarm? idle;
    private (TKey Key, long TimeMs, TimerKind? Timer)? current;

    public KeyedProcessor(Node node, ProcessorDefinition<TKey, TState, TResult> definition, Outlet<Message<TKey, TResult>> output)
    {
        (this.node, this.definition, this.output) = (node, definition, output);
        context = new ProcessorContext<TKey, TState, TResult>(this);
        rows = new RowCache<TKey, TState>(node.Task, definition.States.Definition, definition.States.NewValueCodec(), null, false);
        keys = definition.States.NewKeyCodec();
        if (definition.Timers is null)
            return;
        var store = new LoggedStore(node.Task, definition.Timers);
        timers = [new TimerQueue(store, TimerKind.EventTime), new TimerQueue(store, TimerKind.WallTime)];
        clock = node.Task.Memory.Clock(definition.States.Definition.Name);
        idle = IdleAlarm.Add(node.Task, clock, definition.IdleMs, this);
        node.Task.Alarms.Add(this);
    }

    public (TKey Key, long TimeMs, TimerKind? Timer) Current =>
        current ?? throw new InvalidOperationException("the context of a processor is valid only during the call that it is passed to");

    public ReadOnlyMemory<RecordHeader> Headers => node.Task.Headers;

    public long WallTimeMs => node.Task.WallTimeMs;

    public long WakeMs => timers![(int)TimerKind.WallTime].DueMs;

    /// <summary>Gets the time of results and changes. A timer of the wall clock must not move the clocks of the windows after it.</summary>
    private long EventTimeMs => Current.Timer == TimerKind.WallTime ? Math.Max(clock.Value, 0) : Current.TimeMs;

    public void Receive<TValue>(Message<TKey, TValue> message, Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord)
    {
        if (!message.Key.HasValue || !message.Value.HasValue)
        {
            node.Report(IncidentKind.NullKeyOrValue);
            return;
        }

        clock.Raise(message.TimeMs);
        idle?.Reset();

        // A timeout that has passed must fire before the record that would cancel it.
        Fire(TimerKind.EventTime, message.TimeMs - 1);
        current = (message.Key.Value, message.TimeMs, null);
        try
        {
            onRecord(message.Value.Value, context);
        }
        finally
        {
            current = null;
        }

        Fire(TimerKind.EventTime, clock.Value);
    }

    public void Ring()
    {
        Fire(TimerKind.WallTime, WallTimeMs);
        Fire(TimerKind.EventTime, clock.Value);
        idle?.Review();
    }

    public long? CatchUp()
    {
        Fire(TimerKind.EventTime, clock.Value);
        return timers![(int)TimerKind.EventTime].DueMs is var due and < long.MaxValue ? due : null;
    }

    public Maybe<TState> Get(TKey key) => Find(key).Value;

    public void Set(TKey key, Maybe<TState> state)
    {
        var row = Find(key);
        if (state.HasValue || row.Value.HasValue)
            rows.Set(row, state, EventTimeMs);
    }

    public IEnumerable<KeyValuePair<TKey, TState>> ReadAll()
    {
        _ = Current;
        rows.Flush();
        foreach (StoredEntry entry in KeyValueLayout.ReadAll(rows.Store.Reader, [], []))
        {
            yield return KeyValuePair.Create(keys.Read(entry.Key), rows.Values.Read(entry.Stored.Value));
            _ = Current;
        }
    }

    public void Emit(TResult? result) => output.Send(new(new(Current.Key), new(result), EventTimeMs));

    public void SetTimer(long dueMs, TimerKind kind)
    {
        if (Current.Timer == kind && dueMs <= Current.TimeMs)
            throw new ArgumentException(
                "a timer that sets a timer for its own time, or an earlier one, would fire for ever: set a later one"
            );
        Timers(kind).Set(keys.Write(Current.Key).Span, dueMs, EventTimeMs);
    }

    public void CancelTimer(long dueMs, TimerKind kind) => Timers(kind).Cancel(keys.Write(Current.Key).Span, dueMs, EventTimeMs);

    private RowCache<TKey, TState>.CachedRow Find(TKey key)
    {
        _ = Current;
        return rows.Find(keys.Write(key ?? throw new ArgumentNullException(nameof(key))).Span, key);
    }

    private TimerQueue Timers(TimerKind kind) =>
        timers?[(int)kind]
        ?? throw new ProcessingException(
            node.Name,
            null,
            null,
            new InvalidOperationException("timers need a delegate: pass 'onTimer' to Process")
        );

    private void Fire(TimerKind kind, long untilMs)
    {
        if (timers is null || timers[(int)kind].DueMs > untilMs)
            return;
        Origin? record = node.Task.Capture();
        node.Task.Resume(null);
        while (timers[(int)kind].Take(untilMs, Math.Max(clock.Value, 0)) is { } timer)
        {
            current = (keys.Read(timer.Key), timer.DueMs, kind);
            try
            {
                definition.OnTimer!(context);
            }
            catch (Exception e) when (node.Task.IsFailureOfOperator(e))
            {
                node.Task.Fail(node.Name, e);
            }

            node.Task.Counters.TimersFired++;
        }

        current = null;
        node.Task.Resume(record);
    }
}
