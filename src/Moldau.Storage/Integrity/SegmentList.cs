using System.Globalization;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>
/// Represents <c>moldau.segments</c> in the folder of a log, which Apache Kafka ignores: the base offset and size of each closed segment
/// that is flushed. Without it, a segment that is lost with all its files would pass for the work of retention or of the cleaner. The last
/// line has the <see cref="ListedEpochs"/>.
/// </summary>
/// <remarks>
/// The file may lack the latest segments, and has those that retention removes only while their renamed files exist. Whatever else removes or shortens
/// a closed segment removes the file first. Blocking. Called with <see cref="FlushState.Gate"/> held, or before the log is in use.
/// </remarks>
internal sealed class SegmentList(LogState log)
{
    public const string Name = "moldau.segments";

    private const string Damaged = "the file is missing or has a wrong checksum";

    // The lines that the file has: empty without a file, and null if they are not known.
    private string? saved = "";

    // What the file is complete for, so that most flushes compare two references.
    private (LogSegment[], EpochStart[])? covered;
    private bool isWithdrawn;

    private string PathOfFile => Path.Join(log.Folder, Name);

    /// <summary>Removes the file of a log that is not open, durably.</summary>
    public static void Discard(IFileSystem files, string folder)
    {
        if (!files.FileExists(Path.Join(folder, Name)))
            return;
        files.DeleteFile(Path.Join(folder, Name));
        files.FlushDirectory(folder);
    }

    /// <summary>Returns the sizes of the listed segments by base offset, and the epochs.</summary>
    public (Dictionary<long, int> Sizes, ListedEpochs Epochs) Open()
    {
        if (FileHealing.ReadStoredText(log.Files, PathOfFile) is not { } content)
            return ([], ListedEpochs.None);
        saved = TextChecksum.Unseal(log.Partition.ToString(), content);
        if (saved is null)
            FileHealing.Run(log, PathOfFile, Damaged, "written again by the next flush or scrub", Delete);

        string[][] lines = [.. (saved ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split(' '))];
        Dictionary<long, int> sizes = lines
            .Where(static words => words[0] != ListedEpochs.Keyword)
            .ToDictionary(
                static words => long.Parse(words[0], CultureInfo.InvariantCulture),
                static words => int.Parse(words[1], CultureInfo.InvariantCulture)
            );
        return (sizes, lines is [.., [ListedEpochs.Keyword, ..] last] ? ListedEpochs.Parse(last) : ListedEpochs.None);
    }

    /// <summary>Calls <see cref="Save"/> for a caller that does not hold the lock.</summary>
    public void Update()
    {
        lock (log.Flush.Gate)
            Save();
    }

    /// <summary>Writes the file if the flushed segments have changed.</summary>
    public void Save()
    {
        LogSegment[] segments = log.Segments;
        EpochStart[] epochs = log.Epochs.Entries;
        if ((segments, epochs) == covered || isWithdrawn || log.Closed || log.Partition == WellKnown.ClusterMetadata)
            return;
        int flushed = LogState.Floor(segments, log.Flush.InPlace.Offset);
        string lines = string.Concat(
            segments
                .Take(flushed)
                // The cleaner may have emptied the first one, which still marks the start of the log.
                .Where(static (segment, index) => segment.Size > 0 || (index == 0 && segment.Damage.Length == 0))
                .Select(static segment => string.Create(CultureInfo.InvariantCulture, $"{segment.BaseOffset} {segment.Size}\n"))
        );
        try
        {
            Write(lines, ListedEpochs.Of(epochs, segments[flushed].BaseOffset));
            covered = flushed == segments.Length - 1 ? (segments, epochs) : null;
        }
        catch (DiskException shortage) when (log.Directory.StaysOnlineAfter(shortage))
        {
            // An old file would name what retention has removed. The next flush tries again.
            (saved, covered) = (null, null);
            TryDelete();
        }
    }

    /// <summary>Removes the file durably.</summary>
    public void Delete()
    {
        if (saved is "")
            return;
        (saved, covered) = (null, null);
        log.Files.DeleteFile(PathOfFile);
        log.Files.FlushDirectory(log.Folder);
        saved = "";
    }

    /// <summary>Removes the file, and keeps it away until <see cref="Resume"/>.</summary>
    public void Withdraw()
    {
        Delete();
        isWithdrawn = true;
    }

    /// <summary>Lets the next <see cref="Save"/> write the file again.</summary>
    public void Resume() => isWithdrawn = false;

    /// <summary>Rewrites the file if it is damaged, or was never written.</summary>
    public void Scrub()
    {
        Save();
        if (saved is not { Length: > 0 })
            return;
        if (TextChecksum.Unseal(log.Partition.ToString(), FileHealing.ReadStoredText(log.Files, PathOfFile)) == saved)
            return;
        (saved, covered) = (null, null);
        FileHealing.Run(log, PathOfFile, Damaged, "rewritten", Save);
    }

    private void TryDelete()
    {
        try
        {
            Delete();
        }
        catch (DiskException shortage) when (log.Directory.StaysOnlineAfter(shortage))
        {
            // The next flush of the folder makes the removal durable.
        }
    }

    private void Write(string segments, ListedEpochs epochs)
    {
        string lines = segments + epochs.Format();
        if (lines == saved)
            return;
        if (lines.Length == 0)
        {
            Delete();
            return;
        }

        // The renamed files of retention may be deleted to make room for the new list.
        if (saved is null || !segments.StartsWith(saved.Split(ListedEpochs.Keyword)[0], StringComparison.Ordinal))
            log.Files.DeleteFile(PathOfFile);
        saved = null;
        AtomicFile.Write(log.Files, log.Folder, Name, TextChecksum.Seal(log.Partition.ToString(), lines));
        saved = lines;
    }
}
