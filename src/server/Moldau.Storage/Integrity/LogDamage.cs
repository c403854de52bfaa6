using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>Represents the offsets from <paramref name="From"/> to before <paramref name="To"/>.</summary>
internal sealed record OffsetRange(long From, long To)
{
    /// <summary>Returns the smallest range that contains this one and another.</summary>
    public OffsetRange With(OffsetRange? other) => other is null ? this : new(Math.Min(From, other.From), Math.Max(To, other.To));
}

/// <summary>
/// Represents the offsets at which it is not known which transactions were aborted. Those before them have their markers below
/// <paramref name="MarkersEnd"/>. An abort from there on was indexed without the missing markers, and may seem to begin too early.
/// </summary>
internal sealed record UndecidedRange(long From, long To, long MarkersEnd)
{
    public bool IsBeforeMarkersEnd(AbortedTransaction aborted) => aborted.LastOffset < MarkersEnd;
}

/// <summary>
/// Keeps what is known to be damaged in a log. The ranges belong to their segments, and leave the log with them. Changes take the lock of
/// the log, and write <see cref="DamageFile"/> before they release it: they are rare, and the evidence may be gone afterwards. Readers take
/// no lock.
/// </summary>
internal sealed class LogDamage(LogState log)
{
    private volatile bool mayExist;
    private volatile OffsetRange? unapplied;
    private volatile UndecidedRange? undecided;

    // The lines that the file has: empty without a file, and null if they are not known.
    private string? saved = "";

    /// <summary>Gets the damaged ranges in the order of their offsets.</summary>
    public IReadOnlyList<DamagedRange> Ranges => mayExist ? [.. log.Segments.SelectMany(static segment => segment.Damage)] : [];

    /// <summary>Gets whether any range is damaged.</summary>
    public bool Exists => mayExist && Array.Exists(log.Segments, static segment => segment.Damage.Length > 0);

    /// <summary>Gets whether the cleaner has to wait: it might remove a tombstone or a marker whose records are about to return.</summary>
    public bool StopsCleaning => Exists || unapplied is not null;

    /// <summary>Gets or sets what only the opening of the log needs; null once it is open.</summary>
    public OpeningDamage? Opening { get; set; }

    /// <summary>Gets or sets whether batches of the log show that it was compacted at some time.</summary>
    public bool WasCompacted { get; set; }

    /// <summary>Gets or sets whether a batch of a transaction was validated for a reader.</summary>
    public bool HasTransactions { get; set; }

    /// <summary>
    /// Gets the offsets of batches that the state of the producers and the transaction indexes may lack, until
    /// <see cref="ProducerRebuild"/> has run; null if they lack none.
    /// </summary>
    public OffsetRange? Unapplied => unapplied;

    /// <summary>Gets <see cref="Unapplied"/>, from the start of the first transaction whose marker may be there.</summary>
    public UndecidedRange? Undecided => undecided;

    /// <summary>Gets the end of the intact batches by which <see cref="Undecided"/> was narrowed; -1 if it has not been.</summary>
    public long DecidedWith { get; private set; } = -1;

    /// <summary>
    /// Gets or sets the offsets whose leader epochs were rebuilt from the batches, or are confirmed by none; null if there are none. Epochs
    /// that began among damaged ones may be missing or wrong.
    /// </summary>
    public OffsetRange? DoubtfulEpochs { get; set; }

    /// <summary>Returns whether the record at an offset is damaged, and may have another epoch than the table says.</summary>
    public bool MayLackEpochAt(long offset) =>
        DoubtfulEpochs is { } doubtful && doubtful.From <= offset && offset < doubtful.To && IsDamaged(offset);

    /// <summary>Reads what the last run knew, before the segments are opened.</summary>
    public OpeningDamage BeginOpening(IReadOnlyList<string> names)
    {
        (OpeningDamage remembered, OffsetRange? missed, DoubtfulEpochs) = DamageFile.Read(log, names, out bool hasFile);
        saved = hasFile ? null : "";
        if (missed is not null)
            Miss(missed);
        return Opening = remembered;
    }

    /// <summary>Records that the state of the producers was built without some batches.</summary>
    public void Miss(OffsetRange offsets)
    {
        lock (log.Gate)
        {
            if (unapplied is { } known && known.With(offsets) == known)
                return;
            unapplied = offsets.With(unapplied);
            (undecided, DecidedWith) = (new UndecidedRange(0, unapplied.To, 0), -1);
            if (Opening is null)
                Save();
        }
    }

