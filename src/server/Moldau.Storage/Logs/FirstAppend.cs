using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Logs;

/// <summary>
/// Runs the flushes that must precede the first append to a log: that of the topic id of a new log, and the one that a start after a crash
/// has deferred (<see cref="FlushState.IsDeferred"/>).
/// </summary>
internal static class FirstAppend
{
    /// <summary>Returns whether <see cref="Prepare"/> has to wait for the disk.</summary>
    public static bool IsSlow(LogState log) => log.Flush.HasNewTopicId || log.Flush.IsDeferred;

    /// <summary>Flushes what is due. Blocking if <see cref="IsSlow"/>. Called without the lock.</summary>
    /// <exception cref="IOException">The directory fails, or resources are missing.</exception>
    public static void Prepare(LogState log)
    {
        if (!IsSlow(log))
            return;
        log.Directory.EarlyFlushes.Request(log);
        PrepareAlone(log);
    }

    /// <summary>
    /// Prepares a log that is one of many. Its flush includes the leader epoch and the mark of the journal, so that the first append
    /// needs no flush in place. Blocking. Called without the lock. Not watched, because no append waits for it unless that is watched itself.
    /// </summary>
    /// <exception cref="IOException">The directory fails, or resources are missing.</exception>
    public static void PrepareEarly(LogState log)
    {
        lock (log.Flush.Gate)
        {
            if (!IsSlow(log) || log.Directory.IsOffline)
                return;
            log.Directory.Journal.Expect(log);
            log.Mark.CreateIfWanted(log);
            FlushAll(log);
        }
    }

    /// <summary>As <see cref="Prepare"/>, for a change that is no sign of appends to other logs.</summary>
    public static void PrepareAlone(LogState log) => log.Directory.Watch.WatchFlushes(() => Run(log));

    private static void Run(LogState log)
    {
        lock (log.Flush.Gate)
        {
            if (log is { Flush.IsDeferred: true, Closed: false })
                FlushAll(log);
            if (log is { Flush.HasNewTopicId: true, Closed: false })
                FlushTopicId(log);
        }
    }

    private static void FlushAll(LogState log)
    {
        LogFlush.Run(log, FlushScope.All);
        lock (log.Gate)
        {
            // Nothing was cut meanwhile: appends and truncations wait for the FlushGate.
            if (log.Flush.IsDeferred)
                log.Flush.IsCut = log.Flush.IsDeferred = false;
            log.Active.LoadIfEmpty();
        }
    }

    // As in Kafka. Nobody could tell later whether records without it belong to a deleted topic of the same name.
    private static void FlushTopicId(LogState log)
    {
        PartitionMetadataFile.Flush(log.Files, log.Folder);
        log.Files.FlushDirectory(log.Folder);
        lock (log.Gate)
        {
            log.Flush.HasNewTopicId = false;
            log.Active.LoadIfEmpty();
        }
    }
}
