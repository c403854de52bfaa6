using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the empty file in the folder of a log without which the journal is not replayed into that log. Its name ends like that of an
/// unfinished cleaning, so that Apache Kafka and every version of Moldau delete it before they change the log. The mark therefore proves
/// that nobody has opened the log since the journal was written.
/// </summary>
internal static class JournalMark
{
    /// <summary>The lowest journal id. A cleaned file makes swap files void from its offset on, so that its name must be above all.</summary>
    public const long IdMin = 1L << 62;

    private const string Suffix = ".moldau-journal" + SegmentNames.Cleaned;

    /// <summary>Returns the path of the mark of a journal in a folder.</summary>
    public static string PathIn(string folder, long journalId) => Path.Join(folder, SegmentNames.File(journalId, Suffix));

    /// <summary>Returns whether a file is a mark.</summary>
    public static bool HasName(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Creates the mark if the log is waiting for it. The next flush in place makes it durable. Blocking.</summary>
    public static void CreateIfWanted(LogState log)
    {
        if (log.Mark != MarkState.Wanted)
            return;
        try
        {
            lock (log.Gate)
            {
                if (log.Closed)
                    return;
                log.Files.Open(PathIn(log.Folder, log.Directory.Journal.Id), FileOpen.CreateEmpty).Dispose();
                (log.NamesUnflushed, log.Mark) = (true, MarkState.Created);
            }
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            // The log is flushed in place until there is space for the mark.
        }
    }

    /// <summary>Deletes the mark of a closed log, after the journal is gone. Blocking.</summary>
    public static void Delete(LogState log)
    {
        if (log.Mark == MarkState.Created)
            log.Files.DeleteFile(PathIn(log.Folder, log.Directory.Journal.Id));
    }
}

/// <summary>Specifies whether a log has a <see cref="JournalMark"/>.</summary>
internal enum MarkState
{
    /// <summary>The log has not needed the journal.</summary>
    None,

    /// <summary>The next flush in place creates the mark.</summary>
    Wanted,

    /// <summary>The mark exists. It is durable when the names of the folder are.</summary>
    Created,
}
