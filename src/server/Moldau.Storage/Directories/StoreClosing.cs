using Moldau.Storage.Checkpoints;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Directories;

/// <summary>Closes the logs of a node. A log that was not changed since it was opened needs no work.</summary>
internal static class StoreClosing
{
    /// <summary>Stops the background work, closes all logs and releases the locks of the directories.</summary>
    public static async Task RunAsync(LogStore store, bool clean, long brokerEpoch)
    {
        await Task.WhenAll(store.AllDirectories.Select(static directory => directory.EarlyFlushes.StopAsync()));
        await store.Scrubber.StopAsync();
        await store.LogCleaner.StopAsync();
        await Task.WhenAll(store.AllDirectories.Select(static directory => directory.Housekeeping.StopAsync()));
        // The watch changes nothing, so nobody waits for its end.
        foreach (LogDirectory directory in store.AllDirectories)
            _ = directory.Watch.StopAsync();
        foreach (LogDirectory directory in store.AllDirectories)
        {
            await directory.Journal.StopAsync();
            await directory.Commits.CloseAsync();
            directory.Io.Backlog.SetStuck(true);
        }

        foreach (LogMove move in store.Moves.Running)
            move.Abandon();
        PartitionLog[] logs = [.. store.Logs];
        await Task.WhenAll(store.AllDirectories.Select(directory => CloseAllAsync(directory, logs, clean, store.ThreadsPerDirectory)));
        foreach (LogDirectory directory in store.AllDirectories)
        {
            directory.Journal.Close();
            if (clean && !directory.IsOffline)
                await directory.RunBlocking(() => directory.RunOrFail(() => Mark(store, directory, brokerEpoch)));
            directory.Unlock();
        }
    }

    private static Task CloseAllAsync(LogDirectory directory, PartitionLog[] logs, bool clean, int? threads) =>
        directory.RunBlocking(Array.FindAll(logs, log => log.Directory == directory), threads ?? Limits.ConcurrentFlushes, log =>
            Close(log.State, clean)
        );

    /// <summary>Closes a log. With <paramref name="clean"/> everything is flushed first. Blocking.</summary>
    public static void Close(LogState log, bool clean)
    {
        try
        {
            if (clean && log.Touched && !log.Directory.IsOffline)
            {
                lock (log.Gate)
                {
                    log.Active.Trim();
                    log.Active.FinishIndexes();
                    log.Producers.EndOffset = log.End.Offset;
                    LogRoll.Snapshot(log);
                    log.Flush.HasNewNames = true;
                }

                log.Active.FlushIndexes();
                LogFlush.Run(log, FlushScope.All);
                log.TransactionChecksums.Save();
            }
        }
        catch (IOException broken)
        {
            log.Directory.Fail(broken);
        }
        finally
        {
            log.Close();
        }
    }

    private static void Mark(LogStore store, LogDirectory directory, long brokerEpoch)
    {
        directory.FlushNames();
        directory.Journal.Delete([.. store.LogsWhere(log => log.Directory == directory).Select(static log => log.State)]);
        directory.Checkpoints.WriteAll();
        // With the marker, the next program would not recover an untouched log that was not closed cleanly.
        if (store.Untouched.Values.All(log => log.Directory != directory || log.Checkpoints.Clean))
            CleanShutdownFile.Write(store.Files, directory.Path, brokerEpoch);
    }
}
