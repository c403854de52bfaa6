using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;
using Moldau.Storage.Tiers;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Validates a segment of a log that is in use, up to the size that it had at the beginning, and adds what it finds to
/// <see cref="PartitionLog.Damage"/>. Findings are dropped if the segment was truncated, repaired or removed meanwhile. Blocking. Used by
/// one thread at a time.
/// </summary>
internal sealed class SegmentInspection : IDisposable
{
    private readonly LogState log;
    private readonly LogSegment segment;
    private readonly SegmentBounds bounds;
    private readonly int truncations,
        repairs;
    private readonly OpenFile? opened;
    private readonly SegmentValidator validator;
    private readonly List<DamagedRange> found = [];
    private readonly bool isClosed;
    private SegmentChecksum? checksum;

    /// <summary>Begins to inspect a segment.</summary>
    /// <param name="log">The log.</param>
    /// <param name="segment">The segment.</param>
    /// <param name="content">The log file, opened by the caller in another way than for reads; by default that of the segment.</param>
    public SegmentInspection(LogState log, LogSegment segment, IRegionFile? content = null)
    {
        (this.log, this.segment) = (log, segment);
        lock (log.Gate)
        {
            (bounds, truncations, repairs) = (BoundsOf(log, segment), log.Truncations, segment.Repairs);
            (isClosed, checksum) = (segment != log.Active, new SegmentChecksum(segment.BaseOffset));
            if (IsCurrent && !log.Files.FileExists(segment.Log.Path))
                ReplaceLostFile();
        }

        validator = new SegmentValidator(content ?? (opened = segment.Log.Acquire()), bounds);
    }

    /// <summary>Gets the offsets and the size that are inspected.</summary>
    public SegmentExtent Extent => new(bounds.BaseOffset, bounds.NextOffset, bounds.Size);

    /// <summary>Gets the file of the segment, unless the caller has opened it.</summary>
    public OpenFile File => opened!;

    /// <summary>Gets the validator, which stands at the current batch or damage.</summary>
    public SegmentValidator Current => validator;

    /// <summary>Gets whether the segment is still in the log, with the content that it had. Final only with the lock held.</summary>
    public bool IsCurrent =>
        !log.Closed && log.Truncations == truncations && segment.Repairs == repairs && Array.IndexOf(log.Segments, segment) >= 0;

    /// <summary>Gets whether the inspection has found damage that was not known. Valid after the last step.</summary>
    public bool HasNews { get; private set; }

    /// <summary>Inspects a whole segment. Returns whether it has damage that was not known.</summary>
    public static bool Run(LogState log, LogSegment segment)
    {
        using var inspection = new SegmentInspection(log, segment);
        while (inspection.MoveNext()) { }

        return inspection.HasNews;
    }

    /// <summary>Returns the damage between the last batch of a segment, which ends at an offset, and the next segment; null if there is none.</summary>
    public static DamagedRange? FindGap(LogState log, LogSegment segment, in SegmentBounds bounds, long from)
    {
        long to = bounds.NextOffset;
        SegmentChecksum? recorded = segment != log.Active ? segment.Checksum : null;
        bool isShort = segment.Size < segment.RecordedSize;
        DamageKind? kind =
            from >= to || (!isShort && recorded?.EndOffset == from) ? null
            : log.Damage.Opening?.DoubtfulStart == segment.BaseOffset ? DamageKind.Start
            : isShort || recorded is not null || log.Damage.Opening?.WasDamaged(from, to) == true ? DamageKind.Missing
            : Adoption.JudgeGap(log, segment, from, to);
        return kind is null ? null : new DamagedRange(from, to, kind.Value, segment.BaseOffset, bounds.Size, bounds.Size);
    }

    /// <summary>Returns what the log knows about one of its segments.</summary>
    public static SegmentBounds BoundsOf(LogState log, LogSegment segment)
    {
        // Read first: the size of the active segment rises before the end of the log does.
        LogMark end = log.End;
        bool isLast = segment.BaseOffset == end.SegmentBase && segment == log.Active;
        return new SegmentBounds(segment.BaseOffset, isLast ? end.Offset : log.NextOffsetOf(segment), isLast ? end.Position : segment.Size)
        {
            Epochs = log.Epochs.Entries,
            Damaged = [.. log.Damage.Opening?.Remembered ?? [], .. segment.Damage.Select(KnownDamage.Of)],
            IsCompacted = log.Config.Compact || log.CleanedTo >= 0 || log.Damage.WasCompacted || log.Damage.Opening is not null,
            CleanedTo = log.CleanedTo,
            RecordedEnd = RecordedEndOf(log, segment),
            IndexedPosition = position => IndexedPosition(segment, position),
        };
    }

