using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Producers;

/// <summary>
/// Decides which producers of a log have been idle for <c>producer.id.expiration.ms</c>, by the time of their last append. Kafka uses the
/// timestamps of their records, and forgets a producer of old records while it writes.
/// </summary>
internal sealed class ProducerExpiry(LogState log, long nowMs)
{
    private Dictionary<LogSegment, long>? modified;

    /// <summary>Gets the time of the check.</summary>
    public long NowMs => nowMs;

    /// <summary>Gets <c>producer.id.expiration.ms</c>.</summary>
    public long ExpirationMs { get; } = log.Directory.ProducerExpirationMs;

    /// <summary>Returns whether a producer has expired. May read the time of a file.</summary>
    public bool HasExpired(ProducerState producer)
    {
        if (producer.TransactionStart >= 0)
            return false;
        if (producer.AppendedMs < 0)
        {
            if (nowMs - producer.LastTimestampMs < ExpirationMs)
                return false;
            producer.AppendedMs = LatestAppendMs(producer);
        }

        return nowMs - producer.AppendedMs >= ExpirationMs;
    }

    // Neither snapshots nor batches have the time of an append. It is not later than the last write to the segment.
    private long LatestAppendMs(ProducerState producer)
    {
        LogSegment[] segments = log.Segments;
        if (producer.LastOffset < segments[0].BaseOffset)
            return producer.LastTimestampMs;
        LogSegment segment = segments[LogState.Floor(segments, producer.LastOffset)];
        if (!(modified ??= []).TryGetValue(segment, out long modifiedMs))
            modified[segment] = modifiedMs = ModifiedMs(segment);
        return modifiedMs;
    }

    private long ModifiedMs(LogSegment segment)
    {
        try
        {
            return log.Files.LastModified(segment.Log.Path).ToUnixTimeMilliseconds();
        }
        catch (FileNotFoundException)
        {
            // The cleaner is replacing the segment.
            return nowMs;
        }
    }
}
