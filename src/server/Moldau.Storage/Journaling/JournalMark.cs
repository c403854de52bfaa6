using System.Globalization;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the empty file in the folder of a log without which the journal is not replayed into that log. Its name has the id of the
/// journal and the incarnation of the log, and only entries with both are replayed. The name ends like that of an unfinished cleaning, so
/// that Apache Kafka and every version of Moldau delete it before they change the log. The mark therefore also proves that nobody has opened
/// the log since the journal was written. It belongs to its log, and changes with <see cref="LogState.Gate"/> held.
/// </summary>
internal sealed class JournalMark
{
    /// <summary>The lowest journal id. A cleaned file makes swap files void from its offset on, so that its name must be above all.</summary>
    public const long IdMin = 1L << 62;

    private const string Suffix = OwnLogFiles.JournalMarkSuffix;

    // The name of a mark of the last run that is still in the folder.
    private string? leftover;
    private MarkState state;

    // Whether the journal may have an entry for the incarnation.
    private bool isUsed;

    /// <summary>Gets whether the file exists.</summary>
    public MarkState State => state;

    /// <summary>Gets the incarnation in the name of the file.</summary>
    public LogIncarnation Incarnation { get; private set; }

    /// <summary>Returns whether a file is a mark.</summary>
    public static bool HasName(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Returns what the marks in a folder name. Those of version 0 have the incarnation 0. Blocking.</summary>
    public static HashSet<(long JournalId, long Number)> FindIn(IFileSystem files, string folder)
    {
        HashSet<(long, long)> marks = [];
        foreach (string name in files.ListFiles(folder).Where(HasName))
        {
            string[] parts = name[..^Suffix.Length].Split('.');
            if (TryParse(parts[0], out long id) && TryParse(parts.ElementAtOrDefault(1) ?? "0", out long number))
                marks.Add((id, number));
        }

        return marks;

        static bool TryParse(string text, out long value) =>
            long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out value);
    }

    /// <summary>
    /// Returns the name of a mark whose journal this start has replayed and deleted; null if the log has none. It stays until the log needs
    /// a mark, is rewritten or is closed: deleting one in each folder would take as long as the rest of their recovery.
    /// </summary>
    public string? KeepIfVoid(LogState log, IReadOnlyList<string> names) =>
        leftover = log.Directory.Journal.ReplayedId is { } id
            ? names.FirstOrDefault(name => HasName(name) && name.StartsWith(SegmentNames.File(id, "."), StringComparison.Ordinal))
            : null;

    /// <summary>Has the next flush in place create the mark, unless it exists. Takes no lock.</summary>
    public void Want()
    {
        if (state == MarkState.None)
            Interlocked.CompareExchange(ref state, MarkState.Wanted, MarkState.None);
    }

    /// <summary>Records that the incarnation is about to get an entry.</summary>
    public void Use(LogState log)
    {
        Invariant.That(state == MarkState.Created);
        isUsed = log.Owned(true);
        log.Touched = true;
    }

    /// <summary>Creates the mark if the log is waiting for it. The next flush in place makes it durable. Blocking.</summary>
    public void CreateIfWanted(LogState log)
    {
        if (State != MarkState.Wanted)
            return;
        lock (log.Gate)
        {
            if (TryCreate(log))
                (log.Flush.HasNewNames, state) = (true, MarkState.Created);
        }
    }

    /// <summary>Creates the mark if the log is waiting for it, and flushes nothing but the folder. Blocking.</summary>
    public void CreateDurablyIfWanted(LogState log)
    {
        lock (log.Flush.Gate)
        {
            lock (log.Gate)
            {
                if (!TryCreate(log))
                    return;
            }

            bool isDurable = false;
            try
            {
                log.Files.FlushDirectory(log.Folder);
                isDurable = true;
            }
            catch (IOException) when (log.Closed)
            {
                // The log was deleted meanwhile.
            }
            finally
            {
                lock (log.Gate)
                    (log.Flush.HasNewNames, state) = (log.Flush.HasNewNames || !isDurable, MarkState.Created);
            }
        }
    }

    /// <summary>
    /// Gives a log another incarnation, durably, so that no entry that it has had applies to it. Blocking. Called with
    /// <see cref="FlushState.Gate"/> held, when these entries are flushed in place.
    /// </summary>
    public void Renew(LogState log)
    {
        lock (log.Gate)
        {
            DeleteLeftover(log);
            if (!isUsed || log.Closed)
                return;
            LogIncarnation next = log.Directory.Journal.NextIncarnation(log);
            try
            {
                log.Files.Rename(PathOf(log, Incarnation), PathOf(log, next));
            }
            catch (FileNotFoundException)
            {
                // Somebody has deleted it, which is no reason to take the directory offline.
                log.Files.Open(PathOf(log, next), FileOpen.CreateEmpty).Dispose();
            }

            (log.Flush.HasNewNames, Incarnation) = (true, next);
        }

        LogFlush.Run(log, FlushScope.All);
        lock (log.Gate)
            isUsed = false;
    }

    /// <summary>Deletes the mark of a closed log, after the journal is gone. Blocking.</summary>
    public void Delete(LogState log)
    {
        DeleteLeftover(log);
        if (State == MarkState.Created)
            log.Files.DeleteFile(PathOf(log, Incarnation));
    }

    private bool TryCreate(LogState log)
    {
        if (log.Closed || State != MarkState.Wanted)
            return false;
        try
        {
            DeleteLeftover(log);
            LogIncarnation first = log.Directory.Journal.NextIncarnation(log);
            log.Files.Open(PathOf(log, first), FileOpen.CreateEmpty).Dispose();
            (Incarnation, state) = (first, MarkState.Flushing);
            return true;
        }
        catch (DiskException missing) when (log.Directory.StaysOnlineAfter(missing))
        {
            // The log is flushed in place until there is space for the mark.
            return false;
        }
    }

    private void DeleteLeftover(LogState log)
    {
        if (leftover is not null)
            log.Files.DeleteFile(Path.Join(log.Folder, leftover));
        leftover = null;
    }

    private static string PathOf(LogState log, in LogIncarnation incarnation) =>
        SegmentNames.PathIn(log.Folder, incarnation.JournalId, $".{incarnation.Number}{Suffix}");
}

/// <summary>Specifies whether a log has a <see cref="JournalMark"/>.</summary>
internal enum MarkState
{
    /// <summary>The log has not needed the journal.</summary>
    None,

    /// <summary>The next flush creates the mark.</summary>
    Wanted,

    /// <summary>The mark exists, and its folder is being flushed.</summary>
    Flushing,

    /// <summary>The mark exists. It is durable when the names of the folder are.</summary>
    Created,
}
