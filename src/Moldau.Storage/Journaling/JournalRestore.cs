using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;
using Moldau.Storage.Files;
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
    public int Replayed { get; private set; }

    /// <summary>Gets the bytes that the segments lacked.</summary>
    public long MissingBytes { get; private set; }

    /// <summary>Replays a partition into its folders, which somebody may have moved to other directories. Blocking and thread-safe.</summary>
    public void Run(TopicPartition partition, IEnumerable<string> folders)
    {
        List<JournalEntry> entries = content.EntriesOf(partition);
        bool isLost = !wasClean && entries[^1].Log.TopicId != Uuid.Zero;
        foreach (string folder in folders)
        {
            Uuid topicId = ManifestFile.TopicIdOf(files, folder);
            HashSet<(long, long)> marks = JournalMark.FindIn(files, folder);
            // The mark is right also if the file with the topic id is damaged.
            List<JournalEntry> own = entries.FindAll(entry => marks.Contains(entry.Log.Mark) || !entry.Log.TopicId.IsOtherThan(topicId));
            // A log in another directory has no mark if the node itself has moved or created it there.
            bool isHere = folder == Path.Join(directory, partition.ToString());
            isLost &= isHere && own.Count == 0 && isOfLastRun;
            if (own.Count > 0)
                Restore(folder, marks, own, isHere);
        }

        if (isLost && !removed.Value.Contains(entries[^1].Log.Mark))
            Prove(partition, new ProvenEnd(entries[^1].EndOffset(), entries[^1].Log.TopicId));
    }

    private void Restore(string folder, HashSet<(long JournalId, long Number)> marks, List<JournalEntry> entries, bool isHere)
    {
        TopicPartition partition = entries[0].Partition;
        var restore = new LogRestore(files, folder);
        restore.Run(entries.FindAll(entry => marks.Contains(entry.Log.Mark)));
        Prove(partition, new ProvenEnd(restore.ProvenEnd));
        // One of the two files may be that of another journal. A mark is durable before its first entry, and its numbers only grow.
        int known = entries.FindLastIndex(entry => marks.Any(mark => mark.JournalId == entry.Log.JournalId));
        JournalEntry last = known < 0 ? entries[^1] : entries[known];
        bool isStale = isHere && !marks.Any(mark => mark.JournalId == last.Log.JournalId && mark.Number >= last.Log.Number);
        if (isStale && isOfLastRun)
            Prove(partition, new ProvenEnd(last.EndOffset()));
        lock (gate)
        {
            if (isStale)
                Stale.Add(partition);
            if (restore.Conflict is { } conflict)
                Damage.Add(conflict);
            Replayed += restore.ProvenEnd > 0 ? 1 : 0;
            MissingBytes += restore.MissingBytes;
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
