namespace Moldau.ServiceSupport.Topics;

/// <summary>
/// Decides whether offsets without records may have had tombstones, which compaction has removed before they were read. It does not need
/// <c>delete.retention.ms</c>, which the reader may not be allowed to see, and which may have been shorter while it was away.
/// </summary>
/// <remarks>
/// The records of a change are followed by one commit marker, and its tombstones are next to a marker. A removed tombstone therefore leaves
/// a gap of two or more offsets. So does an aborted transaction, which is rare. Writers without transactions leave gaps of one
/// offset; those count if the reader was away.
/// </remarks>
/// <param name="hasOneWriter">Whether transactions follow each other. Markers of concurrent ones leave gaps of any size.</param>
internal sealed class OffsetGaps(bool hasOneWriter)
{
    private long missing;

    /// <summary>Gets the offset that is expected next.</summary>
    public long Position { get; private set; }

    /// <summary>Moves over the offsets before one. Returns whether tombstones may have been among them.</summary>
    /// <param name="offset">The offset of the next record, or the position of the consumer.</param>
    /// <param name="wasAway">Whether the reader has not seen the end of the topic for a while.</param>
    public bool SkipTo(long offset, bool wasAway)
    {
        long skipped = offset - Position;
        missing += skipped;
        Position = offset;
        // The consumer goes back if the log was truncated.
        return skipped < 0 || (skipped > 0 && ((hasOneWriter && missing > 1) || wasAway));
    }

    /// <summary>Moves over the record at <see cref="Position"/>.</summary>
    public void Take() => (Position, missing) = (Position + 1, 0);
}
