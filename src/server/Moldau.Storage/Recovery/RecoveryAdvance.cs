using Moldau.Protocol;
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
    /// <summary>
    /// Saves some logs. Each step is done for all of them before the next, so that their flushes share the commits of the file system.
    /// Blocking. Called without their locks, by one thread at a time.
    /// </summary>
    public static void Run(LogDirectory directory, LogState[] logs)
    {
        List<Snapshot> written = [];
        foreach (LogState log in logs)
        {
            LogWriteBack.Run(log, IoClass.Release);
            UnlessClosed(log, () => Write(log, written));
        }

        Together(directory, written, Flush);
        written.ForEach(static each => UnlessClosed(each.Log, () => Add(each)));
        Together(directory, written, static each => each.Log.Files.FlushDirectory(each.Log.Folder));
    }

    // On ext4 each flush of a folder forces a commit, even if nothing in it has changed. Only flushes that wait at the same time share one.
    private static void Together(LogDirectory directory, List<Snapshot> snapshots, Action<Snapshot> flush) =>
        directory.RunTogether([.. snapshots], each => UnlessClosed(each.Log, () => flush(each)));

    private static void UnlessClosed(LogState log, Action step)
    {
        try
        {
            // A move that fails renames the folder away and back with this lock held.
            lock (log.SwapGate)
            {
                if (!log.Closed)
                    step();
            }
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

    private static void Write(LogState log, List<Snapshot> written)
    {
        if (Take(log, out byte[] content) is not { } snapshot)
            return;
        ProducerSnapshotFile.Write(log.Files, snapshot.Temporary, content);
        LogWriteBack.TryWrite([log], 2 * log.Directory.Io.ShareOf(IoClass.Release).Bytes);
        Array.ForEach(snapshot.SmallFiles, path => log.Files.WriteBackIfPresent(path, waits: true));
        written.Add(snapshot);
    }

    // The transaction index is left to the flush of the log: a concurrent one must not take it for durable before it is.
    private static void Flush(Snapshot snapshot)
    {
        foreach (string path in snapshot.SmallFiles)
            snapshot.Log.Files.FlushIfPresent(path);
        if (snapshot.Log.Flush.InPlace.Offset < snapshot.Offset)
            LogFlush.Run(snapshot.Log, FlushScope.All, snapshot.Records);
    }

    private static Snapshot? Take(LogState log, out byte[] content)
    {
        content = [];
        lock (log.Gate)
        {
            if (log.Closed)
                return null;
            log.Active.Offsets.File.Persist();
            log.Active.Times.File.Persist();
            content = ProducerSnapshotFile.Encode(log.Producers.Ordered());
            return new Snapshot(
                log,
                log.Active,
                log.Producers,
                LogPrefix.Of(log),
                log.Producers.EndOffset,
                log.Recovery.BytesSinceSnapshot
            );
        }
    }

    private static void Add(Snapshot snapshot)
    {
        LogState log = snapshot.Log;
        lock (log.Gate)
        {
            log.Recovery.BytesSinceSnapshot = Math.Max(0, log.Recovery.BytesSinceSnapshot - snapshot.Bytes);
            // A truncation or a repair has replaced the producers, or a roll has written a later snapshot.
            bool isOutdated = log.Closed || log.Revision != snapshot.Records.Revision || log.Producers != snapshot.Producers;
            if (isOutdated || snapshot.Offset <= (log.Recovery.Snapshots is [.., var last] ? last : 0))
            {
                log.Files.DeleteFile(snapshot.Temporary);
                return;
            }

            log.Files.Rename(snapshot.Temporary, log.Recovery.SnapshotPath(snapshot.Offset));
            log.Recovery.AddSnapshot(snapshot.Offset, isFlushed: true);
        }
    }

    private sealed record Snapshot(
        LogState Log,
        LogSegment Segment,
        ProducerStateTable Producers,
        LogPrefix Records,
        long Offset,
        long Bytes
    )
    {
        public string Temporary => Path.Join(Log.Folder, OwnLogFiles.ProducersDraft);

        public string[] SmallFiles => [Segment.Offsets.File.Path, Segment.Times.File.Path, Temporary];
    }
}
