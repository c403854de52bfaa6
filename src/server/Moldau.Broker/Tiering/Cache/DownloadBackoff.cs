using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Identifies what is downloaded of a segment: the block at a position of its log or, if that is negative, an index.</summary>
internal readonly record struct SegmentPart(Uuid Segment, int Position);

/// <summary>
/// Refuses downloads for a time after failures: those of the part that has failed, and all of them while the store itself fails. One
/// attempt is allowed after each pause. Thread-safe.
/// </summary>
internal sealed class DownloadBackoff(IScheduler scheduler)
{
    // A store that fails now and then must not refuse the readers of other parts.
    private const int StoreFailuresTolerated = 2;
    private const int PartsMax = 4096;

    private readonly Backoff pauses = new(scheduler, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));
    private readonly Lock gate = new();
    private readonly Dictionary<SegmentPart, Failures> parts = [];
    private Failures? store;

    /// <summary>Begins an attempt. Returns its time.</summary>
    /// <exception cref="TierException">A pause is not over. The message is that of the last failure.</exception>
    public long Begin(SegmentPart part)
    {
        lock (gate)
        {
            long nowMs = scheduler.Time.MonotonicMs;
            parts.GetValueOrDefault(part)?.ThrowIfPaused(nowMs);
            if (store is { Count: > StoreFailuresTolerated })
            {
                store.ThrowIfPaused(nowMs);
                store = store with { UntilMs = nowMs + PauseMs(store.Count - StoreFailuresTolerated) };
            }

            return nowMs;
        }
    }

    public void Succeeded(SegmentPart part)
    {
        lock (gate)
        {
            parts.Remove(part);
            store = null;
        }
    }

    public void Failed(SegmentPart part, long begunMs, TierException failure)
    {
        lock (gate)
        {
            long nowMs = scheduler.Time.MonotonicMs;
            int count = (parts.GetValueOrDefault(part)?.Count ?? 0) + 1;
            if (parts.Count == PartsMax)
                parts.Clear();
            parts[part] = new Failures(count, nowMs, nowMs + PauseMs(count), failure);
            if (
                failure.InnerException
                is not ObjectStoreException
                {
                    Failure: not (ObjectStoreFailure.NoSuchObject or ObjectStoreFailure.Invalid or ObjectStoreFailure.Archived)
                }
            )
                store = null;
            else if (store is null || begunMs >= store.AtMs)
            {
                // Attempts that ran at the same time count once.
                count = (store?.Count ?? 0) + 1;
                store = new Failures(count, nowMs, nowMs + PauseMs(count - StoreFailuresTolerated), failure);
            }
        }
    }

    private long PauseMs(int failures) => (long)pauses.After(failures - 1).TotalMilliseconds;

    private sealed record Failures(int Count, long AtMs, long UntilMs, TierException Last)
    {
        public void ThrowIfPaused(long nowMs)
        {
            if (nowMs < UntilMs)
                throw new TierException(
                    $"The object store is asked again in {UntilMs - nowMs} ms. Last failure: {Last.Message}",
                    Last.InnerException
                );
        }
    }
}
