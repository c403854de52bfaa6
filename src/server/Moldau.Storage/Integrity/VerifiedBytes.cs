namespace Moldau.Storage.Integrity;

/// <summary>
/// Tracks the bytes of a segment that may be sent unseen: this run has written or validated them, and they are not known to have left the
/// page cache since. Thread-safe without a lock: a lost update only has bytes validated again, or leaves them as they were before.
/// </summary>
internal sealed class VerifiedBytes
{
    // Enough for a few consumers that catch up at different places.
    private const int RangesMax = 8;

    private volatile int writtenFrom;
    private volatile (int From, int To)[] ranges = [];

    /// <summary>Gets whether a gap between the last batch and the next segment was found to be compaction.</summary>
    public bool HasEnd { get; private set; }

    /// <summary>Gets or sets whether the end of the segment was checked, so that <see cref="Manifests.Adoption.InspectEnds"/> need not.</summary>
    public bool IsEndSeen { get; set; }

    /// <summary>Returns whether the bytes between two positions need no validation.</summary>
    public bool Contains(int from, int to)
    {
        int written = writtenFrom;
        if (from >= written)
            return true;
        foreach ((int first, int end) in ranges)
        {
            if (first <= from && end >= Math.Min(to, written))
                return true;
        }

        return false;
    }

    /// <summary>Records that the bytes between two positions were validated, and perhaps the gap after them.</summary>
    public void Add(int from, int to, bool isToEnd = false)
    {
        HasEnd |= isToEnd;
        List<(int From, int To)> others = [];
        foreach ((int first, int end) in ranges)
        {
            if (first <= to && from <= end)
                (from, to) = (Math.Min(from, first), Math.Max(to, end));
            else
                others.Add((first, end));
        }

        ranges = [(from, to), .. others.Take(RangesMax - 1)];
    }

    /// <summary>Has the bytes below a position validated before they are sent again.</summary>
    public void Forget(int to)
    {
        writtenFrom = Math.Max(writtenFrom, to);
        ranges = [];
    }

    /// <summary>Records that the bytes from a position on were validated by recovery, or are going to be written.</summary>
    public void Restart(int from)
    {
        writtenFrom = Math.Min(writtenFrom, from);
        HasEnd = false;
    }
}
