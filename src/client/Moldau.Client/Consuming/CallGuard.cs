namespace Moldau.Client.Consuming;

/// <summary>
/// Detects that two threads use a consumer at the same time, which would lose or repeat records. A rebalance listener may call the consumer
/// within the call that has called the listener.
/// </summary>
internal sealed class CallGuard
{
    private readonly AsyncLocal<bool> isInListener = new();
    private int isBusy;

    /// <summary>Begins a call, which ends when the result is disposed.</summary>
    /// <exception cref="InvalidOperationException">Another call is in progress.</exception>
    public Scope Enter()
    {
        if (Interlocked.CompareExchange(ref isBusy, 1, 0) == 0)
            return new Scope(this);
        if (isInListener.Value)
            return default;
        throw new InvalidOperationException(
            "another call of this consumer is in progress: a Consumer takes one call at a time. Use a consumer for each thread, and a cancellation token to end a poll"
        );
    }

    /// <summary>Allows calls of the listener that the caller, an async method, calls next. Ends with that method.</summary>
    public void AllowListener() => isInListener.Value = true;

    /// <summary>Represents a call in progress; default for one within another.</summary>
    public readonly struct Scope(CallGuard? guard) : IDisposable
    {
        /// <summary>Gets whether the call comes from a listener, within another call.</summary>
        public bool IsNested => guard is null;

        public void Dispose()
        {
            if (guard is not null)
                Volatile.Write(ref guard.isBusy, 0);
        }
    }
}
