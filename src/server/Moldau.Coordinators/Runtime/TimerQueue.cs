using System.Diagnostics.CodeAnalysis;

namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents the timers of one shard, ordered by deadline; those with the same deadline fire in the order in which they were set. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// Almost every timer is a session timeout that heartbeats postpone again and again before it fires, if it ever does. Postponing therefore
/// does not change the heap: the entry gets its current deadline when it reaches the top.
/// </remarks>
public sealed class TimerQueue
{
    private readonly Dictionary<TimerKey, Entry> entries = [];
    private readonly PriorityQueue<(TimerKey Key, long Id), (long DeadlineMs, long Id)> heap = new();
    private long lastId;

    /// <summary>Gets the number of timers that are set.</summary>
    public int Count => entries.Count;

    /// <summary>Sets or cancels a timer.</summary>
    public void Apply(TimerCommand command)
    {
        if (command.DeadlineMs is not { } deadlineMs)
        {
            entries.Remove(command.Key);
            Trim();
            return;
        }

        if (entries.TryGetValue(command.Key, out Entry? entry) && entry.QueuedMs <= deadlineMs)
        {
            entry.DeadlineMs = deadlineMs;
            return;
        }

        Push(command.Key, deadlineMs);
        Trim();
    }

    /// <summary>Gets the earliest deadline, or null if no timer is set.</summary>
    public long? NextDeadlineMs
    {
        get
        {
            Settle();
            return heap.TryPeek(out _, out var at) ? at.DeadlineMs : null;
        }
    }

    /// <summary>Removes and returns the earliest timer whose deadline has come.</summary>
    public bool TryTakeDue(long nowMs, [NotNullWhen(true)] out TimerKey? key)
    {
        Settle();
        key = null;
        if (!heap.TryPeek(out var top, out var at) || at.DeadlineMs > nowMs)
            return false;
        heap.Dequeue();
        entries.Remove(top.Key);
        key = top.Key;
        return true;
    }

    /// <summary>Removes all timers.</summary>
    public void Clear()
    {
        entries.Clear();
        heap.Clear();
    }

    private void Push(TimerKey key, long deadlineMs)
    {
        long id = ++lastId;
        entries[key] = new Entry(id, deadlineMs);
        heap.Enqueue((key, id), (deadlineMs, id));
    }

    /// <summary>
    /// Ensures that the top of the heap is a timer with its current deadline: drops cancelled entries and moves postponed ones down.
    /// </summary>
    private void Settle()
    {
        while (heap.TryPeek(out var top, out _))
        {
            bool current = entries.TryGetValue(top.Key, out Entry? entry) && entry.Id == top.Id;
            if (current && entry!.DeadlineMs == entry.QueuedMs)
                return;
            heap.Dequeue();
            if (current)
                Push(top.Key, entry!.DeadlineMs);
        }
    }

    /// <summary>Rebuilds the heap when most of its entries are cancelled.</summary>
    private void Trim()
    {
        if (heap.Count <= 2 * entries.Count + Limits.StaleTimers)
            return;
        heap.Clear();
        foreach ((TimerKey key, Entry entry) in entries.OrderBy(pair => pair.Value.Id))
        {
            entry.QueuedMs = entry.DeadlineMs;
            heap.Enqueue((key, entry.Id), (entry.DeadlineMs, entry.Id));
        }
    }

    private sealed class Entry(long id, long deadlineMs)
    {
        public long Id { get; } = id;

        public long DeadlineMs { get; set; } = deadlineMs;

        /// <summary>Gets or sets the deadline of the entry in the heap, which is never later than <see cref="DeadlineMs"/>.</summary>
        public long QueuedMs { get; set; } = deadlineMs;
    }
}
