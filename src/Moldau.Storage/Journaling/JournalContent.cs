using Moldau.Protocol;
using Moldau.Storage.Files;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Journaling;

/// <summary>Contains what the journal of a crashed node has for each partition. The size of the journal bounds its memory.</summary>
internal sealed class JournalContent
{
    private readonly Dictionary<TopicPartition, List<JournalEntry>> entries = [];
    private readonly HashSet<string> topics = new(StringComparer.Ordinal);
    private readonly List<FileDamage> damage = [];

    private JournalContent() { }

    /// <summary>Gets the number of the file with the older generation.</summary>
    public int OlderFile { get; private set; }

    /// <summary>Gets the id of the journal; null if no frame tells it.</summary>
    public long? JournalId { get; private set; }

    /// <summary>Gets the partitions that have entries.</summary>
    public IReadOnlyCollection<TopicPartition> Partitions => entries.Keys;

    /// <summary>Gets the damage that no crash explains. Entries may have been lost with it.</summary>
    public IReadOnlyList<FileDamage> Damage => damage;

    /// <summary>Reads the journal of a directory. Returns null if it has none, and should have none. Blocking.</summary>
    public static JournalContent? Read(IFileSystem files, string directory)
    {
        string[] paths = JournalNames.PathsIn(directory);
        bool isRequired = JournalNames.AreRequired(files, directory);
        if (!isRequired && !Array.Exists(paths, files.FileExists))
            return null;
        StoredJournalFile[] stored = Array.ConvertAll(paths, path => StoredJournalFile.Read(files, path, isRequired));
        var content = new JournalContent { OlderFile = stored[1].Generation?.Number < stored[0].Generation?.Number ? 1 : 0 };
        (StoredJournalFile older, StoredJournalFile newer) = (stored[content.OlderFile], stored[1 - content.OlderFile]);
        content.JournalId = newer.Generation?.JournalId;
        content.Add(older);
        content.Add(newer);
        if (content.damage.Count == 0 && older.Generation is { } first && newer.Generation is { } second)
        {
            if (second != first with { Number = first.Number + 1 })
                content.damage.Add(new FileDamage(older.Path, 0, $"the file is an outdated copy, or does not belong to {newer.Path}"));
        }

        return content;
    }

    /// <summary>Returns the entries of a partition that no frame has made void, in order.</summary>
    public List<JournalEntry> EntriesOf(TopicPartition partition) => entries[partition];

    private void Add(StoredJournalFile file)
    {
        damage.AddRange(file.Damage);
        for (int i = 0; i < file.Frames.Count; i++)
        {
            if (file.Frames[i].Version == 0 && file.GapBefore(i) is { IsEmpty: false } gap)
                DropPossiblyVoid(gap);
            file.Frames[i].Entries(topics).ForEach(Add);
        }
    }

    // Entries of version 0 name no incarnation, so that only the lost bytes could have told whether they still apply.
    private void DropPossiblyVoid(ReadOnlyMemory<byte> gap)
    {
        HashSet<string> doubtful = [.. topics.Where(topic => StoredFrame.MayHaveForgotten(gap.Span, topic))];
        foreach (TopicPartition partition in entries.Keys.Where(each => doubtful.Contains(each.Topic)).ToArray())
            entries.Remove(partition);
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
