using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Protocol.Compression;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>Counts a batch that was stored for its client. Reads no clock, takes no lock and allocates nothing.</summary>
internal static class StoredBatch
{
    // A batch can wait this long in its producer, whatever the retention is.
    private const long FreshMs = 60_000;

    public static void Count(
        ConnectionUsage usage,
        IPartition partition,
        in AppendResult result,
        int bytes,
        CompressionType codec,
        short acks
    )
    {
        long records = result.LastOffset - result.BaseOffset + 1;
        usage.Produced(partition.Name.Topic, records, bytes, codec);
        usage.Acknowledged(acks);
        if (result.MaxTimestampMs >= 0 && IsMisdated(partition, result.MaxTimestampMs, result.AppendedMs))
            usage.Misdated(partition.Name.Topic, records, result.MaxTimestampMs, result.AppendedMs);
    }

    private static bool IsMisdated(IPartition partition, long timestampMs, long nowMs) =>
        (nowMs - timestampMs) switch
        {
            < -LogObstacles.AheadMs => true,
            <= FreshMs => false,
            var ageMs => (partition.Config is { Delete: true, RetentionMs: >= 0 and var keptMs } && ageMs > keptMs)
                || MisdatedRecords.IsInSeconds(timestampMs, nowMs),
        };
}
