namespace Moldau.Protocol.Transport;

internal static class SchedulerExtensions
{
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
