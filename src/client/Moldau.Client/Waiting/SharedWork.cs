using Moldau.Runtime;

namespace Moldau.Client.Waiting;

/// <summary>
/// Starts work whose result several callers share. It runs on the scheduler: on the stack of the first caller it would continue on the
/// <see cref="SynchronizationContext"/> of that caller, and all others would wait as long as the thread of its user interface is blocked.
/// </summary>
internal static class SharedWork
{
    /// <summary>Starts the work and returns a task with its result or exception.</summary>
    public static Task<T> StartShared<T>(this IScheduler scheduler, string name, Func<Task<T>> work)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = scheduler.Start(name, () => work().ForwardAsync(result));
        return result.Task;
    }

    /// <inheritdoc cref="StartShared{T}"/>
    public static Task StartShared(this IScheduler scheduler, string name, Func<Task> work) => scheduler.StartShared(name, async () =>
        {
            await work();
            return true;
        });
}
