using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Producers;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Recovery;

/// <summary>
/// Saves what lets the next recovery of a log begin at its present end: records, indexes and a producer snapshot. The snapshot joins the log
/// when it is durable, so that no acknowledgement waits for its flushes.
/// </summary>
internal static class RecoveryAdvance
{
    /// <summary>Saves a log. Blocking. Called without its locks, by one thread at a time.</summary>
    public static void Run(LogState log)
    {
        try
        {
            LogWriteBack.Run(log, IoClass.Release);
            if (TakeSnapshot(log) is not { } snapshot)
                return;
            using RunningIo running = log.Directory.Io.Begin(IoClass.Release);
            IoCost records = IoCost.OfAppend(LogWriteBack.DirtyBytes(log)),
                small = IoCost.OfAppend(Limits.BlockBytes);
            // The transaction index is left to the flush of the log: a concurrent one must not take it for durable before it is.
            snapshot.Segment.Offsets.File.Flush();
            snapshot.Segment.Times.File.Flush();
            if (log.Flush.InPlace.Offset < snapshot.Offset)
                LogFlush.Run(log, FlushScope.All);
            Add(log, snapshot);
            log.Files.FlushDirectory(log.Folder);
            // Two indexes, the snapshot and the folder.
            running.End(records.And(small).And(small).And(small).And(small));
        }
        catch (IOException)
        {
            // A deletion or a move renames the folder and closes the log with this lock held.
            lock (log.Gate)
            {
                if (!log.Closed)
                    throw;
            }
        }
    }

    private static Snapshot? TakeSnapshot(LogState log)
    {
        lock (log.Gate)
        {
            if (log.Closed)
                return null;
            log.Recovery.BytesSinceSnapshot = 0;
            log.Active.Offsets.File.Persist();
            log.Active.Times.File.Persist();
            ProducerStateTable producers = log.Producers;
            return new Snapshot(log.Active, producers, log.Revision, producers.EndOffset, ProducerSnapshotFile.Encode(producers.Ordered()));
        }
    }

    private static void Add(LogState log, Snapshot snapshot)
    {
        string temporary = Path.Join(log.Folder, "moldau.producers" + SegmentNames.Temporary);
        ProducerSnapshotFile.Write(log.Files, temporary, snapshot.Content);
        log.Files.FlushIfPresent(temporary);
        lock (log.SwapGate)
            lock (log.Gate)
            {
                // A truncation or a repair has replaced the producers, or a roll has written a later snapshot.
                bool isOutdated = log.Closed || log.Revision != snapshot.Revision || log.Producers != snapshot.Producers;
                if (isOutdated || snapshot.Offset <= (log.Recovery.Snapshots is [.., var last] ? last : 0))
                {
                    log.Files.DeleteFile(temporary);
                    return;
                }

                log.Files.Rename(temporary, log.Recovery.SnapshotPath(snapshot.Offset));
                log.Recovery.AddSnapshot(snapshot.Offset, isFlushed: true);
            }
    }

    private sealed record Snapshot(LogSegment Segment, ProducerStateTable Producers, int Revision, long Offset, byte[] Content);
}
