namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents a partition in a <see cref="ChangeList{T}"/>. It is either <i>due</i>, so that the list's owner reads it each time, or
/// <i>idle</i> and subscribed to the partition's <see cref="Watchers"/>. Used by the owner of the list, unless a member says otherwise.
/// </summary>
/// <typeparam name="T">The derived class.</typeparam>
internal abstract class Subscriber<T> : IWatcher
    where T : Subscriber<T>
{
    private Watchers? observed,
        subscribed;
    private int observedWakeUps;

    /// <summary>Gets whether the owner leaves the partition out. Any thread may read it.</summary>
    public bool IsIdle
    {
        get => Volatile.Read(ref field);
        internal set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets the list; null before the subscriber is added, and after it is removed.</summary>
    internal ChangeList<T>? List
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets whether the partition has changed, and the owner has yet to take note. Guarded by the list's lock.</summary>
    internal bool IsReported { get; set; }

    /// <summary>Gets or sets the subscriber that was reported before this one. Guarded by the list's lock.</summary>
    internal T? EarlierReported { get; set; }

    bool IWatcher.IsDone => List is null;

    /// <summary>Called before the partition is read. Any later wake-up of the watchers keeps the subscriber due.</summary>
    public void Observe(Watchers watchers)
    {
        observed = watchers;
        observedWakeUps = watchers.WakeUps;
    }

    /// <summary>Gets whether the partition was read, and has not changed since.</summary>
    internal bool IsUnchanged => observed is not null && observed.WakeUps == observedWakeUps;

    /// <summary>Requires another read before the subscriber can become idle.</summary>
    internal void Invalidate() => observed = null;

    /// <summary>Subscribes to the observed watchers. Returns false if the partition has changed since it was read.</summary>
    internal bool TrySubscribe()
    {
        if (subscribed != observed)
        {
            Unsubscribe();
            observed!.Add(this);
            subscribed = observed;
        }

        // Checked after the subscription, because an earlier change did not report the subscriber.
        return IsUnchanged;
    }

    internal void Unsubscribe()
    {
        subscribed?.Remove(this);
        subscribed = null;
    }

    /// <summary>Called when the owner learns of a wake-up, which has ended the subscription.</summary>
    internal void Woken() => subscribed = null;

    /// <summary>Called before an idle subscriber becomes due or is removed.</summary>
    protected internal virtual void OnIdleEnding() { }

    void IWatcher.Wake() => List?.Report((T)this);
}
