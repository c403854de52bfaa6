using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Reads a log by offset: finds the batch through the index and returns the region of the file from there on. Takes no lock.
/// </summary>
internal static class LogReader
{
    /// <summary>Returns batches from an offset up to an upper bound.</summary>
    public static LogReadResult Read(LogState log, long from, int bytesMax, long upperBound, bool atLeastOneBatch, bool mayWait)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                return ReadOnce(log, from, bytesMax, upperBound, atLeastOneBatch, mayWait);
            }
            catch (ColdReadException)
            {
                return LogReadResult.Cold(log);
            }
            catch (FileNotFoundException) when (attempt < Limits.ReadRetries)
            {
                // Retention has removed the segment since it was looked up. The list of segments is newer now.
            }
            catch (IndexException misfit) when (attempt < Limits.ReadRetries)
            {
                if (!mayWait && IndexRebuild.CanRebuild(log, misfit))
                    return LogReadResult.Cold(log);
                if (!IndexRebuild.TryRebuild(log, misfit))
                    throw;
            }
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
        long bytes = Limit(log, segments, last, to, end);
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
        LogSegment segment = segments[read.SegmentIndex];
        try
        {
            long upperBound =
                segment.Offsets.AtOrAfter((long)read.Position + read.SizeInBytes, mayWait) is { } entry ? entry.Offset
                : read.SegmentIndex + 1 < segments.Length ? segments[read.SegmentIndex + 1].BaseOffset
                : log.End.Offset;
            return Aborted(segments, read.SegmentIndex, from, Math.Min(before, upperBound), Limits.AbortedTransactionsMax, mayWait);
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
    public static List<AbortedTransaction> AbortedIn(LogSegment[] segments, int index) =>
        Aborted(segments, index, segments[index].BaseOffset, segments[index + 1].BaseOffset, int.MaxValue);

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

    private static LogReadResult ReadOnce(LogState log, long from, int bytesMax, long upperBound, bool atLeastOneBatch, bool mayWait)
    {
        LogMark end = log.End;
        if (from < log.LogStartOffset || from > end.Offset)
            return LogReadResult.Fail(ErrorCode.OffsetOutOfRange, log);
        LogSegment[] segments = log.Segments;
        int first = LogState.Floor(segments, from);
        // Retention has removed the segment since the log start was checked.
        if (segments[first].BaseOffset > from)
            return LogReadResult.Fail(ErrorCode.OffsetOutOfRange, log);
        for (int i = first; i < segments.Length && from < upperBound; i++)
        {
            if (!segments[i].IndexesTrusted && !mayWait)
                return LogReadResult.Cold(log);
            IndexRebuild.Ensure(log, segments[i]);
            int limit = Limit(log, segments, i, upperBound, end, mayWait);
            OffsetPosition start = segments[i].Offsets.Lookup(from, mayWait);
            if (!segments[i].Find(from, start.Position, limit, out BatchPlace place, mayWait || IsRecent(log, segments, i, start.Position)))
                continue;
            if (place.Position == start.Position && start.Position > 0 && place.BaseOffset > start.Offset)
                throw new IndexException(
                    segments[i].Offsets.File.Path,
                    $"the entry for {start.Offset} points to the batch at offset {place.BaseOffset}"
                );
            // A partial batch may only follow a complete one: a client that gets nothing else cannot continue, and takes its own limit for
            // too small.
            if (place.Size > bytesMax && !atLeastOneBatch)
                return LogReadResult.Nothing(log);
            int bytes = Math.Min(limit - place.Position, Math.Max(bytesMax, place.Size));
            OpenFile file = segments[i].Log.Acquire();
            return new LogReadResult(ErrorCode.None, new RecordBytes(new FileRegion(file, place.Position, bytes)), log)
            {
                Segments = segments,
                SegmentIndex = i,
                Position = place.Position,
            };
        }

        return LogReadResult.Nothing(log);
    }

    /// <summary>Returns the position in a segment at which a read up to an offset ends.</summary>
    private static int Limit(LogState log, LogSegment[] segments, int index, long upperBound, LogMark end, bool mayWait = true)
    {
        LogSegment segment = segments[index];
        if (index + 1 < segments.Length && upperBound >= segments[index + 1].BaseOffset)
            return segment.Size;
        LogMark flushed = log.Durable;
        LogMark? mark =
            upperBound >= end.Offset ? end
            : upperBound == flushed.Offset ? flushed
            : null;
        if (mark is not null && mark.SegmentBase == segment.BaseOffset)
            return mark.Position;
        if (mark is not null && mark.SegmentBase > segment.BaseOffset)
            return segment.Size;
        int start = segment.Offsets.Lookup(upperBound, mayWait).Position;
        return segment.Find(upperBound, start, segment.Size, out BatchPlace place, mayWait || IsRecent(log, segments, index, start))
            ? place.Position
            : segment.Size;
    }

    // Some file systems cannot tell while the file is written, and most fetches read here.
    private static bool IsRecent(LogState log, LogSegment[] segments, int index, int position) =>
        index == segments.Length - 1
        && segments[index].Size - position <= Limits.RecentBytes
        && log.Directory.NowMs - log.AppendedMs < Limits.RecentMs;
}
