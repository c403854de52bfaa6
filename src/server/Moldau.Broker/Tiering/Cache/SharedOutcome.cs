namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Represents the end of work that several callers wait for, each as long as it likes. <c>Task.WaitAsync</c> cannot be used: it would
/// continue on the thread pool, off the scheduler. Thread-safe.
/// </summary>
internal sealed class SharedOutcome
{
    private readonly Lock gate = new();
    private List<TaskCompletionSource>? waiters = [];
    private TierException? failure;
    private volatile bool hasSucceeded;

    /// <summary>Gets whether the work has ended without a failure.</summary>
    public bool HasSucceeded => hasSucceeded;

    /// <summary>Ends all waits. Only the first call has an effect.</summary>
    public void End(TierException? failed)
    {
        List<TaskCompletionSource>? woken;
        lock (gate)
        {
            if (waiters is null)
                return;
            (woken, waiters, failure) = (waiters, null, failed);
            hasSucceeded = failed is null;
        }

        foreach (TaskCompletionSource waiter in woken)
            waiter.TrySetResult();
    }

    /// <exception cref="TierException">The work has failed.</exception>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (waiters is null)
                waiter.SetResult();
            else
                waiters.Add(waiter);
        }

        try
        {
            using CancellationTokenRegistration registration = cancellation.Register(() => waiter.TrySetCanceled(cancellation));
            await waiter.Task;
        }
        finally
        {
            lock (gate)
                waiters?.Remove(waiter);
        }

        // A copy, since throwing changes the stack trace of an exception.
        if (failure is not null)
            throw new TierException(failure.Message, failure.InnerException);
    }
}
