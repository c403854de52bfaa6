using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Journaling;

/// <summary>Contains what the journal of a crashed node has for each partition. The size of the journal bounds its memory.</summary>
internal sealed class JournalContent
{
    private readonly Dictionary<TopicPartition, List<JournalEntry>> entries = [];

    private JournalContent() { }

    /// <summary>Gets the id of the journal, which the marks of its logs have.</summary>
    public long Id { get; private set; }

    /// <summary>Gets the number of the file with the older generation.</summary>
    public int OlderFile { get; private set; }

    /// <summary>Gets the partitions that have entries, in the order of their first ones.</summary>
    public IReadOnlyCollection<TopicPartition> Partitions => entries.Keys;

    /// <summary>Reads the journal of a directory. Returns null if it has none. Blocking.</summary>
    public static JournalContent? Read(IFileSystem files, string directory)
    {
        string[] paths = [.. JournalFile.PathsIn(directory).Where(files.FileExists)];
        if (paths.Length == 0)
            return null;
        var content = new JournalContent();
        var generations = paths.Select(path => ReadFile(files, path)).OfType<(JournalGeneration Generation, List<JournalEntry> Entries)>();
        foreach ((JournalGeneration generation, List<JournalEntry> found) in generations.OrderBy(static each => each.Generation.Number))
        {
            (content.Id, content.OlderFile) = (generation.JournalId, (int)(generation.Number + 1) & 1);
            found.ForEach(content.Add);
        }

        return content;
    }

    /// <summary>Returns whether the entries are meant for the log in a folder, and nobody has opened it since.</summary>
    public bool IsMarked(IFileSystem files, string folder) => files.FileExists(JournalMark.PathIn(folder, Id));

    /// <summary>Writes the entries of a partition to its segments, and flushes them. Returns the bytes that were missing. Blocking.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="folder">The folder of its log.</param>
    /// <param name="rewrites">Whether to write bytes that are there too: after a failed flush they may be in the page cache only.</param>
    public long Restore(IFileSystem files, TopicPartition partition, string folder, bool rewrites)
    {
        long restored = 0;
        foreach (IGrouping<long, JournalEntry> segment in entries[partition].GroupBy(static entry => entry.SegmentBase))
        {
            string path = Path.Join(folder, SegmentNames.File(segment.Key, SegmentNames.Log));
            if (!files.FileExists(path))
            {
                // Its name was durable before its first entry, so that retention has removed it. It must not return without its end.
                files.FlushDirectory(folder);
                continue;
            }

            using IFile file = files.Open(path, FileOpen.ReadWrite);
            byte[] present = new byte[segment.Max(static entry => entry.Bytes.Length)];
            foreach ((_, _, int position, ReadOnlyMemory<byte> bytes) in segment)
            {
                bool isMissing = !present.AsSpan(0, file.Read(position, present.AsSpan(0, bytes.Length))).SequenceEqual(bytes.Span);
                if (isMissing || rewrites)
                    file.Write(position, bytes.Span);
                restored += isMissing ? bytes.Length : 0;
            }

            file.Flush();
        }

        return restored;
    }

    private static (JournalGeneration, List<JournalEntry>)? ReadFile(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileOpen.Read);
        return JournalFrame.ReadAll(AtomicFile.ReadAll(file, path, Limits.JournalFileBytesMax), path);
    }

    private void Add(JournalEntry entry)
    {
        if (entry.Forgets)
            entries.Remove(entry.Partition);
        else if (entries.TryGetValue(entry.Partition, out List<JournalEntry>? earlier))
            earlier.Add(entry);
        else
            entries[entry.Partition] = [entry];
    }
}
