namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents the requests and sessions that wait for a change of a partition. All of them are woken together, and those that have to wait
/// longer are added again. Thread-safe.
/// </summary>
internal sealed class Watchers
{
    /// <summary>Number of watchers of a partition at which completed ones are first removed from the list.</summary>
    private const int WatchersBeforePrune = 16;

    private readonly Lock gate = new();
    private List<IWatcher>? waiting;

    // The emptied list of the last wake-up.
    private List<IWatcher>? spare;
    private int pruneAt = WatchersBeforePrune;
    private int wakeUps;

    /// <summary>Gets the number of wake-ups so far, which wraps around. While it stays the same, nothing has changed.</summary>
    public int WakeUps => Volatile.Read(ref wakeUps);

    /// <summary>Adds a watcher, which is removed by the next wake-up.</summary>
    public void Add(IWatcher watcher)
    {
        lock (gate)
        {
            waiting ??= Interlocked.Exchange(ref spare, null) ?? [];
            if (waiting.Count >= pruneAt)
                Prune();
            waiting.Add(watcher);
        }
    }

    /// <summary>Removes a watcher, unless a wake-up has taken it.</summary>
    public void Remove(IWatcher watcher)
    {
        lock (gate)
            waiting?.Remove(watcher);
    }

    /// <summary>Wakes all watchers.</summary>
    public void Wake()
    {
        // The caller has just changed the partition. With this barrier a new watcher either sees the change, or is seen here.
        Interlocked.Increment(ref wakeUps);
        if (Volatile.Read(ref waiting) is null)
            return;
        List<IWatcher>? woken;
        lock (gate)
        {
            woken = waiting;
            waiting = null;
        }

        if (woken is null)
            return;
        foreach (IWatcher watcher in woken)
            watcher.Wake();
        woken.Clear();
        if (woken.Capacity <= WatchersBeforePrune)
            Volatile.Write(ref spare, woken);
    }

    // Waits that end at their deadline or by another partition stay in the list. Without this, it would grow in a partition without
    // appends.
    private void Prune()
    {
        waiting!.RemoveAll(static watcher => watcher.IsDone);
        pruneAt = Math.Max(WatchersBeforePrune, waiting.Count * 2);
    }
}

/// <summary>Represents an entry of <see cref="Watchers"/>. Called on any thread.</summary>
internal interface IWatcher
{
    /// <summary>Gets whether the watcher no longer needs a wake-up.</summary>
    bool IsDone { get; }

    /// <summary>Called after a change. The caller may hold locks, so that no request may continue on its stack.</summary>
    void Wake();
}
