using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Reads a log by offset: finds the batch through the index and returns the region of the file from there on. Takes no lock.
/// </summary>
internal static class LogReader
{
    /// <summary>Returns batches from an offset up to an upper bound.</summary>
    public static LogReadResult Read(LogState log, in SegmentRead read) =>
        read.From < log.LogStartOffset ? LogReadResult.Fail(ErrorCode.OffsetOutOfRange, log) : ReadStored(log, read);

    /// <summary>Returns batches, also from the part of the first segment that lies below the log start.</summary>
    /// <exception cref="DamagedRangeException">The first batch is damaged.</exception>
    public static LogReadResult ReadStored(LogState log, in SegmentRead read)
    {
        for (int attempt = 0; ; attempt++)
        {
            LogSegment? segment = null;
            int truncations = log.Truncations;
            try
            {
                return ReadOnce(log, read, ref segment);
            }
            catch (ColdReadException)
            {
                return LogReadResult.Cold(log);
            }
            catch (IOException misfit) when (attempt < Limits.DamagedReadRetries && SegmentRead.IsMisfit(misfit))
            {
                // Retention may have removed the segment since it was looked up. The list of segments is newer then.
                if (Array.IndexOf(log.Segments, segment) < 0)
                    continue;
                if (!read.MayWait)
                    return LogReadResult.Cold(log);
                // A truncation holds the lock, and is counted when it has ended.
                lock (log.Gate)
                {
                    if (log.Truncations != truncations)
                        continue;
                }

                IndexRebuild.Examine(log, segment!, misfit);
            }
        }
    }

    /// <summary>Validates the batches and the indexes that a search for an offset uses. Blocking.</summary>
    public static void Prepare(LogState log, long offset)
    {
        LogSegment segment = log.SegmentAt(offset);
        IndexRebuild.Ensure(log, segment);
        try
        {
            ReadStored(log, new SegmentRead(offset, 0, long.MaxValue, AtLeastOneBatch: true, MayWait: true)).Records.Region?.File.Release();
        }
        catch (DamagedRangeException)
        {
            // Searches pass over damage that is known.
        }

        try
        {
            // A read at the log end has not looked at the file.
            segment.Find(offset, out _);
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            IndexRebuild.Rebuild(log, segment);
        }
    }

    /// <summary>Returns the bytes of batches between two offsets.</summary>
    public static long BytesBetween(LogState log, long from, long to)
    {
        LogMark end = log.End;
        if (from >= to || from >= end.Offset)
            return 0;
        LogSegment[] segments = log.Segments;
        int first = LogState.Floor(segments, Math.Max(from, log.LocalStartOffset));
        int last = LogState.Floor(segments, Math.Min(to, end.Offset) - 1);
        long bytes = SegmentRead.EndPosition(log, segments, last, to, end);
        for (int i = first; i < last; i++)
            bytes += segments[i].Size;
        return Math.Max(0, bytes - (segments[first].Find(from, out BatchPlace place) ? place.Position : segments[first].Size));
    }

    /// <summary>Returns the aborted transactions that a reader of a range needs (KIP-98).</summary>
    public static List<AbortedTransaction> Aborted(LogState log, long from, long upperBound)
    {
        LogSegment[] segments = log.Segments;
        return Aborted(segments, LogState.Floor(segments, from), from, upperBound, Limits.AbortedTransactionsMax);
    }

