using System.Runtime.InteropServices;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Reads the journal of a crashed node, a few files at a time: once to find its damage and what it has for each partition, and again for
/// the entries. Blocking.
/// </summary>
internal sealed class JournalContent
{
    private readonly IFileSystem files;
    private readonly List<(string Path, bool IsRequired)> order;
    private readonly Dictionary<TopicPartition, List<JournaledLog>> logs = [];

    // The entries are counted from the oldest. Those of a partition before this number are void.
    private readonly Dictionary<TopicPartition, long> firstValid = [];
    private readonly HashSet<string> topics = new(StringComparer.Ordinal);
    private readonly List<FileDamage> damage = [];
    private long count,
        bytesInMemory;

    // The position after the last intact frame of each generation.
    private readonly Dictionary<long, int> ends = [];

    private JournalContent(IFileSystem files, JournalSite site, List<(string, bool)> order)
    {
        this.files = files;
        this.order = order;
        Site = site;
    }

    /// <summary>Gets where the journal is.</summary>
    public JournalSite Site { get; }

    /// <summary>Gets the files, oldest first.</summary>
    public IEnumerable<string> Paths => order.Select(static file => file.Path);

    /// <summary>Gets whether <see cref="ReadEntries"/> returns all entries at once.</summary>
    public bool IsOnePart => bytesInMemory < Limits.JournalReplayBytes;

    /// <summary>Gets the id of the journal; null if no frame tells it.</summary>
    public long? JournalId { get; private set; }

    /// <summary>Gets the partitions that have entries.</summary>
    public IReadOnlyCollection<TopicPartition> Partitions => logs.Keys;

    /// <summary>Gets the damage that no crash explains. Entries may have been lost with it.</summary>
    public IReadOnlyList<FileDamage> Damage => damage;

    /// <summary>Reads the journal of a directory. Returns null if it has none, and should have none.</summary>
    public static JournalContent? Read(IFileSystem files, JournalSite site)
    {
        string[] paths = site.Folder is null ? [] : JournalNames.PathsIn(site.Folder);
        StoredHeader?[] headers = Array.ConvertAll(paths, path => StoredJournalFile.ReadHeader(files, path));
        int required = site.IsRequired ? Math.Max(Limits.JournalFilesMin, headers.Max(static each => each?.Files) ?? 0) : 0;
        List<(string, bool)> order =
        [
            .. from number in Enumerable.Range(0, paths.Length)
            where number < required || headers[number] is not null
            orderby headers[number]?.Generation?.Number
            select (paths[number], number < required),
        ];
        if (order.Count == 0 && site.Pointer is null)
            return null;
        var content = new JournalContent(files, site, order);
        content.Survey();
        if (site is { IsApart: true, IsRequired: true } && content.damage.Count == 0 && content.CompareWithPointer() is { } mismatch)
            content.damage.Add(mismatch);
        return content;
    }

    /// <summary>Returns the incarnations of a partition that have entries which are not void, in order.</summary>
    public List<JournaledLog> LogsOf(TopicPartition partition) => logs[partition];

    /// <summary>Returns the entries that are not void, in order, in parts that fit into memory. Versions 0 and 1 are one part.</summary>
    public IEnumerable<Dictionary<TopicPartition, List<JournalEntry>>> ReadEntries()
    {
        Dictionary<TopicPartition, List<JournalEntry>> part = [];
        long number = 0,
            bytes = 0;
        foreach ((string path, bool isRequired) in order)
        {
            IReadOnlyList<StoredFrame> frames = StoredJournalFile.Read(files, path, isRequired).Frames;
            bytes += FileBytesInMemory(frames);
            foreach (StoredFrame frame in frames)
            {
                bytes += frame.DecompressedBytes;
                foreach (JournalEntry entry in frame.Entries(topics))
                {
                    if (number++ >= firstValid.GetValueOrDefault(entry.Partition) && logs.ContainsKey(entry.Partition))
                        (CollectionsMarshal.GetValueRefOrAddDefault(part, entry.Partition, out _) ??= []).Add(entry);
                }

                // Within a file only for what decompression has added, since the file stays in memory anyway.
                if (bytes < Limits.JournalReplayBytes + Limits.JournalFileBytesMax || part.Count == 0)
                    continue;
                yield return part;
                part = [];
                bytes = FileBytesInMemory(frames);
            }

            if (bytes < Limits.JournalReplayBytes || part.Count == 0)
                continue;
            yield return part;
            part = [];
            bytes = 0;
        }

        if (part.Count > 0)
            yield return part;
    }

