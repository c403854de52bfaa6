using Moldau.Storage.Files;
using Moldau.Storage.Scheduling;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Logs;

/// <summary>
/// Writes the dirty pages of a log to the volume in pieces, before its flush. One large flush would fill the queue of the volume, and could
/// not be told from a disk that hangs. Nothing becomes durable here.
/// </summary>
internal static class LogWriteBack
{
    /// <summary>Returns the bytes that a flush would have to write. Takes no lock of the log.</summary>
    public static long DirtyBytes(LogState log, FlushScope scope = FlushScope.All)
    {
        long bytes = 0;
        foreach (LogSegment segment in scope == FlushScope.Mark ? [] : Unflushed(log, scope))
            bytes += segment.Log.DirtyBytes;
        return bytes;
    }

    /// <summary>Writes pieces until the rest fits into one, unless appends keep the log ahead of them.</summary>
    /// <param name="log">The log.</param>
    /// <param name="scope">The segments.</param>
    /// <param name="pieceBytes">Returns the size of the next piece.</param>
    /// <param name="runBlocking">Runs the write of a piece.</param>
    /// <exception cref="IOException">A write failed, which is final as it is for a flush.</exception>
    public static async Task RunAsync(LogState log, FlushScope scope, Func<int> pieceBytes, Func<Action, Task> runBlocking)
    {
        // The flush also has to write what is appended meanwhile, but appends must not put it off for ever.
        long left = DirtyBytes(log, scope) + Limits.BacklogBytes;
        bool goesOn = true;
        while (goesOn && left > 0 && pieceBytes() is var piece && DirtyBytes(log, scope) > piece)
        {
            await runBlocking(() => goesOn = TryWrite([log], piece));
            left -= piece;
        }
    }

    /// <summary>Writes what is dirty now, in pieces of the share of a class. Blocking.</summary>
    public static void Run(LogState log, IoClass work)
    {
        bool goesOn = true;
        for (long left = DirtyBytes(log); goesOn && log.Directory.Io.ShareOf(work).Bytes is var piece && left > piece; left -= piece)
            goesOn = TryWrite([log], piece);
    }

    /// <summary>
    /// Writes the oldest dirty bytes of some logs at the same time. Returns false if there are none, or the system can only flush whole
    /// files. Blocking.
    /// </summary>
    public static bool TryWrite(IEnumerable<LogState> logs, int bytesMax)
    {
        List<(LogState Log, LogFile File, (int From, int Bytes) Range)> begun = [];
        foreach (LogState log in logs)
        {
            if (!log.Directory.IsOffline && FirstDirty(log) is { } file)
                UnlessDeleted(log, () => begun.Add((log, file, file.BeginWriteBack(bytesMax))));
        }

        begun.ForEach(static each => UnlessDeleted(each.Log, () => each.File.EndWriteBack(each.Range, each.Log.Directory.Io)));
        return begun.Exists(static each => each.Range.Bytes > 0);
    }

    private static void UnlessDeleted(LogState log, Action write)
    {
        try
        {
            write();
        }
        catch (IOException gone) when (gone is FileNotFoundException || log.Closed)
        {
            // The segment or the log was deleted meanwhile.
        }
    }

    private static LogFile? FirstDirty(LogState log)
    {
        foreach (LogSegment segment in Unflushed(log, FlushScope.All))
        {
            if (segment.Log.DirtyBytes > 0)
                return segment.Log;
        }

        return null;
    }

    private static ReadOnlySpan<LogSegment> Unflushed(LogState log, FlushScope scope)
    {
        LogSegment[] all = log.Segments;
        return all.AsSpan(LogState.Floor(all, log.Flush.InPlace.Offset)..(scope == FlushScope.All ? ^0 : ^1));
    }
}
