using System.Threading.Tasks.Sources;
using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents the wait of a request, like Kafka's DelayedOperation: it ends when a partition wakes the request, or at the deadline. The
/// request continues from the <see cref="ActionQueue"/>, on a socket thread or on the scheduler, never on the stack of the append that has
/// woken it. Each wait needs an instance of its own.
/// </summary>
internal sealed class Waiter : IValueTaskSource<bool>, IQueuedAction, IWatcher
{
    private static readonly LoopPool<Waiter> Idle = new(TransportLimits.IdleWaits, TransportLimits.IdleWaits);

    private ManualResetValueTaskSourceCore<bool> source = new() { RunContinuationsAsynchronously = true };
    private int isDone;
    private bool isWoken;

    /// <summary>Gets or sets what waits.</summary>
    public DelayedOperation Operation { get; set; }

    /// <summary>Gets or sets the socket thread to which the wait returns, by default the caller's; null for the scheduler.</summary>
    public LoopContext? Home { get; set; } = LoopContext.OfThread;

    /// <summary>Gets whether the wait has ended.</summary>
    public bool IsDone => Volatile.Read(ref isDone) != 0;

    /// <summary>Gets or sets the index in the purgatory's heap of deadlines, or -1.</summary>
    internal int HeapIndex { get; set; } = -1;

    /// <summary>Gets or sets the timestamp of the deadline.</summary>
    internal long Deadline { get; set; }

    /// <summary>Returns a recycled or new waiter.</summary>
    public static Waiter Rent(DelayedOperation operation)
    {
        Waiter waiter = Idle.Take() ?? new Waiter();
        (waiter.Operation, waiter.Home) = (operation, LoopContext.OfThread);
        return waiter;
    }

    /// <summary>
    /// Keeps the waiter for another wait. Allowed only if it has watched a single partition, which has woken it: otherwise a list of
    /// <see cref="Watchers"/> still has it.
    /// </summary>
    public void Recycle()
    {
        source.Reset();
        source.RunContinuationsAsynchronously = true;
        isDone = 0;
        Idle.TryReturn(this);
    }

    /// <summary>Completes with true when the request is woken, and with false at the deadline.</summary>
    public ValueTask<bool> WaitAsync() => new(this, source.Version);

    /// <summary>Ends the wait. Returns false if it has ended before.</summary>
    public bool TryEnd(bool woken)
    {
        if (Interlocked.Exchange(ref isDone, 1) != 0)
            return false;
        isWoken = woken;
        if (!ActionQueue.TryRun(this, Home))
            source.SetResult(woken);
        return true;
    }

    void IWatcher.Wake() => TryEnd(true);

    void IQueuedAction.Run()
    {
        source.RunContinuationsAsynchronously = false;
        source.SetResult(isWoken);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => source.OnCompleted(continuation, state, token, flags);
}