    // Entries keep their whole file in memory. Those of versions 0 and 1 have to be judged together, and their size was limited for that.
    private static long FileBytesInMemory(IReadOnlyList<StoredFrame> frames) =>
        frames is [{ Version: >= 2 } first, _, ..] ? first.FileBytes ?? Limits.JournalFileBytesMax : 0;

    private void Survey()
    {
        (string Path, JournalGeneration Generation)? earlier = null;
        (string Path, int End, long Number)? last = null;
        FileDamage? outdated = null;
        foreach ((string path, bool isRequired) in order)
        {
            var file = StoredJournalFile.Read(files, path, isRequired);
            if (file.Generation is { } generation)
            {
                if (earlier is { } before && generation != before.Generation with { Number = before.Generation.Number + 1 })
                    outdated ??= new FileDamage(before.Path, 0, $"the file is an outdated copy, or does not belong to {path}");
                (earlier, JournalId) = ((path, generation), generation.JournalId);
            }

            if (file.Frames.Where(static frame => frame.Number is not null).ToArray() is [var first, ..] numbered)
            {
                // A frame whose write has failed may be there too, with the number of the next.
                if (last is { } previous && first.Number > previous.Number + 1 && first.Position == Limits.BlockBytes && damage.Count == 0)
                    damage.Add(new FileDamage(previous.Path, previous.End, $"frames are missing, although {path} has later ones"));
                last = (path, numbered[^1].NextPosition, numbered[^1].Number!.Value);
            }

            Add(file);
        }

        if (damage.Count == 0 && outdated is { } found)
            damage.Add(found);
    }

    // Each of the two volumes may have been put back to an earlier state of the same run, which is intact by its own checksums.
    private FileDamage? CompareWithPointer()
    {
        string path = JournalPointer.PathIn(Site.Directory);
        if (Site.Pointer is not { Progress: var recorded } pointer)
            return new(
                path,
                null,
                $"the file is missing or the first frame is damaged, so that the journal in {Site.Folder} may be outdated"
            );
        if (Site.Folder is null)
            return new(path, null, $"the journal that was in {pointer.Folder} is missing");
        long oldest = ends.Keys.Min();
        if (oldest > recorded.FirstNeeded)
            return new(
                path,
                null,
                $"the log directory is an older copy: its journal in {Site.Folder} has released records that it may lack"
            );
        if (oldest <= recorded.LastGeneration && ends.GetValueOrDefault(recorded.LastGeneration) < recorded.LastEnd)
            return new(JournalNames.PathOf(Site.Folder, 0), null, $"the journal is an older copy: {Site.Directory} knows of later frames");
        return null;
    }

    private void Add(StoredJournalFile file)
    {
        if (file.Frames is [.., var last])
            ends[last.Generation.Number] = last.NextPosition;
        damage.AddRange(file.Damage);
        bytesInMemory += FileBytesInMemory(file.Frames) + file.Frames.Sum(static frame => (long)frame.DecompressedBytes);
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
        foreach (TopicPartition partition in logs.Keys.Where(each => doubtful.Contains(each.Topic)).ToArray())
            Forget(partition);
    }

    private void Forget(TopicPartition partition)
    {
        logs.Remove(partition);
        firstValid[partition] = count;
    }

    private void Add(JournalEntry entry)
    {
        count++;
        if (entry.Kind == EntryKind.Forget)
        {
            Forget(entry.Partition);
            return;
        }

        List<JournaledLog> known = CollectionsMarshal.GetValueRefOrAddDefault(logs, entry.Partition, out _) ??= [];
        if (known is [.., var last] && last.Log == entry.Log)
            known[^1] = last with { EndOffset = Math.Max(last.EndOffset, entry.EndOffset()) };
        else
            known.Add(new JournaledLog(entry.Log, entry.EndOffset()));
    }
}

/// <summary>Represents an incarnation of a log in a journal.</summary>
/// <param name="Log">The incarnation.</param>
/// <param name="EndOffset">The offset up to which its entries prove that it was durable.</param>
internal readonly record struct JournaledLog(LogIncarnation Log, long EndOffset);
