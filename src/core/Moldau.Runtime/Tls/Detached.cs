namespace Moldau.Runtime.Tls;

/// <summary>
/// Completes operations for SslStream, whose code ignores synchronization contexts. Without a context its next step runs on the thread
/// pool. Where there is one, as in a simulation, the step runs at once on the thread that completes the operation, with the context
/// removed, since the runtime would move it to the thread pool otherwise.
/// </summary>
internal static class Detached
{
    public static Task<int> RunAsync(ValueTask<int> work)
    {
        TaskCompletionSource<int> result = New();
        _ = CompleteAsync(work, result);
        return result.Task;
    }

    public static Task RunAsync(ValueTask work) => RunAsync(CountNothingAsync(work));

    private static TaskCompletionSource<int> New() =>
        new(SynchronizationContext.Current is null ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);

    private static async ValueTask<int> CountNothingAsync(ValueTask work)
    {
        await work;
        return 0;
    }

    private static async Task CompleteAsync(ValueTask<int> work, TaskCompletionSource<int> result)
    {
        int count = 0;
        Exception? failure = null;
        try
        {
            count = await work;
        }
        catch (Exception e)
        {
            // SslStream passes every failure to its caller.
            failure = e;
        }

        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            if (failure is null)
                result.SetResult(count);
            else
                result.SetException(failure);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
