using Moldau.Runtime.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Directories;

/// <summary>Takes a log off the node: its folder is renamed, and then deleted after a delay or kept as a stray one. Blocking.</summary>
internal static class LogRemoval
{
    /// <summary>Closes a log, and gives its folder another name.</summary>
    public static void Run(PartitionLog log, string name, bool isStray)
    {
        LogState state = log.State;
        try
        {
            // Its folder is kept for its records, and no journal is replayed into it.
            if (isStray && state.Flush.Durable != state.Flush.InPlace)
                LogFlush.Run(state, FlushScope.All);
            lock (state.SwapGate)
                CloseAndRename(state, Path.Join(state.Directory.Path, name));
            state.Directory.NameRemoved();
            if (!isStray)
                state.Directory.Quarantine.Forget(log.Partition);
            if (!isStray)
                state.Directory.DeleteLater(state.Folder, state.Config.FileDeleteDelayMs, isFolder: true);
        }
        catch (DiskException held) when (held.Failure == DiskFailure.InUse)
        {
            // Another program holds a file of the log (Windows). The folder keeps its name until it can be deleted, and is not opened again.
            state.Directory.StaysOnlineAfter(held);
            if (!isStray)
                state.Directory.DeleteLater(state.Folder, state.Config.FileDeleteDelayMs, isFolder: true);
        }
        catch (IOException broken)
        {
            state.Directory.Fail(broken);
        }

        if (isStray)
            LogMessages.PutAside(log.Directory.Logger, log.Partition, state.Folder);
        else
            LogMessages.LogDeleted(log.Directory.Logger, log.Partition);
        if (isStray && state.Recovery.BehindHole is { Length: > 0 } runs)
            LogMessages.BehindHoleKept(
                log.Directory.Logger,
                log.Partition,
                runs.Min(static run => run.From),
                runs.Max(static run => run.To) - 1,
                state.Folder
            );
    }

    /// <summary>Gives the folder of a log that is not open another name.</summary>
    public static void Run(LogStore store, FoundLog log, string name, bool isStray)
    {
        string folder = Path.Join(log.Directory.Path, name);
        log.Directory.Attempt(() =>
        {
            store.Files.Rename(log.Folder, folder);
            log.Directory.NameRemoved();
            if (isStray)
                LogMessages.PutAside(log.Directory.Logger, log.Partition, folder);
            else
                log.Directory.DeleteLater(folder, store.Options.DefaultConfig.FileDeleteDelayMs, isFolder: true);
        });
    }

    private static void CloseAndRename(LogState log, string folder)
    {
        log.Close();
        foreach (LogSegment segment in log.Segments)
            segment.Transactions.Abandon();
        lock (log.Gate)
            log.RenameFolder(folder);
    }
}