    /// <summary>
    /// Returns the aborted transactions within a read result: up to an offset after its last possible record. Null if that has to wait for
    /// the disk and may not.
    /// </summary>
    public static List<AbortedTransaction>? Aborted(LogState log, long from, long before, in LogReadResult read, bool mayWait)
    {
        LogSegment[] segments = read.Segments!;
        try
        {
            Adoption.InspectEnds(log, segments, read.SegmentIndex, mayWait);
            // The reader has chosen its upper bound before this call, or the read itself, could find that markers are missing.
            UndecidedRange? undecided = RequireDecided(log, from, Math.Min(before, read.UpperBound));
            long end = Math.Min(
                before,
                read.SegmentIndex + 1 < segments.Length ? segments[read.SegmentIndex + 1].BaseOffset : log.End.Offset
            );
            if (Aborted(segments, read.SegmentIndex, from, end, countMax: 1, mayWait) is [] none)
                return none;
            end = Math.Min(end, IndexedOffsetFrom(segments[read.SegmentIndex], (long)read.Position + read.SizeInBytes, mayWait));
            return Believed(Aborted(segments, read.SegmentIndex, from, end, Limits.AbortedTransactionsMax, mayWait), undecided);
        }
        catch (ColdReadException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the aborted transactions that may have records in a closed segment: all of them, since the cleaner would take the records of
    /// others for committed.
    /// </summary>
    /// <param name="segments">The segments of the log.</param>
    /// <param name="index">The index of the segment.</param>
    /// <param name="withAborts">Those segments that have any. Passing over all others for each segment would take quadratic time.</param>
    public static List<AbortedTransaction> AbortedIn(LogSegment[] segments, int index, LogSegment[] withAborts)
    {
        long from = segments[index].BaseOffset;
        return Aborted(withAborts, LogState.Floor(withAborts, from), from, segments[index + 1].BaseOffset, int.MaxValue);
    }

    /// <summary>Returns the aborted transactions from an offset on that began before another, unless damage leaves that open.</summary>
    public static List<AbortedTransaction> AbortedIfDecided(LogState log, long from, long before)
    {
        UndecidedRange? undecided = RequireDecided(log, from, before);
        return Believed(Aborted(log, from, before), undecided);
    }

    // Returns the range that follows the offsets, if there is one.
    private static UndecidedRange? RequireDecided(LogState log, long from, long before)
    {
        if (log.Damage.Undecided is not { } undecided || from >= undecided.To)
            return null;
        return undecided.From >= before
            ? undecided
            : throw new DamagedRangeException(
                new DamagedRange(undecided.From, undecided.To, DamageKind.Missing, log.SegmentAt(from).BaseOffset, 0, 0)
            );
    }

    private static List<AbortedTransaction> Believed(List<AbortedTransaction> all, UndecidedRange? undecided) =>
        undecided is null ? all : all.FindAll(undecided.IsBeforeMarkersEnd);

    // Returns an offset above those of the batches before a position. It is compared with the log, because an entry that damage has
    // lowered would hide aborted transactions.
    private static long IndexedOffsetFrom(LogSegment segment, long position, bool mayWait)
    {
        try
        {
            return
                segment.Offsets.AtOrAfter(position, mayWait) is { } entry
                && entry.Position >= position
                && segment.Find(entry.Offset, entry.Position, segment.Size, out _, mayWait)
                ? entry.Offset
                : long.MaxValue;
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            return long.MaxValue;
        }
    }

    // Some of the segments may have been replaced in the log meanwhile.
    private static List<AbortedTransaction> Aborted(
        LogSegment[] segments,
        int first,
        long from,
        long upperBound,
        int countMax,
        bool mayWait = true
    )
    {
        var aborted = new List<AbortedTransaction>();
        for (int i = first; i < segments.Length; i++)
        {
            if (!mayWait && !segments[i].Transactions.IsLoaded)
                throw new ColdReadException();
            foreach (AbortedTransaction transaction in segments[i].Transactions.EntriesFrom(from))
            {
                if (transaction.FirstOffset < upperBound)
                    aborted.Add(transaction);
                // Transactions that are aborted later started at or above this stable offset.
                if (transaction.LastStableOffset >= upperBound || aborted.Count >= countMax)
                    return aborted;
            }
        }

        return aborted;
    }

    private static LogReadResult ReadOnce(LogState log, in SegmentRead read, ref LogSegment? segment)
    {
        LogMark end = log.End;
        LogSegment[] segments = log.Segments;
        int first = LogState.Floor(segments, read.From);
        // Retention may have removed the segment since the log start was checked.
        if (read.From > end.Offset || segments[first].BaseOffset > read.From)
            return LogReadResult.Fail(ErrorCode.OffsetOutOfRange, log);
        for (int i = first; i < segments.Length && Math.Max(read.From, segments[i].BaseOffset) < Math.Min(read.UpperBound, end.Offset); i++)
        {
            segment = segments[i];
            if (!read.TryFind(log, segments, i, end, out FileRegion region, out BatchPlace batch))
                continue;
            return region.Length == 0
                ? LogReadResult.Nothing(log)
                : new LogReadResult(ErrorCode.None, new RecordBytes(region), log)
                {
                    Segments = segments,
                    SegmentIndex = i,
                    UpperBound = read.UpperBound,
                    Position = (int)region.Position,
                    GapEnd = batch.IsGap ? batch.LastOffset + 1 : 0,
                };
        }

        return LogReadResult.Nothing(log);
    }
}
