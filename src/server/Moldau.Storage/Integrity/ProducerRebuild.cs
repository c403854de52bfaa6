using Moldau.Storage.Indexes;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Rebuilds the state of the producers, their snapshots and the transaction indexes after they were made without batches that were damaged
/// then (<see cref="LogDamage.Unapplied"/>). Appends wait for the last batches only. Blocking.
/// </summary>
internal static class ProducerRebuild
{
    /// <summary>
    /// Rebuilds the state if the batches are there again. Otherwise finds out which transactions they may decide. Called without the lock.
    /// </summary>
    public static void Settle(LogState log)
    {
        lock (log.SwapGate)
        {
            if (log.Closed || log.Damage.Unapplied is not { } missed)
                return;
            long from = Math.Clamp(missed.From, log.Segments[0].BaseOffset, log.End.Offset);
            long first = log.SegmentAt(from).BaseOffset;
            if (log.Damage.Ranges.FirstOrDefault(range => range.To > Math.Max(first, range.From)) is not { } damage)
                Run(log, first, missed);
            else if (Math.Max(from, Math.Min(damage.From, missed.To)) is var intactEnd && intactEnd != log.Damage.DecidedWith)
                log.Damage.Decide(missed, FirstUndecided(log, from, intactEnd), intactEnd);
        }
    }

    // Batches that a repair has brought back are served before the rest is there, unless the indexes have other aborts for them.
    private static (long FirstOpen, long MarkersEnd) FirstUndecided(LogState log, long from, long intactEnd)
    {
        ProducerStateTable producers = ProducerReplay.StateAt(log, from, log.Directory.NowMs);
        long before = producers.FirstInTransaction?.TransactionStart ?? from;
        foreach (LogSegment segment in log.SegmentsFrom(from))
        {
            List<AbortedTransaction> aborted = [];
            var indexed = segment.Transactions.Entries.Where(each => each.LastOffset >= from && each.LastOffset < intactEnd);
            if (!ProducerReplay.Replay(log, producers, segment, intactEnd, aborted) || !aborted.SequenceEqual(indexed))
                return (before, from);
        }

        return (producers.FirstInTransaction?.TransactionStart ?? intactEnd, intactEnd);
    }

    private static void Run(LogState log, long first, OffsetRange missed)
    {
        ProducerStateTable producers = ProducerReplay.StateAt(log, first, log.Directory.NowMs);
        bool isWhole = true;
        for (int i = LogState.Floor(log.Segments, first); ; i++)
        {
            LogSegment segment = log.Segments[i];
            List<AbortedTransaction> aborted = [];
            isWhole &= ProducerReplay.Replay(log, producers, segment, log.NextOffsetOf(segment), aborted);
            lock (log.Flush.Gate)
                lock (log.Gate)
                {
                    long next = log.NextOffsetOf(segment);
                    if (!isWhole || !ProducerReplay.Replay(log, producers, segment, next, aborted))
                        return;
                    producers.EndOffset = next;
                    Save(log, segment, producers, aborted);
                    if (segment == log.Active)
                        break;
                }
        }

        LogFlush.Run(log, FlushScope.All);
        // The new entries may be below the recovery point, where only their checksums show a loss.
        log.TransactionChecksums.Save();
        lock (log.Gate)
            log.Damage.Applied(missed);
    }

    // Called with the lock held, when the producers are those at the end of the segment.
    private static void Save(LogState log, LogSegment segment, ProducerStateTable producers, List<AbortedTransaction> aborted)
    {
        if (!segment.Transactions.Entries.SequenceEqual(aborted))
            segment.Transactions.Replace([.. aborted]);
        long next = producers.EndOffset;
        foreach (long offset in log.Recovery.Snapshots.Where(offset => offset > segment.BaseOffset && offset <= next).ToArray())
        {
            log.Files.DeleteFile(log.Recovery.SnapshotPath(offset));
            log.Recovery.RemoveSnapshot(offset);
        }

        if (next > segment.BaseOffset)
            log.Recovery.WriteSnapshot(next, ProducerSnapshotFile.Encode(producers.Ordered()));
        log.Flush.HasNewNames = log.Touched = true;
        if (segment != log.Active)
            return;
        log.Producers = producers;
        log.SetHighWatermark(log.HighWatermark);
    }
}
