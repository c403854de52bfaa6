namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents the requests that wait for a partition. All of them are woken together, and those that have to wait longer are added again.
/// Thread-safe.
/// </summary>
internal sealed class Watchers
{
    /// <summary>Number of waiters of a partition at which completed ones are first removed from the list.</summary>
    private const int WatchersBeforePrune = 16;

    private readonly Lock gate = new();
    private List<Waiter>? waiting;

    // The emptied list of the last wake-up.
    private List<Waiter>? spare;
    private int pruneAt = WatchersBeforePrune;

    /// <summary>Adds a waiter, which is removed by the next wake-up.</summary>
    public void Add(Waiter waiter)
    {
        lock (gate)
        {
            waiting ??= Interlocked.Exchange(ref spare, null) ?? [];
            if (waiting.Count >= pruneAt)
                Prune();
            waiting.Add(waiter);
        }
    }

    /// <summary>Wakes all waiters.</summary>
    public void Wake()
    {
        // The caller has just changed the partition. With the barrier a waiter that is being added either sees the change, or is seen here.
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref waiting) is null)
            return;
        List<Waiter>? woken;
        lock (gate)
        {
            woken = waiting;
            waiting = null;
        }

        if (woken is null)
            return;
        foreach (Waiter waiter in woken)
            waiter.TryEnd(true);
        woken.Clear();
        if (woken.Capacity <= WatchersBeforePrune)
            Volatile.Write(ref spare, woken);
    }

    // Waits that end at their deadline or by another partition stay in the list. Without this, it would grow in a partition without
    // appends.
    private void Prune()
    {
        waiting!.RemoveAll(static waiter => waiter.IsDone);
        pruneAt = Math.Max(WatchersBeforePrune, waiting.Count * 2);
    }
}
