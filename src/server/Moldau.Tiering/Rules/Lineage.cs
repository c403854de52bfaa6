namespace Moldau.Tiering;

/// <summary>
/// Represents the history of a replica's log by its leader epochs, and tells which remote segments belong to it. Two logs that have the
/// same epoch at an offset have the same records up to there, so a segment matches from its start up to some offset, or not at all.
/// </summary>
/// <param name="epochs">The epochs of the log, oldest first.</param>
public sealed class Lineage(SegmentEpoch[] epochs)
{
    private static readonly Comparer<SegmentEpoch> ByEpoch = Comparer<SegmentEpoch>.Create(static (a, b) => a.Epoch.CompareTo(b.Epoch));

    /// <summary>Returns the offset below which a segment has the records of this log; its start if it has none of them.</summary>
    public long MatchingEnd(RemoteSegment segment)
    {
        long end = segment.EndOffset + 1;
        // Nothing contradicts a segment from before the first epoch: its records have the old format, or the file of epochs was lost.
        if (epochs.Length == 0 || end <= epochs[0].StartOffset)
            return end;
        for (int i = segment.Epochs.Length - 1; i >= 0; i--)
        {
            SegmentEpoch theirs = segment.Epochs[i];
            if (Array.BinarySearch(epochs, theirs, ByEpoch) is var at and >= 0)
            {
                long common = Math.Min(end, at + 1 < epochs.Length ? epochs[at + 1].StartOffset : long.MaxValue);
                if (common > Math.Max(theirs.StartOffset, epochs[at].StartOffset))
                    return common;
            }

            end = Math.Min(end, theirs.StartOffset);
        }

        return segment.StartOffset;
    }

    /// <summary>Returns whether all records of a segment are those of this log.</summary>
    public bool Matches(RemoteSegment segment) => MatchingEnd(segment) > segment.EndOffset;

    /// <summary>
    /// Returns up to where the tier has this log without a gap from an offset on: the disk need not keep that, and the next copy begins
    /// there. Only segments count that the log has completely, since a new replica can begin only at the end of such a one.
    /// </summary>
    /// <param name="remote">The segments.</param>
    /// <param name="from">The first offset.</param>
    /// <param name="highWatermark">The offset below which the log has its records for good.</param>
    /// <param name="enough">An offset at which the search may end.</param>
    public long CopiedEnd(RemoteLog remote, long from, long highWatermark, long enough = long.MaxValue)
    {
        foreach (RemoteSegment segment in remote.EndingAtOrAfter(from))
        {
            if (segment.EndOffset >= highWatermark || from >= enough)
                break;
            if (segment.State == RemoteSegmentState.CopyFinished && segment.StartOffset <= from && Matches(segment))
                from = segment.EndOffset + 1;
        }

        return from;
    }
}
