namespace Moldau.Runtime;

/// <summary>
/// Waits for tasks with a timeout. <c>Task.WhenAny</c> cannot be used: after a timeout it would continue on the thread pool, off the
/// scheduler.
/// </summary>
internal static class TaskTimeouts
{
    /// <summary>Returns whether a task completes, faults or is cancelled within a time. After a timeout the task continues.</summary>
    public static async Task<bool> EndsWithinAsync(this Task work, TimeSpan time, IScheduler scheduler)
    {
        if (work.IsCompleted)
            return true;
        var first = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var over = new CancellationTokenSource();
        _ = ReportAsync(work, first, true);
        _ = ReportAsync(scheduler.Delay(time, over.Token), first, false);
        bool hasEnded = await first.Task;
        // Not CancelAsync, which would continue on the thread pool.
        over.Cancel();
        return hasEnded;
    }

    private static async Task ReportAsync(Task task, TaskCompletionSource<bool> first, bool result)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        first.TrySetResult(result);
    }
}