    /// <summary>Returns the bounds that the names of the segments give, which hold while a log is opened too.</summary>
    public static SegmentBounds PlainBoundsOf(LogState log, LogSegment segment)
    {
        // A segment whose offsets an index cannot hold may overlap the next one, into which it was being split.
        bool isBounded = segment != log.Active && segment.Reaches(log.NextOffsetOf(segment) - 1);
        return new SegmentBounds(segment.BaseOffset, isBounded ? log.NextOffsetOf(segment) : long.MaxValue, segment.Size)
        {
            RecordedEnd = RecordedEndOf(log, segment),
        };
    }

    /// <summary>Moves to the next batch or damaged range. At the end it records the findings, and returns false.</summary>
    public bool MoveNext()
    {
        long before = validator.NextOffset;
        if (!validator.MoveNext())
            return Finish();
        if (opened is not null && validator is { Damage: null, Header.IsTransactional: true })
            log.Damage.HasTransactions = true;
        checksum = validator.Damage is null ? checksum?.With(validator.Header) : null;
        if (validator.Damage is { } damage)
            found.Add(damage);
        else if (validator.Header.BaseOffset > before && log.Damage.Opening?.WasDamaged(before, validator.Header.BaseOffset) == true)
            found.Add(
                new(before, validator.Header.BaseOffset, DamageKind.Missing, bounds.BaseOffset, validator.Position, validator.Position)
            );
        return true;
    }

    public void Dispose()
    {
        validator.Dispose();
        opened?.Release();
    }

    private static long? RecordedEndOf(LogState log, LogSegment segment) =>
        segment != log.Active && segment.Size == (segment.RecordedSize ?? segment.Size) ? segment.Checksum?.EndOffset : null;

    private static int IndexedPosition(LogSegment segment, int position)
    {
        try
        {
            return segment.Offsets.AtOrAfter(position) is { } entry && entry.Position >= position ? entry.Position : -1;
        }
        catch (IOException unreadable) when (unreadable is IndexException or FileNotFoundException)
        {
            // The index is damaged too, and confirms nothing.
            return -1;
        }
    }

    // The rest of the code expects every segment to have a file. An empty one is known to be short.
    private void ReplaceLostFile()
    {
        log.Files.Open(segment.Log.Path, FileOpen.OpenOrCreate).Dispose();
        if (bounds.Size > 0)
        {
            checksum = null;
            found.Add(new DamagedRange(bounds.BaseOffset, bounds.NextOffset, DamageKind.Missing, bounds.BaseOffset, 0, bounds.Size));
            return;
        }

        // Nothing is lost, unless appends go to the descriptor of the old file.
        segment.Log.Close();
        log.Flush.HasNewNames = log.Touched = true;
        log.Directory.Report(new DamagedFile(segment.Log.Path, FileHealing.Missing, true, "created again, as empty as it was"));
    }

    // Judges a closed segment whose batches are all intact. A short file may be the beginning of the right one, unless the cleaner has
    // worked there: it could then bring back the values of deleted keys.
    private void Compare(SegmentChecksum whole)
    {
        int expected = segment.RecordedSize ?? bounds.Size;
        if (bounds.Size == expected && segment.Checksum is null)
        {
            if (found.Count == 0 && segment.Damage.Length == 0 && log.Damage.Opening is null)
                segment.Checksum = whole;
        }
        else if (whole == segment.Checksum)
            found.Clear();
        else if (bounds.Size >= expected || (bounds.Size > 0 && bounds.BaseOffset < log.CleanedTo))
        {
            found.Clear();
            found.Add(new DamagedRange(bounds.BaseOffset, bounds.NextOffset, DamageKind.Foreign, bounds.BaseOffset, 0, bounds.Size));
            // The indexes and the state of the producers may have been made from these batches.
            segment.HasFullIndexes = false;
            log.Damage.Miss(new OffsetRange(bounds.BaseOffset, bounds.NextOffset));
        }
    }

    private bool Finish()
    {
        if (FindGap(log, segment, bounds, validator.NextOffset) is { } gap)
            found.Add(gap);
        lock (log.Gate)
        {
            if (!IsCurrent)
                return false;
            if (isClosed && checksum is { } whole)
                Compare(whole);
            segment.IsUnconfirmed = false;
            HasNews = log.Damage.Add(segment, found);
            if (opened is not null)
                segment.Verified.Add(0, bounds.Size, isToEnd: log.Damage.Opening is null);
        }

        return false;
    }
}
