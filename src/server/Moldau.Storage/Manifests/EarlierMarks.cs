using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;

namespace Moldau.Storage.Manifests;

/// <summary>
/// Reads the files that the last release without manifests kept in the folder of a log. That release creates the mark of the topic id
/// whenever it opens a log, and this one removes it, so that any of these files shows that the manifest beside it is outdated. Blocking.
/// </summary>
internal static class EarlierMarks
{
    public const string TopicIdPrefix = OwnLogFiles.EarlierTopicIdPrefix,
        Segments = OwnLogFiles.EarlierSegments,
        Aborted = OwnLogFiles.EarlierAborted;

    /// <summary>Returns whether a file is one of them.</summary>
    public static bool HasName(string name) => name is Segments or Aborted || name.StartsWith(TopicIdPrefix, StringComparison.Ordinal);

    /// <summary>Returns what the files record. After a crash, the list of segments may still have those that retention has removed.</summary>
    public static Manifest Read(LogState log, IReadOnlyList<string> names, List<long> logs, bool isClean)
    {
        string[][] lines = Lines(Segments);
        string[] epochs =
            lines is [.., ["epochs", .. var words]] && (isClean || Manifest.Number(words[0]) >= logs.FirstOrDefault()) ? words : ["0"];
        return new Manifest
        {
            End = Manifest.Number(epochs[0]),
            CleanedTo = log.CleanedTo,
            Epochs = Manifest.ParseEpochs(epochs[1..]),
            Segments =
            [
                .. from line in lines
                where line[0] != "epochs"
                let offset = Manifest.Number(line[0])
                where isClean || logs.BinarySearch(offset) >= 0
                select new RecordedSegment(offset, offset + 1, (int)Manifest.Number(line[1]), null),
            ],
            Aborted = string.Join(' ', Lines(Aborted).Select(static words => string.Join(':', words))),
        };

        string[][] Lines(string name) => names.Contains(name) ? Manifest.Lines(FileHealing.ReadSealed(log, name)) : [];
    }

    /// <summary>Removes those that describe segments, durably.</summary>
    public static void RemoveLists(IFileSystem files, string folder, IReadOnlyList<string> names)
    {
        if (!names.Contains(Segments) && !names.Contains(Aborted))
            return;
        files.DeleteFile(Path.Join(folder, Segments));
        files.DeleteFile(Path.Join(folder, Aborted));
        files.FlushDirectory(folder);
    }
}