    /// <summary>Narrows <see cref="Undecided"/> once the transactions that are open at the start of a range are known.</summary>
    public void Decide(OffsetRange missed, (long FirstOpen, long MarkersEnd) known, long intactEnd)
    {
        lock (log.Gate)
        {
            if (unapplied == missed)
                (undecided, DecidedWith) = (new UndecidedRange(known.FirstOpen, missed.To, known.MarkersEnd), intactEnd);
        }
    }

    /// <summary>Records that the state of the producers is complete again, unless more was missed meanwhile. Called with the lock held.</summary>
    public void Applied(OffsetRange missed)
    {
        if (unapplied == missed)
            (unapplied, undecided) = (null, null);
        Save();
    }

    /// <summary>Forgets what a truncation has removed. Returns whether damage remains. Called with the lock held.</summary>
    public bool Truncated()
    {
        long end = log.End.Offset;
        if (unapplied is { } missed && (missed.From >= end || missed.To <= log.Segments[0].BaseOffset))
            (unapplied, undecided) = (null, null);
        else if (undecided?.MarkersEnd > end)
            (undecided, DecidedWith) = (undecided with { From = 0, MarkersEnd = 0 }, -1);
        if (DoubtfulEpochs?.To > end)
            DoubtfulEpochs = DoubtfulEpochs with { To = end };
        Save();
        return Exists;
    }

    /// <summary>Adds findings to what is known of a segment. Returns whether any was new. Called with the lock held.</summary>
    public bool Add(LogSegment segment, IEnumerable<DamagedRange> found)
    {
        log.AssertHeld();
        DamagedRange[] known = segment.Damage,
            all = Merge([.. known, .. found]);
        if (all.AsSpan().SequenceEqual(known))
            return false;
        // A lost file may have had a transaction index.
        foreach (DamagedRange range in all.Except(known))
        {
            LogMessages.SegmentDamaged(log.Directory.Logger, log.Partition, log.Folder, range);
            if (range.Position == range.EndPosition)
                Miss(new OffsetRange(range.From, range.To));
        }

        Set(segment, all);
        // A log that is still being loaded has no owner, who will look at its damage first.
        if (Opening is null && log.Ticket is { } ticket)
            log.Directory.Listener.Damaged(ticket.Owner);
        return true;
    }

    /// <summary>Replaces what is known of a segment. Called with the lock held.</summary>
    public void Set(LogSegment segment, DamagedRange[] ranges)
    {
        Assign(segment, ranges);
        if (Opening is null)
            Save();
    }

    /// <summary>Sets the ranges of a segment that is about to join the log, and has no others than <see cref="DamageFile"/> has.</summary>
    public void Assign(LogSegment segment, DamagedRange[] ranges)
    {
        mayExist |= ranges.Length > 0;
        segment.Log.Damage = ranges;
        // A checksum vouches for the gaps of its segment.
        if (segment is { HasHole: true, RecordedSize: null })
            segment.Checksum = null;
    }

    /// <summary>Writes or deletes the file if the damage has changed. Blocking. Called with the lock held.</summary>
    public void Save() => SaveBelow(long.MaxValue);

    /// <summary>
    /// Saves only the damage below an offset, before a truncation: the next start would take later offsets for lost. Called with the lock held.
    /// </summary>
    public void SaveBelow(long end)
    {
        log.AssertHeld();
        DamagedRange[] kept = [.. from range in Ranges where range.From < end select range with { To = Math.Min(range.To, end) }];
        string lines = DamageFile.Format(kept, unapplied, DoubtfulEpochs);
        if (log.Closed || lines == saved)
            return;
        // A file that could not be written or deleted is tried again with the next call.
        saved = null;
        if (DamageFile.TryWrite(log, lines))
            saved = lines;
    }

    /// <summary>Writes the file even if nothing has changed. Blocking. Called with the lock held.</summary>
    public void Rewrite()
    {
        saved = null;
        Save();
    }

    // A separate method, so that the fetches of followers allocate no closure.
    private bool IsDamaged(long offset) => Ranges.Any(range => range.Overlaps(offset, offset + 1));

    // Ranges that touch become one, and so do all from the last one that the limit allows.
    private static DamagedRange[] Merge(DamagedRange[] ranges)
    {
        List<DamagedRange> merged = [];
        foreach (DamagedRange next in ranges.OrderBy(static range => (range.Position, range.From)))
        {
            if (merged is [.., var last] && (next.Position <= last.EndPosition || merged.Count == Limits.DamagedRangesPerSegmentMax))
                merged[^1] = last with
                {
                    From = Math.Min(last.From, next.From),
                    To = Math.Max(last.To, next.To),
                    EndPosition = Math.Max(last.EndPosition, next.EndPosition),
                };
            else
                merged.Add(next);
        }

        return [.. merged];
    }
}
