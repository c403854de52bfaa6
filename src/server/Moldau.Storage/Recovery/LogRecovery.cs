using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Opens a log after a crash. Reading starts at the last index entry below the recovery point, so the work depends on the unflushed part
/// only. Every batch from there on is verified, indexes and producer state are rebuilt, and a torn tail is truncated. The log never ends
/// below <see cref="LogCheckpoints.ProvenEnd"/>, so that offsets are not used again.
/// </summary>
internal static class LogRecovery
{
    /// <summary>Recovers a log from an offset below which everything is durable.</summary>
    public static void Run(LogState log, in LogCheckpoints checkpoints, long recoveryPoint, long nowMs)
    {
        LogSegment[] segments = log.Segments;
        // The segment of the last durable batch. If it ends at the recovery point it was still active then, and its indexes may not be
        // durable.
        int first = LogState.Floor(segments, recoveryPoint - 1);
        // Snapshots above the recovery point may be incomplete, or cover lost batches. The one at the first segment has the transactions
        // that began in the tier, and was durable before their records left.
        long trusted = log.Config.IsTiered ? Math.Max(recoveryPoint, segments[0].BaseOffset) : recoveryPoint;
        StraySnapshots.Delete(log, offset => offset > trusted);
        RecoveryStart start = RecoveryStart.Find(log, segments[first], recoveryPoint);
        ProducerReplay.LoadSnapshot(log, log.Producers, Math.Max(recoveryPoint, start.Offset), nowMs);
        long indexed = Adoption.IndexedEnd(segments[first]);
        PrepareIndexes(log, segments[first], start);
        if (log.Producers.EndOffset < start.Offset)
            ProducerReplay.ReplayTo(log, log.Producers, start.Offset);

        var recovery = new SegmentRecovery(log, checkpoints, start.Offset);
        int last = first;
        for (int position = start.Position; ; position = 0)
        {
            LogSegment segment = log.Segments[last];
            bool sound = recovery.Run(segment, position);
            if (segment != log.Active || !sound)
                segment.FinishIndexes();
            if (!sound || segment == log.Active || !Continues(log, recovery, segment, indexed, checkpoints.ProvenEnd, recoveryPoint))
                break;
            LogSegment next = log.Segments[++last];
            indexed = Adoption.IndexedEnd(next);
            PrepareIndexes(log, next, RecoveryStart.Whole(next));
            log.Producers.EndOffset = Math.Max(log.Producers.EndOffset, next.BaseOffset);
        }

        foreach (LogSegment cut in log.Segments[(last + 1)..])
            recovery.KeepBehindHole(cut, 0);
        if (last < log.Segments.Length - 1)
            Drop(log, log.Segments, last + 1);
        if (Math.Max(recovery.NextOffset, log.LogStartOffset) < checkpoints.ProvenEnd)
            recovery.AddMissing(log.Active, checkpoints.ProvenEnd);
        Finish(log, recoveryPoint, recovery.NextOffset, nowMs);
    }

    // Without a flush, the end of one segment may be lost while the start of the next one is kept. Continuing after that gap would leave
    // a producer's batches without earlier ones.
    private static bool Continues(LogState log, SegmentRecovery recovery, LogSegment segment, long indexed, long proven, long recoveryPoint)
    {
        long end = recovery.NextOffset,
            next = log.NextOffsetOf(segment);
        if (next <= end || (segment.Checksum?.EndOffset == end && segment.Size == segment.RecordedSize))
            return true;
        CrashGap gap = Adoption.JudgeGapAfterCrash(log, segment, end, indexed, proven, recoveryPoint);
        if (gap == CrashGap.Lost)
            recovery.AddMissing(segment, next);
        else if (gap == CrashGap.Unflushed)
            LogMessages.SegmentsNotContiguous(log.Directory.Logger, log.Partition, end, next);
        return gap != CrashGap.Unflushed;
    }

    private static void PrepareIndexes(LogState log, LogSegment segment, in RecoveryStart start)
    {
        segment.Offsets.File.DropPartialEntry();
        segment.Times.File.DropPartialEntry();
        if (start.Position == 0)
            segment.ResetIndexes();
        else
        {
            segment.Offsets.TruncateAfter(start.Position);
            segment.Times.TruncateTo(start.Offset);
            segment.BeginRecovery(start.LargestBefore);
        }

        // Batches below the end offset of the producer state are not applied again, so their aborted transactions are kept.
        segment.Transactions.TruncateTo(Math.Max(start.Offset, log.Producers.EndOffset));
    }

    private static void Drop(LogState log, LogSegment[] segments, int from)
    {
        log.Segments = segments[..from];
        log.Flush.IsCut = true;
        LogDeletion.Delete(log, segments.AsSpan(from));
    }

    private static void Finish(LogState log, long recoveryPoint, long next, long nowMs)
    {
        LogSegment active = log.Active;
        log.End = new LogMark(next, active.BaseOffset, active.Size);
        log.Flush.InPlace = recoveryPoint >= next ? log.End : MarkAt(log, Math.Max(recoveryPoint, log.Segments[0].BaseOffset));
        if (log.Producers.EndOffset > next)
        {
            // The log ends below its recovery point: files are missing, and the snapshot covers their batches.
            LogDeletion.DeleteSnapshotsAbove(log, next);
            ProducerReplay.Rebuild(log, nowMs);
        }

        log.Producers.EndOffset = next;
        StraySnapshots.Clear(log);
    }

    private static LogMark MarkAt(LogState log, long offset)
    {
        LogSegment segment = log.SegmentAt(offset);
        return new LogMark(offset, segment.BaseOffset, segment.CutPosition(offset));
    }
}
