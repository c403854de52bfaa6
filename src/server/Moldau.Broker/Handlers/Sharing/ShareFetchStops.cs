using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Handlers;

/// <summary>Ends the waits of ShareFetch requests when the node stops, so that their connections can be closed. Thread-safe.</summary>
internal sealed class ShareFetchStops
{
    private volatile bool hasStopped;

    public bool HasStopped => hasStopped;

    public Watchers Watchers { get; } = new();

    public void Stop()
    {
        hasStopped = true;
        Watchers.Wake();
    }

    /// <summary>Waits for a time, or until the node stops.</summary>
    public async ValueTask WaitAsync(Purgatory purgatory, TimeSpan time, CancellationToken cancellation)
    {
        var waiter = new Waiter { Operation = DelayedOperation.ShareFetch };
        Watchers.Add(waiter);
        if (!hasStopped)
            await purgatory.WaitAsync(waiter, purgatory.DeadlineAfter(time), cancellation);
    }
}
