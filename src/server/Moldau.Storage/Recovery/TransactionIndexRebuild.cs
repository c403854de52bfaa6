using Moldau.Storage.Indexes;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Reads the transaction indexes of a log while it is opened, and rebuilds damaged ones, so that no fetch or append has to. An entry
/// contains the start of its transaction, which may be in an earlier segment, so the producer state at the start of the segment is rebuilt
/// first. Segments are checked in offset order.
/// </summary>
internal sealed class TransactionIndexRebuild(LogState log)
{
    private ProducerStateTable producers = new();

    /// <summary>
    /// Reads the index of a segment, and rebuilds it if it is damaged or known to be missing. The file alone does not show that: a segment
    /// without aborted transactions has none.
    /// </summary>
    public void Ensure(LogSegment segment, bool isMissing)
    {
        if (!isMissing && segment.Transactions.TryLoad())
            return;
        AbortedTransaction[] aborted = AbortedIn(segment, segment == log.Active ? long.MaxValue : log.NextOffsetOf(segment));
        // A crash may tear the index of a segment that reaches beyond the recovery point, or interrupt the renames of its files.
        bool wasDurable =
            log.Directory.Findings.WasClean
            || (!isMissing && segment != log.Active && log.NextOffsetOf(segment) <= log.Recovery.ConfirmedPoint);
        if (!isMissing || aborted.Length > 0)
            Replace(segment, aborted, isDamage: wasDurable);
    }

    /// <summary>Compares the index of a segment with its batches, and replaces it if it differs. The end of the log is known.</summary>
    public void Correct(LogSegment segment, bool isDamage)
    {
        AbortedTransaction[] aborted = AbortedIn(segment, log.NextOffsetOf(segment));
        bool differs = !segment.LoadedTransactions.SequenceEqual(aborted);
        if (differs || segment.Transactions.HasRest)
            Replace(segment, aborted, isDamage && differs);
    }

    // A failure ends the opening: the log must not be served with the old entries.
    private void Replace(LogSegment segment, AbortedTransaction[] aborted, bool isDamage)
    {
        string path = segment.Transactions.Path;
        if (isDamage)
            FileHealing.Keep(log.Directory, log.Partition, path);
        segment.Transactions.Replace(aborted);
        log.Flush.HasNewNames = log.Touched = true;
        if (isDamage)
            log.Directory.Report(new DamagedFile(path, "aborted transactions are wrong or missing", true, IndexRebuild.Remedy));
        else
            LogMessages.IndexRebuilt(log.Directory.Logger, log.Partition, segment.BaseOffset);
    }

    private void ReplayTo(long offset)
    {
        foreach (long at in log.Recovery.Snapshots.Where(each => each > producers.EndOffset && each <= offset).Reverse())
        {
            if (ProducerSnapshotFile.Read(log.Files, log.Recovery.SnapshotPath(at)) is not { } snapshot)
                continue;
            producers = new ProducerStateTable { EndOffset = at };
            snapshot.ForEach(producers.Load);
            break;
        }

        ProducerReplay.ReplayTo(log, producers, offset);
    }

    private AbortedTransaction[] AbortedIn(LogSegment segment, long end)
    {
        ReplayTo(segment.BaseOffset);
        List<AbortedTransaction> aborted = [];
        ProducerReplay.Replay(log, producers, segment, end, aborted);
        return [.. aborted];
    }
}
