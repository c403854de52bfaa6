namespace Moldau.Runtime;

internal static class SchedulerExtensions
{
    /// <summary>As <see cref="IScheduler.RunBlockingOn"/>, for work with a result.</summary>
    public static async Task<T> ComputeOn<T>(this IScheduler scheduler, string device, Func<T> work)
    {
        T result = default!;
        await scheduler.RunBlockingOn(device, () => result = work());
        return result;
    }

    /// <summary>Waits for a time. Returns false, instead of throwing, if <paramref name="cancellation"/> is cancelled meanwhile.</summary>
    public static async Task<bool> PauseAsync(this IScheduler scheduler, TimeSpan time, CancellationToken cancellation)
    {
        try
        {
            await scheduler.Delay(time, cancellation);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
