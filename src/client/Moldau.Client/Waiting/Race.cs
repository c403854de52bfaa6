namespace Moldau.Client.Waiting;

/// <summary>Waits for the first of two tasks on the current scheduler, for the reason given at <see cref="Cancellable"/>.</summary>
internal static class Race
{
    /// <summary>Returns the result of the task that succeeds first. If both fail, the later exception is thrown.</summary>
    public static Task<T> FirstSuccess<T>(Task<T> one, Task<T> other)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        int failed = 0;
        _ = ForwardAsync(one);
        _ = ForwardAsync(other);
        return result.Task;

        async Task ForwardAsync(Task<T> task)
        {
            try
            {
                result.TrySetResult(await task);
            }
            catch (Exception e)
            {
                if (Interlocked.Increment(ref failed) == 2)
                    result.TrySetException(e);
            }
        }
    }
}
