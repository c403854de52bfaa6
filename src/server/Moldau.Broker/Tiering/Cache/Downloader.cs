using System.Numerics;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Scheduling;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>
/// Runs the downloads of a cache apart from the reads that wait for them: within the quota, a few at a time, and with pauses after
/// failures. Only <see cref="StopAsync"/> cancels a download. Thread-safe.
/// </summary>
internal sealed class Downloader(ColdReadOptions options, IScheduler scheduler, ILogger logger)
{
    private readonly CancellationTokenSource stop = new();
    private readonly Slots turns = new(options.MaxDownloads);
    private readonly DownloadBackoff backoff = new(scheduler);
    private readonly WarningLimiter warnings = new(scheduler.Time, TimeSpan.FromSeconds(30), burst: 3);
    private readonly WorkCounter tasks = new();
    private int pendingReads;

    /// <summary>Gets the token that is cancelled at the stop.</summary>
    public CancellationToken Stopping => stop.Token;

    public int Running => turns.Used;

    /// <summary>Gets the number of reads that wait for a download.</summary>
    public int PendingReads => Volatile.Read(ref pendingReads);

    /// <summary>Gets or sets whether the next download waits for room in the cache.</summary>
    public bool IsCacheFull { get; set; }

    /// <summary>Returns the failure of a read for which too much is waiting already.</summary>
    public TierException Overloaded() =>
        IsCacheFull
            ? new($"{options.MaxPendingReads} cold reads wait for room in the cache already: all of it is being sent to clients")
            {
                IsCacheFull = true,
            }
            : new(
                $"{options.MaxPendingReads} cold reads wait for the object store already: it is too slow for them, or their quota is too small"
            );

    /// <summary>Starts work on the scheduler, and passes its failure, or null, to <paramref name="ended"/>.</summary>
    public void Start(Func<Task> work, Action<TierException?>? ended = null)
    {
        tasks.Begin();
        _ = scheduler.Start("cold read", async () =>
        {
            try
            {
                TierException? failure = await TryAsync(work);
                ended?.Invoke(failure);
            }
            finally
            {
                tasks.End();
            }
        });
    }

    /// <summary>Runs a download when it is its turn.</summary>
    /// <exception cref="TierException">The download has failed, now or a moment ago.</exception>
    public async Task<T> RunAsync<T>(SegmentPart part, int sizeBytes, Func<CancellationToken, Task<T>> download)
    {
        if (sizeBytes > 0)
            await options.Throttle(sizeBytes, Stopping);
        // The buffer of a download is a power of two.
        long bufferBytes = BitOperations.RoundUpToPowerOf2((uint)sizeBytes);
        using MemoryLease memory = await options.Memory.ColdReads.TakeAsync(bufferBytes, null, Stopping);
        T result = default!;
        await turns.RunAsync(async () => result = await AttemptAsync(part, download), Stopping);
        return result;
    }

    /// <summary>Waits for a download on behalf of a read.</summary>
    /// <exception cref="TierException">The download has failed, or too many reads wait.</exception>
    public async ValueTask WaitAsync(SharedOutcome outcome, CancellationToken cancellation)
    {
        if (outcome.HasSucceeded)
            return;
        try
        {
            if (Interlocked.Increment(ref pendingReads) > options.MaxPendingReads)
                throw Overloaded();
            await outcome.WaitAsync(cancellation);
        }
        finally
        {
            Interlocked.Decrement(ref pendingReads);
        }
    }

    /// <summary>Cancels all work and waits for its end. Later downloads fail.</summary>
    public async Task StopAsync()
    {
        stop.Cancel();
        // Awaited, because Task.WhenAll of the counter's own task would continue outside the scheduler.
        await tasks.IdleAsync();
    }

    private static async Task<TierException?> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (TierException failure)
        {
            return failure;
        }
        catch (OperationCanceledException cancelled)
        {
            return new TierException("The download was cancelled, since the node is stopping", cancelled);
        }
    }

    private async Task<T> AttemptAsync<T>(SegmentPart part, Func<CancellationToken, Task<T>> download)
    {
        long begunMs = backoff.Begin(part);
        try
        {
            T result = await download(Stopping);
            backoff.Succeeded(part);
            return result;
        }
        catch (Exception thrown) when (thrown is TierException or OutOfMemoryException)
        {
            TierException failure = thrown as TierException ?? new($"No memory for a download of segment {part.Segment}", thrown);
            backoff.Failed(part, begunMs, failure);
            if (warnings.ShouldLog(out int times))
                logger.ColdDownloadFailed(failure.Message, times);
            throw failure;
        }
    }
}
