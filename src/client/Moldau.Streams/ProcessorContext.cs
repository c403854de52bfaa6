using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Operators;

namespace Moldau.Streams;

/// <summary>Defines the clock of a timer.</summary>
public enum TimerKind
{
    /// <summary>The highest time of the records that the processor has got in this partition.</summary>
    EventTime,

    /// <summary>The clock of the machine.</summary>
    WallTime,
}

/// <summary>Gives a processor the state and the timers of a key, and takes its results. Valid only during the call that it is passed to.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TState">The type of the state of a key.</typeparam>
/// <typeparam name="TResult">The type of the results.</typeparam>
public sealed class ProcessorContext<TKey, TState, TResult>
{
    private readonly KeyedProcessor<TKey, TState, TResult> processor;

    internal ProcessorContext(KeyedProcessor<TKey, TState, TResult> processor) => this.processor = processor;

    /// <summary>Gets the key of the record or timer.</summary>
    /// <exception cref="InvalidOperationException">The call is for the periodic timer, which has no key.</exception>
    public TKey Key => processor.Key;

    /// <summary>Gets the time of the record, or the time for which the timer was set.</summary>
    public DateTimeOffset Time => EpochTime.ToTime(processor.Current.TimeMs);

    /// <summary>Gets the kind of the timer; null for a record.</summary>
    public TimerKind? Timer => processor.Current.Timer;

    /// <summary>Gets the time of the machine, from the clock that tests can move.</summary>
    public DateTimeOffset WallTime => EpochTime.ToTime(processor.WallTimeMs);

    /// <summary>Gets the headers of the record; none for a timer. Results have them too.</summary>
    public ReadOnlyMemory<RecordHeader> Headers => processor.Headers;

    /// <summary>Gets whether the key has a state.</summary>
    public bool HasState => processor.Get(Key).HasValue;

    /// <summary>
    /// Gets or sets the state of the key: the default of the type if it has none; null removes it. An object that was changed in place must be
    /// set again, or the change is not stored.
    /// </summary>
    public TState? State
    {
        get => processor.Get(Key).Value;
        set => processor.Set(Key, new(value));
    }

    /// <summary>Removes the state of the key. Its timers stay.</summary>
    public void RemoveState() => RemoveState(Key);

    /// <summary>Removes the state of any key in this partition.</summary>
    public void RemoveState(TKey key) => processor.Set(key, default);

    /// <summary>Gets the state of any key in this partition.</summary>
    public bool TryGetState(TKey key, [MaybeNullWhen(false)] out TState state)
    {
        var found = processor.Get(key);
        state = found.Value;
        return found.HasValue;
    }

    /// <summary>Sets the state of any key in this partition. Queries look for a key only in the partition of that key.</summary>
    public void SetState(TKey key, TState state) => processor.Set(key, new(state));

    /// <summary>Enumerates the states of this partition in the order of their serialized keys. Changes made meanwhile may not be seen.</summary>
    public IEnumerable<KeyValuePair<TKey, TState>> ReadStates() => processor.ReadAll();

    /// <summary>Passes on a record with the key; null gives a tombstone. For a timer of wall time it has the latest event time.</summary>
    public void Emit(TResult? result) => processor.Emit(result);

    /// <summary>
    /// Passes on a record with any key. If that may belong in another partition, call <c>Repartition</c> before a join, an aggregate, a table or
    /// a processor: otherwise the application stops.
    /// </summary>
    public void Emit(TKey key, TResult? result) => processor.Emit(key, result);

    /// <summary>Sets a timer for the key. It survives restarts and fires once. A key has at most one timer for each time and kind.</summary>
    /// <exception cref="ArgumentException">A timer sets one of its kind that is not later than itself.</exception>
    public void SetTimer(DateTimeOffset time, TimerKind kind = TimerKind.EventTime) => processor.SetTimer(ToMs(time), kind);

    /// <summary>Cancels a timer of the key, if it exists.</summary>
    public void CancelTimer(DateTimeOffset time, TimerKind kind = TimerKind.EventTime) => processor.CancelTimer(ToMs(time), kind);

    private static long ToMs(DateTimeOffset time) => Math.Max(time.ToUnixTimeMilliseconds(), 0);
}
