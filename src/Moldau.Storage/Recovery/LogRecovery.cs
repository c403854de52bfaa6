using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Opens a log after a crash. Reading starts at the last index entry below the recovery point, so the work depends on the unflushed part
/// only. Every batch from there on is verified, indexes and producer state are rebuilt, and the log is truncated at the first incomplete or
/// damaged batch.
/// </summary>
internal static class LogRecovery
{
    /// <summary>Recovers a log from an offset below which everything is durable.</summary>
    public static void Run(LogState log, long recoveryPoint, long nowMs)
    {
        LogSegment[] segments = log.Segments;
        // The segment of the last durable batch. If it ends at the recovery point it was still active then, and its indexes may not be
        // durable.
        int first = LogState.Floor(segments, recoveryPoint - 1);
        // The snapshot at the first segment has the transactions that began in the tier, and was durable before their records left.
        DropSnapshotsAfter(log, log.Config.IsTiered ? Math.Max(recoveryPoint, segments[0].BaseOffset) : recoveryPoint);
        RecoveryStart start = RecoveryStart.Find(log, segments[first], recoveryPoint);
        long replayed = ProducerReplay.LoadSnapshot(log, Math.Max(recoveryPoint, start.Offset), nowMs);
        PrepareIndexes(log, segments[first], start);
        if (replayed < start.Offset)
            ProducerReplay.ReplayTo(log, replayed, start.Offset);
        int position = start.Position;
        long next = start.Offset;
        int last = first;
        for (int i = first; i < segments.Length; i++)
        {
            if (i > first)
            {
                if (HasLostRecordsBefore(log, segments[i], next, recoveryPoint))
                    break;
                PrepareWhole(log, segments[i]);
                log.Producers.EndOffset = Math.Max(log.Producers.EndOffset, segments[i].BaseOffset);
            }

            last = i;
            bool sound = Scan(log, segments[i], i == first ? position : 0, ref next);
            segments = log.Segments;
            if (i < segments.Length - 1 || !sound)
                segments[i].FinishIndexes();
            if (!sound)
                break;
        }

        if (last < segments.Length - 1)
            Drop(log, segments, last + 1);
        Finish(log, recoveryPoint, next, nowMs);
    }

    /// <summary>
    /// Writes the segments of a log that is not opened again, from that of its recovery point on, and flushes them. Their content and
    /// their times stay the same. Blocking.
    /// </summary>
    public static void RewriteClosed(IFileSystem files, string folder, long recoveryPoint)
    {
        foreach (string name in files.ListFiles(folder).OrderDescending(StringComparer.Ordinal))
        {
            if (!SegmentNames.TryParse(name, out long offset, out ReadOnlySpan<char> suffix) || !suffix.SequenceEqual(SegmentNames.Log))
                continue;
            string path = Path.Join(folder, name);
            DateTimeOffset modified = files.LastModified(path);
            using (IFile file = files.Open(path, FileOpen.ReadWrite))
            {
                Rewrite(file, 0, (int)Math.Min(file.Length, int.MaxValue));
                file.Flush();
            }

            files.SetLastModified(path, modified);
            if (offset <= recoveryPoint)
                return;
        }
    }

    // A segment starts where the previous one ends. Without a flush, the end of one segment may be lost while the start of the next one is
    // kept; continuing after the gap would leave a producer's batches without earlier ones. Segments that Kafka left after a crash may have
    // gaps from cleaning, and records below the recovery point were durable once: there everything is kept.
    private static bool HasLostRecordsBefore(LogState log, LogSegment segment, long next, long recoveryPoint)
    {
        if (segment.BaseOffset <= next || next < recoveryPoint || log.Active.Offsets.HasPreallocatedTail)
            return false;
        if (CleaningGaps.MayBeBefore(log, segment, recoveryPoint))
            return false;
        LogMessages.SegmentsNotContiguous(log.Directory.Logger, log.Partition, next, segment.BaseOffset);
        return true;
    }

    // Snapshots above the recovery point may be incomplete, or cover lost batches.
    private static void DropSnapshotsAfter(LogState log, long recoveryPoint)
    {
        for (int i = log.Snapshots.Count - 1; i >= 0; i--)
        {
            if (log.Snapshots[i] <= recoveryPoint)
                continue;
            log.Files.DeleteFile(Path.Join(log.Folder, SegmentNames.File(log.Snapshots[i], SegmentNames.Snapshot)));
            log.Snapshots.RemoveAt(i);
        }
    }

    private static void PrepareIndexes(LogState log, LogSegment segment, in RecoveryStart start)
    {
        if (start.Position == 0)
        {
            PrepareWhole(log, segment);
            return;
        }

        segment.Offsets.TruncateAfter(start.Position);
        segment.Times.TruncateTo(start.TimesFrom);
        segment.BeginRecovery(start.LargestBefore);
        // Batches below the end offset of the producer state are not applied again, so their aborted transactions are kept.
        segment.Transactions.TruncateTo(Math.Max(start.Offset, log.Producers.EndOffset));
    }

