using System.Collections.Concurrent;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Looks for one copy of each broker in the store of this node. Brokers that have different stores, such as a directory on each machine,
/// would otherwise remove records from their disks that they can never read again. Thread-safe.
/// </summary>
internal sealed class CopyProbe(SegmentObjects objects, TimeProvider time)
{
    // A store that is down must not keep confirmed copies on a disk that is nearly full.
    private const long PauseAfterFailureMs = 60_000;

    private readonly ConcurrentDictionary<int, long> trustedUntilMs = new();

    /// <summary>Returns unless the store says that it lacks a segment, and has had no other one of the broker that copied it.</summary>
    /// <exception cref="TierException">The store lacks the segment.</exception>
    public async Task EnsureAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        if (time.MonotonicMs < trustedUntilMs.GetValueOrDefault(segment.BrokerId, long.MinValue))
            return;
        try
        {
            await objects.ReadManifestAsync(segment, cancellation);
            trustedUntilMs[segment.BrokerId] = long.MaxValue;
        }
        catch (TierException failure) when (failure.InnerException is ObjectStoreException { Failure: ObjectStoreFailure.NoSuchObject })
        {
            throw new TierException(
                $"this node does not find what broker {segment.BrokerId} has copied, and keeps it on the disk. "
                    + $"All brokers need the same object store. {failure.Message}",
                failure
            );
        }
        catch (TierException)
        {
            trustedUntilMs[segment.BrokerId] = time.MonotonicMs + PauseAfterFailureMs;
        }
    }
}
