using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>
/// Makes the call of a processor for a record atomic. Results wait until the call has returned. State and timers change at once, so that the call
/// reads its own writes, and are restored if it throws. Only applications with dead letters need it: any other failure aborts the transaction.
/// </summary>
internal sealed class ProcessorAttempt<TKey, TState, TResult>(RowCache<TKey, TState> rows, Outlet<Message<TKey, TResult>> output)
{
    private readonly List<(RowCache<TKey, TState>.CachedRow Row, byte[]? State, long TimeMs)> states = [];
    private readonly List<(TimerQueue Queue, byte[] Key, long DueMs, bool Existed)> timers = [];
    private readonly List<Message<TKey, TResult>> results = [];

    /// <summary>Notes a state before the call gets it, because the call may change the object in place.</summary>
    public void Note(RowCache<TKey, TState>.CachedRow row)
    {
        if (states.Count == 0 || states[^1].Row != row)
            states.Add((row, row.Checked ?? rows.Values.WriteOrNull(row.Value).ToArray(), row.TimeMs));
    }

    /// <summary>Notes a timer before the call sets or cancels it.</summary>
    public void Note(TimerQueue queue, ReadOnlySpan<byte> key, long dueMs) =>
        timers.Add((queue, key.ToArray(), dueMs, queue.Has(key, dueMs)));

    public void Emit(Message<TKey, TResult> result) => results.Add(result);

    public void Commit()
    {
        foreach (Message<TKey, TResult> result in results)
            output.Send(result);
        Clear();
    }

    public void Undo(long nowMs)
    {
        foreach ((var noted, byte[]? state, long timeMs) in Enumerable.Reverse(states))
        {
            // A flush for ReadStates may have dropped the row from the cache.
            var row = rows.Find(noted.Bytes, noted.Key);
            row.Checked = state;
            if (state is not null || row.Value.HasValue)
                rows.Set(row, rows.Values.ReadOrNull(state), state is null ? nowMs : timeMs);
        }

        foreach ((TimerQueue queue, byte[] key, long dueMs, bool existed) in Enumerable.Reverse(timers))
        {
            if (existed)
                queue.Set(key, dueMs, nowMs);
            else
                queue.Cancel(key, dueMs, nowMs);
        }

        Clear();
    }

    private void Clear()
    {
        states.Clear();
        timers.Clear();
        results.Clear();
    }
}
