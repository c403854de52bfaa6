using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;

namespace Moldau.Storage.Tiers;

/// <summary>
/// Provides the producer snapshot at the start of a segment. A roll writes it, but recovery removes those above the recovery point, and
/// logs of old versions of Kafka have only their latest ones.
/// </summary>
public static class BoundarySnapshots
{
    /// <summary>
    /// Returns the first offset of the transactions that are open in a snapshot, or the offset of the snapshot if none is; null if it is
    /// empty or damaged.
    /// </summary>
    public static long? StableEnd(byte[] snapshot, long offset) =>
        ProducerSnapshotFile
            .Decode(snapshot)
            ?.Aggregate(offset, static (end, producer) => producer.TransactionStart >= 0 ? Math.Min(end, producer.TransactionStart) : end);

    /// <summary>
    /// Returns the snapshot at the base offset of a segment. One that is missing or damaged is made from the batches, and is durable after
    /// the next flush. Blocking. Called with <see cref="LogState.SwapGate"/> held, and without the lock, so that appends go on.
    /// </summary>
    internal static byte[] Read(LogState log, long offset)
    {
        byte[] content = ProducerSnapshotFile.Encode(ProducerReplay.StateAt(log, offset, log.Directory.NowMs).Ordered());
        lock (log.Gate)
        {
            if (!log.Recovery.HasSnapshot(offset))
                log.Recovery.WriteSnapshot(offset, content);
        }

        return content;
    }
}
