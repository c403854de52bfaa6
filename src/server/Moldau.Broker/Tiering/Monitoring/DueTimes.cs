namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>
/// Remembers since when the segments of a partition have been due for their copy. The timestamps of records cannot tell that: producers
/// choose them, and a transaction may have held the segment. Thread-safe.
/// </summary>
internal sealed class DueTimes
{
    public const int MarksMax = 256;

    // All segments below the offset were due at the time. Both rise.
    private readonly List<(long End, long AtMs)> marks = [];

    /// <summary>Notes that the segments between two offsets are due now, and no others.</summary>
    public void Note(long from, long end, long nowMs)
    {
        lock (marks)
        {
            marks.RemoveAll(mark => mark.End <= from || end <= from);
            if (end <= from || (marks.Count > 0 && marks[^1].End >= end))
                return;
            if (marks.Count == MarksMax)
                MergeClosest();
            marks.Add((end, nowMs));
        }
    }

    /// <summary>Returns when the segment at an offset was first seen to be due; null if it was not.</summary>
    public long? SinceMs(long offset)
    {
        lock (marks)
            return marks.FindIndex(mark => mark.End > offset) is >= 0 and var at ? marks[at].AtMs : null;
    }

    private void MergeClosest()
    {
        int at = Enumerable.Range(0, marks.Count - 1).MinBy(i => marks[i + 1].AtMs - marks[i].AtMs);
        marks[at] = (marks[at + 1].End, marks[at].AtMs);
        marks.RemoveAt(at + 1);
    }
}
