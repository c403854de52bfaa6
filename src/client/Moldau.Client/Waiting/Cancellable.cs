namespace Moldau.Client.Waiting;

/// <summary>
/// Waits for a task with a cancellation token and stays on the current scheduler. <c>Task.WaitAsync</c> and <c>Task.WhenAny</c> continue on
/// the thread pool if the awaited task runs its continuations asynchronously.
/// </summary>
internal static class Cancellable
{
    /// <summary>Returns the result of a task, or throws when the token is cancelled first. The task itself is not cancelled.</summary>
    public static async Task<T> OrCancelled<T>(this Task<T> task, CancellationToken cancellation)
    {
        if (!cancellation.CanBeCanceled || task.IsCompleted)
            return await task;
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(_ => result.TrySetCanceled(cancellation), null);
        _ = task.ForwardAsync(result);
        return await result.Task;
    }

    /// <inheritdoc cref="OrCancelled{T}"/>
    public static Task OrCancelled(this Task task, CancellationToken cancellation) =>
        cancellation.CanBeCanceled && !task.IsCompleted ? WithResultAsync(task).OrCancelled(cancellation) : task;

    /// <summary>Completes <paramref name="target"/> with the result of a task. Does not throw.</summary>
    public static async Task ForwardAsync<T>(this Task<T> task, TaskCompletionSource<T> target)
    {
        try
        {
            target.TrySetResult(await task);
        }
        catch (OperationCanceledException e)
        {
            target.TrySetCanceled(e.CancellationToken);
        }
        catch (Exception e)
        {
            // The caller may have been cancelled: reading the exception marks it as observed.
            if (target.TrySetException(e))
                _ = target.Task.Exception;
        }
    }

    private static async Task<bool> WithResultAsync(Task task)
    {
        await task;
        return true;
    }
}
