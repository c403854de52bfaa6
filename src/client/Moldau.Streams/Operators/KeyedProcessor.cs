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
    long? IdleMs,
    ProcessorSchedule<TKey, TState, TResult>? Schedule
);

/// <summary>The periodic timer of a processor, which fires in each partition and has no key.</summary>
internal sealed record ProcessorSchedule<TKey, TState, TResult>(
    long IntervalMs,
    TimerKind Kind,
    Action<ProcessorContext<TKey, TState, TResult>> OnInterval
);

/// <summary>Runs the delegates of a processor, each with the key, the state and the timers of its record or timer.</summary>
internal sealed class KeyedProcessor<TKey, TState, TResult> : IWaitsForTime, IAlarm, IPausable
{
    // The keys of timers begin with their kind.
    private const byte BacklogTag = 0x80;

    private readonly Node node;
    private readonly ProcessorDefinition<TKey, TState, TResult> definition;
    private readonly Outlet<Message<TKey, TResult>> output;
    private readonly ProcessorContext<TKey, TState, TResult> context;
    private readonly RowCache<TKey, TState> rows;
    private readonly StateCodec<TKey> keys;
    private readonly LoggedStore? timerStore;
    private readonly TimerQueue[]? timers;
    private readonly EventClock clock;
    private readonly IdleAlarm? idle;
    private readonly ProcessorAttempt<TKey, TState, TResult>? attempt;
    private readonly IntervalTimer? period;

    // The number of partitions by which the operators after this one expect the keys; 0 if they do not.
    private readonly int expectedPartitions;
    private (Maybe<TKey> Key, long TimeMs, TimerKind? Timer)? current;
    private Backlog? backlog;
    private Func<bool> hasEarlyRecords = static () => false;

    // The wall time up to which timers are being fired. Records go on after them, also if later ones are due by then.
    private long ringingUntilMs = -1;

    public KeyedProcessor(Node node, ProcessorDefinition<TKey, TState, TResult> definition, Outlet<Message<TKey, TResult>> output)
    {
        (this.node, this.definition, this.output) = (node, definition, output);
        context = new ProcessorContext<TKey, TState, TResult>(this);
        rows = new RowCache<TKey, TState>(node.Task, definition.States.Definition, definition.States.NewValueCodec(), null, false);
        keys = definition.States.NewKeyCodec();
        attempt = node.Task.Undoes(node.Step) ? new(rows, output) : null;
        if (node.Step.Downstream().Any(static step => step.JoinsKeys || step.Stores.Count > 0))
            expectedPartitions = node.Task.Host.PartitionCount(node.Step.Sources().First());
        clock = definition.Timers is null ? new EventClock(node.Task) : new EventClock(node.Task, definition.States.Definition.Name, null);
        if (definition.Timers is null)
            return;
        clock.Operator = node.Name;
        timerStore = new LoggedStore(node.Task, definition.Timers);
        timers = [new TimerQueue(timerStore, TimerKind.EventTime), new TimerQueue(timerStore, TimerKind.WallTime)];
        node.Hold(() => current is { Timer: TimerKind.EventTime } firing ? firing.TimeMs : timers[(int)TimerKind.EventTime].EarliestMs());
        clock.FollowWhile(node.Step, () =>
            !hasEarlyRecords() && backlog!.Count == 0 && timers[(int)TimerKind.EventTime].EarliestMs() < long.MaxValue
        );
        idle = IdleAlarm.Add(node, clock, definition.IdleMs, this);
        node.Task.Alarms.Add(this);
        node.Task.Pausables.Add(this);
        if (definition.Schedule is { } schedule)
            period = new IntervalTimer(node, timers[(int)schedule.Kind], schedule.Kind, schedule.IntervalMs);
    }

    public TKey Key =>
        Current.Key is { HasValue: true } key
            ? key.Value
            : throw new InvalidOperationException("a periodic timer has no key: use ReadStates, and the methods that take a key");

    public (Maybe<TKey> Key, long TimeMs, TimerKind? Timer) Current =>
        current ?? throw new InvalidOperationException("the context of a processor is valid only during the call that it is passed to");

    public ReadOnlyMemory<RecordHeader> Headers => node.Task.Headers;

    public long WallTimeMs => node.Task.WallTimeMs;

    public long WakeMs => timers![(int)TimerKind.WallTime].DueMs;

    public bool IsPaused => backlog!.Count > 0 || ringingUntilMs >= 0 || timers![(int)TimerKind.EventTime].DueMs <= clock.Value;

