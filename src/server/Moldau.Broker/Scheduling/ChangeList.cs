namespace Moldau.Broker.Scheduling;

/// <summary>
/// Keeps the partitions of a session that have changed, so that its work does not grow with the idle ones
/// (docs/design/requests.md#idle-partitions). It has one owner at a time; only <see cref="Report"/> is called on other threads.
/// </summary>
/// <typeparam name="T">The owner's state of a partition.</typeparam>
internal sealed class ChangeList<T>
    where T : Subscriber<T>
{
    private readonly Lock gate = new();

    // A chain instead of a collection: a failed allocation would lose the wake-up.
    private T? lastReported;
    private bool hasRemoved;

    /// <summary>Gets the subscribers that are not idle, in the owner's order. Removed ones stay until <see cref="TakeReported"/>.</summary>
    public List<T> Due { get; } = [];

    /// <summary>Gets the number of idle subscribers.</summary>
    public int IdleCount { get; private set; }

    /// <summary>Gets the requests that wait until the partition of an idle subscriber changes.</summary>
    public Watchers Watchers { get; } = new();

    /// <summary>Adds a new subscriber, which is due.</summary>
    public void Add(T subscriber)
    {
        Due.Add(subscriber);
        subscriber.List = this;
    }

    /// <summary>Removes a subscriber for good.</summary>
    public void Remove(T subscriber)
    {
        hasRemoved = true;
        if (subscriber.IsIdle)
            EndIdle(subscriber);
        subscriber.List = null;
        subscriber.Unsubscribe();
    }

    /// <summary>Keeps a subscriber due until its partition has been read again.</summary>
    public void MakeDue(T subscriber)
    {
        subscriber.Invalidate();
        if (!subscriber.IsIdle)
            return;
        Due.Add(subscriber);
        EndIdle(subscriber);
    }

    /// <summary>Makes the subscribers due whose partitions have changed.</summary>
    public void TakeReported()
    {
        if (hasRemoved)
            Due.RemoveAll(static each => each.List is null);
        hasRemoved = false;
        lock (gate)
        {
            while (lastReported is { } subscriber)
            {
                MakeDue(subscriber);
                subscriber.Woken();
                subscriber.IsReported = false;
                lastReported = subscriber.EarlierReported;
                subscriber.EarlierReported = null;
            }
        }
    }

    /// <summary>Makes the due subscribers idle that have nothing to do, unless their partitions have changed since the read.</summary>
    /// <param name="hasNothingToDo">Returns whether only a change that wakes the observed watchers can give the subscriber work.</param>
    /// <param name="state">The argument of that function, so that it needs no closure.</param>
    public void Settle<TState>(Func<T, TState, bool> hasNothingToDo, TState state)
    {
        try
        {
            foreach (T subscriber in Due)
            {
                if (subscriber.List is null || !subscriber.IsUnchanged || !hasNothingToDo(subscriber, state) || !subscriber.TrySubscribe())
                    continue;
                subscriber.IsIdle = true;
                IdleCount++;
            }
        }
        finally
        {
            Due.RemoveAll(static each => each.IsIdle);
        }
    }

    /// <summary>Called on any thread when the partition of a subscriber has changed.</summary>
    internal void Report(T subscriber)
    {
        lock (gate)
        {
            if (!subscriber.IsReported)
            {
                subscriber.IsReported = true;
                subscriber.EarlierReported = lastReported;
                lastReported = subscriber;
            }
        }

        Watchers.Wake();
    }

    private void EndIdle(T subscriber)
    {
        subscriber.OnIdleEnding();
        subscriber.IsIdle = false;
        IdleCount--;
    }
}
