using Moldau.Runtime;

namespace Moldau.Client.Sharing;

/// <summary>
/// Calls <see cref="ShareFetcher.KeepUp"/> regularly while a share consumer is subscribed. Started and stopped by the consumer's caller.
/// </summary>
internal sealed class ShareUpkeep(IScheduler scheduler, ShareFetcher fetcher)
{
    private CancellationTokenSource? stop;

    /// <summary>Starts the calls, unless they have been started.</summary>
    public void Start()
    {
        if (stop is not null)
            return;
        stop = new CancellationTokenSource();
        CancellationToken stopped = stop.Token;
        scheduler.Start("share maintenance", () => RunAsync(stopped));
    }

    /// <summary>Stops the calls.</summary>
    public void Stop()
    {
        stop?.Cancel();
        stop = null;
    }

    private async Task RunAsync(CancellationToken stopped)
    {
        while (true)
            await scheduler.Delay(fetcher.KeepUp(), stopped);
    }
}
