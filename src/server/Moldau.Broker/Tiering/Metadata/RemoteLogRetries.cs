using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>Repeats failed operations on <c>__remote_log_metadata</c>, and logs why they wait. Thread-safe.</summary>
internal sealed class RemoteLogRetries(TimeSpan firstPause, IScheduler scheduler, ILogger logger)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>Failures that end sooner are not logged: they are those of a new topic, a starting node or an election.</summary>
    private static readonly TimeSpan TransientTime = TimeSpan.FromSeconds(15);

    private readonly Backoff backoff = new(scheduler, firstPause, firstPause > LongestPause ? firstPause : LongestPause);
    private readonly WarningLimiter warnings = new(scheduler.Time, TimeSpan.FromMinutes(1));

    /// <summary>Runs an operation until it throws no <see cref="TierException"/>, or until the cancellation.</summary>
    public async Task RunAsync(Func<Task> operation, CancellationToken cancellation, Action<TierException>? failed = null)
    {
        long start = scheduler.Time.GetTimestamp();
        for (int failures = 0; !cancellation.IsCancellationRequested; failures++)
        {
            try
            {
                await operation();
                return;
            }
            catch (TierException e)
            {
                failed?.Invoke(e);
                bool isLasting = !cancellation.IsCancellationRequested && scheduler.Time.GetElapsedTime(start) >= TransientTime;
                if (isLasting && warnings.ShouldLog(out int times))
                    logger.RemoteMetadataWaits(e.Message, times);
            }

            await scheduler.PauseAsync(backoff.After(failures), cancellation);
        }
    }
}
