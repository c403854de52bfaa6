using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>Repairs the remote segments in which reads meet damage. Thread-safe.</summary>
internal interface IRemoteRepair
{
    /// <summary>
    /// Has a segment examined, unless that is done already. Returns whether some of the offsets that were read are known to be lost.
    /// </summary>
    bool Suspect(TieredPartition partition, RemoteSegment segment, TierException cause, long from, long to);

    /// <summary>Has a segment examined too. Completes after the first attempt, and returns whether its damage has ended.</summary>
    Task<bool> TryRepairAsync(TieredPartition partition, RemoteSegment segment, TierException cause, CancellationToken cancellation);
}
