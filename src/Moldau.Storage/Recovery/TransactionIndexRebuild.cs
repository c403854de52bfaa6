using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Indexes;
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
        if (!isMissing && IsReadable(segment.Transactions))
            return;
        if (!isMissing)
            LogMessages.IndexRebuilt(log.Directory.Logger, log.Partition, segment.BaseOffset);
        ReplayTo(segment.BaseOffset);
        AbortedTransaction[] aborted = AbortedIn(segment);
        if (!isMissing || aborted.Length > 0)
            segment.Transactions.Replace(aborted);
    }

    private static bool IsReadable(TransactionIndex index)
    {
        try
        {
            _ = index.Entries;
            return true;
        }
        catch (IndexException)
        {
            return false;
        }
    }

    private void ReplayTo(long offset)
    {
        for (int i = log.Snapshots.Count - 1; i >= 0 && log.Snapshots[i] > producers.EndOffset; i--)
        {
            if (log.Snapshots[i] > offset)
                continue;
            string path = Path.Join(log.Folder, SegmentNames.File(log.Snapshots[i], SegmentNames.Snapshot));
            if (ProducerSnapshotFile.Read(log.Files, path) is not { } snapshot)
                continue;
            producers = new ProducerStateTable { EndOffset = log.Snapshots[i] };
            snapshot.ForEach(producers.Load);
            break;
        }

        ProducerReplay.ReplayTo(log, producers, producers.EndOffset, offset);
    }

    private AbortedTransaction[] AbortedIn(LogSegment segment)
    {
        List<AbortedTransaction> aborted = [];
        ProducerReplay.Replay(log, producers, segment, segment == log.Active ? long.MaxValue : log.NextOffsetOf(segment), aborted);
        return [.. aborted];
    }
}
