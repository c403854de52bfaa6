using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Inspection;
using Moldau.Storage.Manifests;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the entries of a journal to the folders of their logs, and collects what they prove, also about folders that are missing or older.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="directory">The log directory of the journal.</param>
/// <param name="content">The journal.</param>
/// <param name="wasClean">Whether the last program that ran in the directory has stopped cleanly.</param>
/// <param name="ends">Gets the ends of the logs, unless it has later ones.</param>
internal sealed class JournalRestore(
    IFileSystem files,
    string directory,
    JournalContent content,
    bool wasClean,
    Dictionary<TopicPartition, ProvenEnd> ends
)
{
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, List<LogRestore>> restores = content.Partitions.ToDictionary(
        static partition => partition,
        static _ => new List<LogRestore>()
    );

    // Another program may have truncated or replaced logs since the crash.
    private readonly bool isOfLastRun = !wasClean && !OffsetCheckpointFile.AreForeign(files, directory);

    // The marks in the -delete and -stray folders, whose logs the node itself has removed.
    private readonly Lazy<HashSet<(long, long)>> removed = new(() =>
        [
            .. files
                .ListDirectories(directory)
                .Where(FolderNames.IsRemoved)
                .SelectMany(name => JournalMark.FindIn(files, Path.Join(directory, name))),
        ]
    );

    /// <summary>Gets the damage of the journal, and its conflicts with segments.</summary>
    public List<FileDamage> Damage { get; } = [.. content.Damage];

    /// <summary>Gets the logs of the directory that lack the mark of their last entry.</summary>
    public List<TopicPartition> Stale { get; } = [];

    /// <summary>Gets the number of logs that have got entries.</summary>
    public int Replayed => restores.Values.Sum(static logs => logs.Count(static log => log.ProvenEnd > 0));

    /// <summary>Gets the bytes that the segments lacked.</summary>
    public long MissingBytes => restores.Values.Sum(static logs => logs.Sum(static log => log.MissingBytes));

    private EpochTrust Trust =>
        content switch
        {
            { Damage.Count: > 0 } => EpochTrust.Doubtful,
            { Site.IsApart: true } => EpochTrust.Likely,
            _ => EpochTrust.Latest,
        };

    /// <summary>Replays the journal durably. Blocking.</summary>
    /// <param name="foldersOf">Returns the folders of a partition, which somebody may have moved to other directories.</param>
    /// <param name="forEach">Runs work for some partitions, perhaps on several threads, and returns when it is done.</param>
    /// <exception cref="IOException">The disk has failed, or has lost what was written.</exception>
    public void Run(Func<TopicPartition, IEnumerable<string>> foldersOf, Action<TopicPartition[], Action<TopicPartition>> forEach)
    {
        forEach([.. content.Partitions], partition => Find(partition, foldersOf(partition)));
        // One part is flushed before its files are closed. With more, that would flush each log many times.
        foreach (Dictionary<TopicPartition, List<JournalEntry>> part in content.ReadEntries())
            forEach([.. part.Keys], partition => restores[partition].ForEach(log => log.Write(part[partition], content.IsOnePart)));
        forEach([.. content.Partitions], partition => restores[partition].ForEach(log => Finish(partition, log)));
        // Linux may have forgotten a failed write-back while a file was closed: see UnflushedWrites.
        foreach (Dictionary<TopicPartition, List<JournalEntry>> part in content.IsOnePart ? [] : content.ReadEntries())
            forEach([.. part.Keys], partition => restores[partition].ForEach(log => log.Verify(part[partition])));
    }

    private void Find(TopicPartition partition, IEnumerable<string> folders)
    {
        List<JournaledLog> logs = content.LogsOf(partition);
        bool isLost = !wasClean && logs[^1].Log.TopicId != Uuid.Zero;
        foreach (string folder in folders)
        {
            Uuid topicId = ManifestFile.TopicIdOf(files, folder);
            HashSet<(long, long)> marks = JournalMark.FindIn(files, folder);
            // The mark is right also if the file with the topic id is damaged.
            List<JournaledLog> own = logs.FindAll(each => marks.Contains(each.Log.Mark) || !each.Log.TopicId.IsOtherThan(topicId));
            // A log in another directory has no mark if the node itself has moved or created it there.
            bool isHere = folder == Path.Join(directory, partition.ToString());
            isLost &= isHere && own.Count == 0 && isOfLastRun;
            if (own.Count == 0)
                continue;
            restores[partition].Add(new LogRestore(files, folder, marks, Trust));
            if (isHere)
                NoteIfStale(partition, marks, own);
        }

        if (isLost && !removed.Value.Contains(logs[^1].Log.Mark))
            Prove(partition, new ProvenEnd(logs[^1].EndOffset, logs[^1].Log.TopicId));
    }

    private void NoteIfStale(TopicPartition partition, HashSet<(long JournalId, long Number)> marks, List<JournaledLog> logs)
    {
        // A file may be that of another journal. A mark is durable before its first entry, and its numbers only grow.
        int known = logs.FindLastIndex(each => marks.Any(mark => mark.JournalId == each.Log.JournalId));
        JournaledLog last = known < 0 ? logs[^1] : logs[known];
        if (marks.Any(mark => mark.JournalId == last.Log.JournalId && mark.Number >= last.Log.Number))
            return;
        if (isOfLastRun)
            Prove(partition, new ProvenEnd(last.EndOffset));
        lock (gate)
            Stale.Add(partition);
    }

    private void Finish(TopicPartition partition, LogRestore restore)
    {
        restore.Flush();
        Prove(partition, new ProvenEnd(restore.ProvenEnd));
        lock (gate)
        {
            if (restore.Conflict is { } conflict)
                Damage.Add(conflict);
        }
    }

    private void Prove(TopicPartition partition, ProvenEnd end)
    {
        lock (gate)
        {
            if (end.Offset > ends.GetValueOrDefault(partition).Offset)
                ends[partition] = end;
        }
    }
}
