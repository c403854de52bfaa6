using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents a file that is complete, until the next is asked for.</summary>
/// <param name="Pieces">The content. A piece is only valid until the next is asked for.</param>
internal readonly record struct DueFile(string Key, int Records, IEnumerable<ReadOnlyMemory<byte>> Pieces);

/// <summary>
/// Holds the open files of a task within its limits on memory and on their number. Neither limit changes the content of a file.
/// </summary>
internal sealed class OpenFileSet(StorageSettings settings, FileNames names, int countMax) : IDisposable
{
    public const long MemoryBytesMax = 64 << 20;

    private readonly Dictionary<TopicPartition, OpenPartition> partitions = [];
    private readonly Spool spool = new();
    private long memoryBytes;

    public int Count { get; private set; }

    public IReadOnlyDictionary<TopicPartition, OpenPartition> Partitions => partitions;

    /// <summary>Begins the next files of a partition.</summary>
    public OpenPartition Begin(TopicPartition partition, OpenPartition open)
    {
        partitions.Add(partition, open);
        return open;
    }

    /// <summary>Appends the record that an encoder holds.</summary>
    /// <param name="place">The place of its first part.</param>
    /// <param name="stem">The key of its files up to their offsets.</param>
    public void Add(OpenPartition open, long offset, FilePlace place, string stem, RecordEncoder encoded)
    {
        bool isDirect = open.Backlog is null && (Count < countMax || open.Files.ContainsKey(place));
        foreach (EncodedPart part in encoded.Parts)
        {
            open.SetSchema(part.Part, part.Schema);
            FilePlace own = place with { Part = part.Part };
            if (isDirect)
            {
                Keep(open.Find(own) ?? Open(open, own, stem, offset), offset, encoded.BytesOf(part));
                continue;
            }
            open.Backlog ??= new("", 0, spool);
            Keep(open.Backlog, offset, Backlog.Frame(own, offset, encoded.BytesOf(part)));
        }
        open.End = offset + 1;
        open.Count++;
    }

    /// <summary>Returns the files of a partition, and then forgets them.</summary>
    public IEnumerable<DueFile> Take(TopicPartition partition)
    {
        OpenPartition open = partitions[partition];
        if (open.Backlog is { } backlog)
        {
            open.Backlog = null;
            memoryBytes -= backlog.MemoryBytes;
            using (backlog)
            {
                foreach (DueFile file in Sort(partition, open, backlog))
                    yield return file;
            }
        }
        foreach (DueFile file in Assemble(open))
            yield return file;
        partitions.Remove(partition);
    }

    public void Discard(TopicPartition partition)
    {
        if (partitions.Remove(partition, out OpenPartition? open))
            Release(open);
    }

    public void Dispose() => spool.Dispose();

    // Only the partition's own files count here, so that other partitions do not decide where they end. The parts of a record stay
    // together.
    private IEnumerable<DueFile> Sort(TopicPartition partition, OpenPartition open, OpenFile backlog)
    {
        long previous = -1;
        foreach ((FilePlace place, long offset, ReadOnlyMemory<byte> record) in Backlog.Read(backlog))
        {
            if (offset != previous && open.Files.Count >= countMax && !open.Files.ContainsKey(place))
            {
                foreach (DueFile file in Assemble(open))
                    yield return file;
            }
            previous = offset;
            Keep(open.Find(place) ?? Open(open, place, names.StemOf(partition, place), offset), offset, record.Span);
        }
    }

    private IEnumerable<DueFile> Assemble(OpenPartition open)
    {
        foreach ((FilePlace place, OpenFile file) in open.Files)
        {
            string key = names.KeyOf(file.Stem, file.FirstOffset, file.LastOffset, place.Part);
            yield return new(key, file.Count, settings.FormatOf(place.Part).Assemble(open.SchemaOf(place.Part), file.Runs()));
        }
        Release(open);
    }

    private OpenFile Open(OpenPartition open, FilePlace place, string stem, long offset)
    {
        OpenFile file = new(stem, offset, spool);
        open.Files[place] = file;
        Count++;
        return file;
    }

    private void Keep(OpenFile file, long offset, ReadOnlySpan<byte> record)
    {
        memoryBytes -= file.MemoryBytes;
        file.Add(offset, record);
        memoryBytes += file.MemoryBytes;
        if (memoryBytes <= MemoryBytesMax)
            return;
        foreach (OpenFile? each in partitions.Values.SelectMany(static open => open.Files.Values.Append(open.Backlog)))
            each?.Spill();
        memoryBytes = 0;
    }

    private void Release(OpenPartition open)
    {
        foreach (OpenFile? file in open.Files.Values.Append(open.Backlog))
        {
            memoryBytes -= file?.MemoryBytes ?? 0;
            file?.Dispose();
        }
        Count -= open.Files.Count;
        open.Files.Clear();
    }
}
