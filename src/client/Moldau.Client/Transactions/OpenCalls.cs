namespace Moldau.Client.Transactions;

/// <summary>
/// Counts the calls in progress that add records to a transaction, which ends only after them. Otherwise their records could get into the
/// next one. Thread-safe, without a lock, because there is a call for every record.
/// </summary>
internal sealed class OpenCalls
{
    private const int Closed = int.MinValue;

    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int state;

    /// <summary>Gets whether no further calls may begin.</summary>
    public bool IsClosed => Volatile.Read(ref state) < 0;

    /// <summary>Begins a call. Returns false after <see cref="CloseAsync"/>.</summary>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref state) > 0)
            return true;
        Exit();
        return false;
    }

    /// <summary>Ends a call.</summary>
    public void Exit()
    {
        if (Interlocked.Decrement(ref state) == Closed)
            ended.TrySetResult();
    }

    /// <summary>Refuses further calls, and waits for those in progress.</summary>
    public Task CloseAsync()
    {
        if ((Interlocked.Or(ref state, Closed) & ~Closed) == 0)
            ended.TrySetResult();
        return ended.Task;
    }
}
