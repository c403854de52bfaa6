using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Cleaning;

/// <summary>
/// Replaces segments of a log by the cleaned ones that were made from them. The cleaned files are durable already. They are renamed to
/// <c>.swap</c>, the last segment first, and count from the moment these names are durable: a crash before leaves the old segments, a crash
/// after leaves the new ones, since opening the log completes the swap (<see cref="LeftoverFiles"/>). The old files are renamed to
/// <c>.deleted</c> from the oldest segment on, so that what a crash leaves of them is never older than what it overrides.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="old">The segments that are replaced.</param>
/// <param name="cleaned">The segments that replace them.</param>
/// <param name="truncations">The log's truncations when the cleaning began.</param>
internal sealed class SegmentSwap(LogState log, LogSegment[] old, LogSegment[] cleaned, int truncations)
{
    /// <summary>
    /// Whether the log has been changed. A failure after that takes the directory offline: files may have the names of either state, which
    /// the next start puts in order.
    /// </summary>
    public bool IsCommitted { get; private set; }

    /// <summary>
    /// Raises the recovery point on disk above the segments that are to be replaced. Above its recovery point a log is expected to have no
    /// gaps between segments, and recovery would cut it there. Blocking.
    /// </summary>
    public static void RaiseRecoveryPoint(LogState log, long offset)
    {
        if (log.Recovery.ConfirmedPoint >= offset)
            return;
        log.TransactionChecksums.Save();
        log.Directory.Checkpoints.WriteRecoveryPointFile();
        if (log.Recovery.ConfirmedPoint < offset)
            throw new CleaningAbandonedException(log.Partition);
    }

    /// <summary>Replaces the segments. Blocking.</summary>
    /// <exception cref="CleaningAbandonedException">The log was truncated or closed, or retention removed one of the segments.</exception>
    /// <exception cref="DiskException">Unless <see cref="IsCommitted"/>, the log is as before, and the cleaned files have their
    /// <c>.cleaned</c> names again if only space, descriptors or memory are missing.</exception>
    public void Run()
    {
        // Everything that removes segments or renames the folder holds this lock.
        lock (log.SwapGate)
        {
            int at = Find();
            lock (log.Flush.Gate)
                log.Directory.Journal.Leave(log);
            log.Manifest.Change(old[0].BaseOffset, log.Segments[at + old.Length].BaseOffset, () => Replace(at));
        }
    }

    private void Replace(int at)
    {
        Prepare();
        IsCommitted = true;
        lock (log.Gate)
            Commit(at);
        try
        {
            log.Files.FlushDirectory(log.Folder);
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            // The log's next flush covers the final names. A crash before that finds the .swap names, which are durable.
        }
    }

    private int Find()
    {
        LogSegment[] segments = log.Segments;
        int at = Array.IndexOf(segments, old[0]);
        bool there = at >= 0 && at + old.Length < segments.Length && segments.AsSpan(at, old.Length).SequenceEqual(old);
        // The node is stopping if an append has been left half done.
        lock (log.Gate)
            if (log.Closed || !there || log.Truncations != truncations || !log.IsConsistent)
                throw new CleaningAbandonedException(log.Partition);
        // Recovery starts after the cleaned segments: it would take the gaps between them for lost records.
        Invariant.That(log.Recovery.ConfirmedPoint >= segments[at + old.Length].BaseOffset);
        return at;
    }

    private void Prepare()
    {
        try
        {
            // A reader that still holds an old segment needs its aborted transactions after their file is gone.
            foreach (LogSegment segment in old)
                _ = segment.Transactions.Entries;
            for (int i = cleaned.Length - 1; i >= 0; i--)
                cleaned[i].ReplaceSuffix(SegmentNames.Cleaned, SegmentNames.Swap);
            log.Files.FlushDirectory(log.Folder);
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            // The first segment first, so that a crash at any of these renames finds an unfinished cleaning.
            foreach (LogSegment segment in cleaned)
                segment.ReplaceSuffix(SegmentNames.Swap, SegmentNames.Cleaned);
            throw;
        }
    }

    private void Commit(int at)
    {
        LogSegment[] segments = log.Segments;
        // Readers get the new list before any file is renamed, so that they retry at most once.
        log.Segments = [.. segments[..at], .. cleaned, .. segments[(at + old.Length)..]];
        LogDeletion.Delete(log, old);
        foreach (LogSegment segment in cleaned)
            segment.ReplaceSuffix(SegmentNames.Swap, "");
        MoveFlushedMark(segments[at + old.Length]);
        StraySnapshots.Clear(log, log.Recovery.CheckpointedPoint);
        log.Verify();
    }

    // The flushed mark may be at the end of a segment that is replaced: that segment was flushed to its end before the next one began.
    private void MoveFlushedMark(LogSegment next)
    {
        if (log.Flush.InPlace.SegmentBase < old[0].BaseOffset || log.Flush.InPlace.SegmentBase >= next.BaseOffset)
            return;
        Invariant.That(log.Flush.InPlace.Offset == next.BaseOffset);
        log.Flush.InPlace = new LogMark(next.BaseOffset, next.BaseOffset, 0);
    }
}
