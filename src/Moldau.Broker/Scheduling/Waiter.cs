using System.Threading.Tasks.Sources;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Represents the wait of a request, like Kafka's DelayedOperation: it ends when a partition wakes the request, or at the deadline. The
/// request continues from the <see cref="ActionQueue"/>, on a socket thread or on the scheduler, never on the stack of the append that has
/// woken it. Each wait needs a new instance.
/// </summary>
internal sealed class Waiter : IValueTaskSource<bool>, IQueuedAction
{
    private ManualResetValueTaskSourceCore<bool> source = new() { RunContinuationsAsynchronously = true };
    private int isDone;
    private bool isWoken;

    /// <summary>Gets what waits.</summary>
    public DelayedOperation Operation { get; init; }

    /// <summary>Gets the socket thread to which the wait returns, by default that of the caller; null for the scheduler.</summary>
    public LoopContext? Home { get; init; } = LoopContext.OfThread;

    /// <summary>Gets whether the wait has ended.</summary>
    public bool IsDone => Volatile.Read(ref isDone) != 0;

    /// <summary>Gets or sets the index in the purgatory's heap of deadlines, or -1.</summary>
    internal int HeapIndex { get; set; } = -1;

    /// <summary>Gets or sets the timestamp of the deadline.</summary>
    internal long Deadline { get; set; }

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
