namespace Moldau.Tables.Working;

/// <summary>Runs asynchronous work one at a time, in the order of the calls. Unlike a semaphore it stays on the scheduler. Thread-safe.</summary>
internal sealed class Turnstile
{
    private Task last = Task.CompletedTask;

    public async Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken cancellation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task previous = Interlocked.Exchange(ref last, done.Task);
        try
        {
            _ = SetAfterAsync(previous, turn);
            using (cancellation.Register(() => turn.TrySetCanceled(cancellation)))
                await turn.Task;
            return await work();
        }
        finally
        {
            // A caller that gave up waiting must not let the next one pass the current one.
            _ = SetAfterAsync(previous, done);
        }
    }

    private static async Task SetAfterAsync(Task previous, TaskCompletionSource next)
    {
        await previous;
        next.TrySetResult();
    }
}
