using Moldau.Protocol.Batches;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Tells whether an append may have to read the disk, so that it can leave its socket thread. The system reads the last page of a file
/// before it writes to it, and the blocks of a folder before it adds a name. Never waits for the disk or for a lock.
/// </summary>
internal static class AppendReads
{
    // A page that was written so recently is still in the cache. For older ones, asking costs a system call.
    private const int JustWrittenMs = 1000;

    /// <summary>Returns whether the append of batches, which are not validated yet, may read.</summary>
    public static bool AreLikely(LogState log, ReadOnlySpan<byte> batches)
    {
        LogSegment active = log.Active;
        long nowMs = log.Directory.NowMs,
            maxTimestampMs = -1;
        int count = 0;
        for (var walk = new RecordBatchEnumerator(batches); walk.MoveNext(); count++)
        {
            maxTimestampMs = Math.Max(maxTimestampMs, walk.Current.MaxTimestamp);
            if (count == 0 && !walk.Current.IsLegacy && IsOutOfSequence(log, walk.Current))
                return true;
        }

        try
        {
            // The page comes first: a miss has the system read it, at the same time as those of the request's other logs.
            return !(Math.Abs(nowMs - log.AppendedMs) < JustWrittenMs ? active.Log.IsOpen : active.Log.HasCachedEnd(active.Size))
                || !active.IsLoadedFor(count)
                || LogRoll.IsDue(log, batches.Length, maxTimestampMs, log.End.Offset, nowMs);
        }
        catch (IOException)
        {
            // The append reports it.
            return true;
        }
    }

    // The log is then searched for earlier batches of the producer.
    private static bool IsOutOfSequence(LogState log, in RecordBatchHeader batch)
    {
        if (!batch.HasProducerId || batch.IsControl || !log.Gate.TryEnter())
            return false;
        try
        {
            return log.Producers.Find(batch.ProducerId) is { Last: { } last } producer
                && producer.Epoch == batch.ProducerEpoch
                && batch.BaseSequence != last.LastSequence + 1;
        }
        finally
        {
            log.Gate.Exit();
        }
    }
}
