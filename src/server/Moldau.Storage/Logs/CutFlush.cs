namespace Moldau.Storage.Logs;

/// <summary>
/// Flushes a log whose end was removed before anything is appended again. Otherwise a power cut could bring some of the removed batches
/// back, between batches that have replaced the others.
/// Recovery and the leader would not notice: each of them is valid, and the last one has the latest epoch.
/// </summary>
internal static class CutFlush
{
    /// <summary>Flushes if it is due. Blocking.</summary>
    /// <param name="log">The log.</param>
    /// <param name="hasSameNames">Whether the folder is known to be unchanged. Its flush would take a commit of its own.</param>
    public static void Run(LogState log, bool hasSameNames = false)
    {
        if (!log.Flush.IsCut)
            return;
        try
        {
            log.Active.Log.Flush();
            // Removed segments have other names, which a power cut could undo.
            if (!hasSameNames)
                log.Files.FlushDirectory(log.Folder);
        }
        catch (IOException) when (log.Closed)
        {
            // The log was deleted meanwhile.
        }
    }
}
