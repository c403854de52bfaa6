namespace Moldau.Broker.Scheduling;

/// <summary>Passes the wake-ups of some watchers on to others, so that a request has to watch only one list. Thread-safe.</summary>
internal sealed class WakeUpRelay(Watchers source) : IWatcher
{
    private readonly Lock gate = new();

    // Null while the source does not have the relay.
    private Watchers? armedFor;
    private volatile bool isClosed;

    bool IWatcher.IsDone => isClosed;

    /// <summary>
    /// Passes the next wake-up on to a target, which is the same in each call. The caller watches the target already, and reads the state
    /// afterwards.
    /// </summary>
    public void Arm(Watchers target)
    {
        lock (gate)
        {
            if (armedFor is null)
                source.Add(this);
            armedFor = target;
        }
    }

    /// <summary>Lets the source drop the relay.</summary>
    public void Close() => isClosed = true;

    void IWatcher.Wake()
    {
        Watchers? target;
        lock (gate)
        {
            target = armedFor;
            armedFor = null;
        }

        target?.Wake();
    }
}