    /// <summary>Gets what can undo the current call; null if its failure stops the task.</summary>
    private ProcessorAttempt<TKey, TState, TResult>? Attempt => current is { Timer: null } ? attempt : null;

    /// <summary>Gets the time of results and changes. A timer of the wall clock must not move the clocks of the windows after it.</summary>
    private long EventTimeMs => Current.Timer == TimerKind.WallTime ? Math.Max(clock.Value, 0) : Current.TimeMs;

    /// <summary>Returns what takes the records.</summary>
    /// <param name="onRecord">The delegate for records.</param>
    /// <param name="serde">The serializer for records that wait behind timers at a commit; null if there is none.</param>
    public Action<Message<TKey, TValue>> Connect<TValue>(
        Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord,
        BoundSerde<TValue>? serde
    )
    {
        StateCodec<TValue>? values = serde is null ? null : new(serde, node.Name);
        if (timerStore is not null)
            backlog = new Backlog(node, timerStore, static (key, number) => key.Byte(BacklogTag).Int32(number), TryFinishSaved);
        return timerStore is null || values is null ? Receive : InOrder(values, Receive);

        void Receive(Message<TKey, TValue> message)
        {
            if (!message.Key.HasValue || !message.Value.HasValue)
                node.Report(IncidentKind.NullKeyOrValue);
            else if (backlog?.Count > 0 || !TryProcess(message, onRecord))
                backlog!.Add(Waiting(message, onRecord, values));
        }

        bool TryFinishSaved(ByteReader saved, long timeMs) =>
            values is null
                ? throw new ProcessingException(
                    node.Name,
                    null,
                    null,
                    new InvalidOperationException($"a saved record needs a serializer for {typeof(TValue)}")
                )
                : TryProcess(new Message<TKey, TValue>(keys.ReadOrNull(saved.Sized()), values.ReadOrNull(saved.Sized()), timeMs), onRecord);
    }

    public void Ring()
    {
        ringingUntilMs = WallTimeMs;
        Resume();
    }

    public void Resume()
    {
        if (ringingUntilMs >= 0)
        {
            if (!Fire(TimerKind.WallTime, ringingUntilMs))
                return;
            ringingUntilMs = -1;
            idle?.Review();
        }

        if (backlog!.Resume())
            Fire(TimerKind.EventTime, clock.Value);
    }

    public long? CatchUp()
    {
        if (hasEarlyRecords())
            return null;
        Fire(TimerKind.EventTime, clock.Value);
        return timers![(int)TimerKind.EventTime].DueMs is var due and < long.MaxValue ? due : null;
    }

    public Maybe<TState> Get(TKey key) => Find(key).Value;

    public void Set(TKey key, Maybe<TState> state)
    {
        var row = Find(key);
        // Only dead letters need to know that now. The next flush would stop the task.
        if (node.Task.HasDeadLetters)
            rows.CheckSize(row, state);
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

    public void Emit(TResult? result) => Send(new(new(Key), new(result), EventTimeMs));

    public void Emit(TKey key, TResult? result)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (expectedPartitions > 1 && !IsOfPartition(key))
            throw node.Task.Fatal(
                node.Name,
                new TopologyException(
                    "it has emitted a key of another partition to a join, an aggregate, a table or a processor: call Repartition after Process"
                )
            );
        Send(new(new(key), new(result), EventTimeMs));
    }

    public void SetTimer(long dueMs, TimerKind kind)
    {
        if (Current.Timer == kind && dueMs <= Current.TimeMs)
            throw new ArgumentException(
                "a timer that sets a timer for its own time, or an earlier one, would fire for ever: set a later one"
            );
        Timers(kind).Set(TimerKey(dueMs, kind), dueMs, EventTimeMs);
    }

    public void CancelTimer(long dueMs, TimerKind kind) => Timers(kind).Cancel(TimerKey(dueMs, kind), dueMs, EventTimeMs);

    private ReadOnlySpan<byte> TimerKey(long dueMs, TimerKind kind)
    {
        ReadOnlySpan<byte> key = keys.Write(Key).Span;
        Attempt?.Note(Timers(kind), key, dueMs);
        return key;
    }

    private void Send(Message<TKey, TResult> result)
    {
        if (Attempt is { } open)
            open.Emit(result);
        else
            output.Send(result);
    }

