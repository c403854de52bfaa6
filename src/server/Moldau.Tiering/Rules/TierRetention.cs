namespace Moldau.Tiering;

/// <summary>
/// Applies <c>retention.bytes</c> and <c>retention.ms</c> to a tiered log, and decides which remote segments may be deleted. The start of
/// the log moves first, and segments are deleted because they lie before it (KAFKA-15352).
/// </summary>
public static class TierRetention
{
    /// <summary>
    /// Returns the start of a log after retention. It removes whole spans, oldest first, and never records that are only local.
    /// </summary>
    /// <param name="chain">The remote segments of the log.</param>
    /// <param name="logStart">The start of the log.</param>
    /// <param name="localOnlyBytes">The size of the local segments that begin at or after the end of the chain.</param>
    /// <param name="retentionBytes">The size that is kept; -1 for no limit.</param>
    /// <param name="expiredBeforeMs">The time before which a segment's newest record has expired.</param>
    public static long NextStart(RemoteChain chain, long logStart, long localOnlyBytes, long retentionBytes, long expiredBeforeMs)
    {
        long total = retentionBytes < 0 ? 0 : localOnlyBytes + chain.After(logStart).Sum(CertainBytes);
        foreach (RemoteSpan span in chain.After(logStart))
        {
            total -= CertainBytes(span);
            if ((retentionBytes < 0 || total < retentionBytes) && span.Segment.MaxTimestampMs >= expiredBeforeMs)
                break;
            logStart = span.To;
        }

        return logStart;
    }

    /// <summary>
    /// Returns the segments that a leader deletes, oldest first. The rules also hold if it has been replaced without knowing: a copy is
    /// given up only when finished ones have its records, and a finished one only when it lies before the start.
    /// </summary>
    /// <param name="remote">The segments.</param>
    /// <param name="lineage">The history of the leader's log.</param>
    /// <param name="logStart">The start of the log.</param>
    /// <param name="highWatermark">Its high watermark.</param>
    /// <param name="leaderEpoch">The epoch of the leader.</param>
    public static IEnumerable<RemoteSegment> Garbage(RemoteLog remote, Lineage lineage, long logStart, long highWatermark, int leaderEpoch)
    {
        return remote.Segments.Where(segment =>
            segment.State == RemoteSegmentState.DeleteStarted
            || IsBeforeStart(segment)
            || (segment.State == RemoteSegmentState.CopyStarted && IsReplaced(segment))
        );

        // After an unclean election a later leader writes at offsets that this one has passed.
        bool IsBeforeStart(RemoteSegment segment) => segment.EndOffset < logStart && segment.Epochs.All(each => each.Epoch <= leaderEpoch);

        bool IsReplaced(RemoteSegment segment) =>
            segment.EndOffset >= logStart
            && lineage.Matches(segment)
            && lineage.CopiedEnd(remote, Math.Max(segment.StartOffset, logStart), highWatermark, segment.EndOffset + 1) > segment.EndOffset;
    }

    // The size of a part of a segment is not known. Counting too much would remove records that retention.bytes keeps (KAFKA-20732).
    private static long CertainBytes(RemoteSpan span) =>
        span.From == span.Segment.StartOffset && span.To > span.Segment.EndOffset ? span.Segment.SizeBytes : 0;
}