    private static void PrepareWhole(LogState log, LogSegment segment)
    {
        segment.ResetIndexes();
        segment.Transactions.TruncateTo(Math.Max(segment.BaseOffset, log.Producers.EndOffset));
    }

    private static bool Scan(LogState log, LogSegment segment, int position, ref long next)
    {
        if (next < segment.BaseOffset)
            next = segment.BaseOffset;
        if (segment.BaseOffset == log.Producers.EndOffset)
            LogRoll.Snapshot(log);
        int size = segment.Size;
        OpenFile file = segment.Log.Acquire();
        try
        {
            using var scanner = new SegmentScanner(file, position, size);
            while (scanner.MoveNext() && segment.Reaches(scanner.Header.LastOffset))
            {
                RecordBatchHeader header = scanner.Header;
                bool indexed = scanner.Position == position && position > 0;
                if (indexed)
                    segment.IndexAgain(header);
                else
                    segment.Index(header, scanner.Position, log.Config.IndexIntervalBytes);
                if (!header.IsLegacy)
                    log.Epochs.AssignFromLog(header.LeaderEpoch, header.BaseOffset);
                if (header.LastOffset >= log.Producers.EndOffset && log.Producers.Apply(header, scanner.Marker()) is { } aborted)
                    Restore(segment, aborted);
                next = header.LastOffset + 1;
                log.BytesSinceSnapshot += scanner.Size;
            }

            int valid = scanner.Position;
            bool isSplit =
                scanner.State == BatchScan.Batch && SegmentSplit.TryMoveRest(log, segment, valid, next, scanner.Header.BaseOffset);
            if (isSplit)
                next = scanner.Header.BaseOffset;
            if (valid < size)
            {
                if (!isSplit)
                    ReportCut(log, segment, next, size - valid, BeginsWithZeros(file, valid));
                file.File.SetLength(valid);
                log.IsCut = true;
            }

            if (log.Directory.HasFailedBefore)
                Rewrite(file.File, position, valid);
            segment.Opened(valid, durable: false);
            return valid == size || isSplit;
        }
        finally
        {
            file.Release();
        }
    }

    // Written at once: the entry may be below the recovery point, and the next recovery may start after it.
    private static void Restore(LogSegment segment, in AbortedTransaction aborted)
    {
        segment.Transactions.Append(aborted);
        segment.Transactions.WriteIfPossible();
    }

    private static void ReportCut(LogState log, LogSegment segment, long end, int bytes, bool isUnwritten)
    {
        if (isUnwritten)
            LogMessages.TailOfZeros(log.Directory.Logger, log.Partition, segment.BaseOffset, end, bytes);
        else
            LogMessages.LogTruncated(log.Directory.Logger, log.Partition, segment.BaseOffset, end, bytes);
    }

    // See FailedFlushFile: only pages that are written again reach the disk with the next flush.
    private static void Rewrite(IFile file, int from, int to)
    {
        byte[] window = new byte[Math.Min(Limits.ScanWindowBytes, to - from)];
        while (from < to)
        {
            int read = file.Read(from, window.AsSpan(0, Math.Min(window.Length, to - from)));
            if (read == 0)
                throw new EndOfStreamException($"{file} ends at byte {from}, but had {to} bytes before");
            file.Write(from, window.AsSpan(0, read));
            from += read;
        }
    }

    // Unwritten preallocated space is not damage.
    private static bool BeginsWithZeros(OpenFile file, int position)
    {
        Span<byte> header = stackalloc byte[Moldau.Protocol.Batches.RecordBatchLayout.HeaderBytes];
        int read = file.Read(position, header);
        return read > 0 && !header[..read].ContainsAnyExcept((byte)0);
    }

    private static void Drop(LogState log, LogSegment[] segments, int from)
    {
        log.Segments = segments[..from];
        log.IsCut = true;
        LogDeletion.Delete(log, segments.AsSpan(from));
    }

    private static void Finish(LogState log, long recoveryPoint, long next, long nowMs)
    {
        LogSegment active = log.Active;
        log.End = new LogMark(next, active.BaseOffset, active.Size);
        log.Flushed = recoveryPoint >= next ? log.End : MarkAt(log, Math.Max(recoveryPoint, log.Segments[0].BaseOffset));
        if (log.Producers.EndOffset > next)
        {
            // The log ends below its recovery point: files are missing, and the snapshot covers their batches.
            LogDeletion.DeleteSnapshots(log, static (snapshot, end) => snapshot > end, next);
            ProducerReplay.Rebuild(log, nowMs);
        }

        log.Producers.EndOffset = next;
        StraySnapshots.Clear(log);
    }

    private static LogMark MarkAt(LogState log, long offset)
    {
        LogSegment segment = log.Segments[LogState.Floor(log.Segments, offset)];
        return new LogMark(offset, segment.BaseOffset, segment.Find(offset, out BatchPlace place) ? place.Position : segment.Size);
    }
}