    private bool IsOfPartition(TKey key) =>
        definition.States.Keys.PartitionOf(keys.Write(key).Span, expectedPartitions) == node.Task.Id.Partition;

    /// <summary>Sorts the records by time if they come from several partitions or paths, or if an earlier version has left some waiting.</summary>
    private Action<Message<TKey, TValue>> InOrder<TValue>(StateCodec<TValue> values, Action<Message<TKey, TValue>> receive)
    {
        bool mixes = node.Watermark is { } plan && (plan.Sources.Count > 0 || plan.Holders.Any(static step => step.Inputs.Count > 1));
        if (!mixes && !TimeOrder<TKey, TValue>.HasRecords(timerStore!))
            return receive;
        var order = new TimeOrder<TKey, TValue>(node, timerStore!, (definition.States.NewKeyCodec(), values), receive);
        (hasEarlyRecords, clock.Operator) = (() => order.FirstMs < long.MaxValue, null);
        node.Task.Pausables.Insert(node.Task.Pausables.IndexOf(this), order);
        return order.Receive;
    }

    private RowCache<TKey, TState>.CachedRow Find(TKey key)
    {
        _ = Current;
        var row = rows.Find(keys.Write(key ?? throw new ArgumentNullException(nameof(key))).Span, key);
        Attempt?.Note(row);
        return row;
    }

    private TimerQueue Timers(TimerKind kind) =>
        (definition.OnTimer is null ? null : timers![(int)kind])
        ?? throw new ProcessingException(
            node.Name,
            null,
            null,
            new InvalidOperationException("timers need a delegate: pass 'onTimer' to Process")
        );

    private WaitingRecord Waiting<TValue>(
        Message<TKey, TValue> message,
        Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord,
        StateCodec<TValue>? values
    ) =>
        new(
            message.TimeMs,
            () => TryProcess(message, onRecord),
            values is null ? null : target => target.Sized(keys.WriteOrNull(message.Key)).Sized(values.WriteOrNull(message.Value))
        );

    /// <summary>Processes a record, unless timers before it are left.</summary>
    private bool TryProcess<TValue>(Message<TKey, TValue> message, Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord)
    {
        idle?.Reset();

        // A timeout that has passed must fire before the record that would cancel it.
        if (!Fire(TimerKind.EventTime, Math.Max(clock.Value, message.TimeMs - 1)))
            return false;
        clock.Observe(message.TimeMs);
        period?.Observe(clock.Value);
        current = (message.Key, message.TimeMs, null);
        try
        {
            onRecord(message.Value.Value, context);
        }
        catch (Exception e) when (node.Task.Tolerates(e))
        {
            attempt?.Undo(message.TimeMs);
            throw;
        }
        finally
        {
            current = null;
        }

        attempt?.Commit();

        Fire(TimerKind.EventTime, clock.Value);
        return true;
    }

    private static void RefuseTimer(ProcessorContext<TKey, TState, TResult> context) =>
        throw new InvalidOperationException("an earlier version has set a timer: pass 'onTimer' to Process");

    /// <summary>Fires the timers up to a time. Returns false if the operator has to pause before the last one.</summary>
    private bool Fire(TimerKind kind, long untilMs)
    {
        if (timers is null || timers[(int)kind].DueMs > untilMs)
            return true;
        Origin? record = node.Task.Capture();
        node.Task.Resume(null);
        while (timers[(int)kind].Take(untilMs, Math.Max(clock.Value, 0), node.Task) is { } timer)
        {
            bool isPeriodic = timer.Key.Span.SequenceEqual(IntervalTimer.Key);
            if (isPeriodic && period?.TryRepeat(kind, untilMs, Math.Max(clock.Value, 0)) != true)
                continue;
            current = (isPeriodic ? default : new(keys.Read(timer.Key)), timer.DueMs, kind);
            node.Task.Resume(node.Task.OriginInStore(definition.Timers!.Topic, timer.Key.Span, [], timer.DueMs));
            try
            {
                (isPeriodic ? definition.Schedule!.OnInterval : definition.OnTimer ?? RefuseTimer)(context);
            }
            catch (Exception e) when (node.Task.IsFailureOfOperator(e))
            {
                // A timer cannot be sent again from the dead letters, so only its results may become one.
                throw node.Task.Fatal(node.Name, e);
            }

            node.Task.Counters.TimersFired++;
        }

        current = null;
        node.Task.Resume(record);
        return timers[(int)kind].DueMs > untilMs;
    }
}
