using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Records who has made the commit that a partition has here. Commits are named by their <see cref="Commit.Mark"/>.</summary>
/// <param name="Own">The latest commits that the mirror has made, or was about to.</param>
/// <param name="Local">The commit of a client of this cluster; null if there is none.</param>
/// <param name="SourceThen">The commit that the source had after that one was seen; null if it is not known yet.</param>
internal sealed record PartitionNote(IReadOnlyList<long> Own, long? Local, long? SourceThen)
{
    public static PartitionNote Empty { get; } = new([], null, null);
}

/// <summary>Represents the note of one group for one topic. It is binary, since each pass rewrites that of every busy group.</summary>
/// <param name="LocalAtMs">When a new commit of a client of this cluster was last seen.</param>
/// <param name="Partitions">The partitions, in order.</param>
internal sealed record OffsetNote(long LocalAtMs, IReadOnlyDictionary<int, PartitionNote> Partitions)
{
    private const string Prefix = "offsets/";

    public static OffsetNote Empty { get; } = new(0, new SortedDictionary<int, PartitionNote>());

    /// <summary>Returns the name of a note. It has the topic's id here, so that a topic that is copied again starts afresh.</summary>
    public static string NameOf(Uuid topicId, string group) => $"{Prefix}{topicId}/{group}";

    /// <summary>Returns the parts of a name; null for the note of another follower.</summary>
    public static (Uuid TopicId, string Group)? Parse(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.Split('/', 3) is [_, var id, var group] ? (Uuid.Parse(id), group) : null;

    /// <summary>Returns the topics and groups for which a mirror has a note.</summary>
    public static IEnumerable<(Uuid TopicId, string Group)> In(CoordinatorState state, string mirror) =>
        state.NotesOf(mirror).Select(Parse).OfType<(Uuid, string)>();

    /// <summary>Reads a note, and ignores what a later release appends to it.</summary>
    public static OffsetNote Read(byte[]? bytes)
    {
        if (bytes is null)
            return Empty;
        using var reader = new BinaryReader(new MemoryStream(bytes));
        (long localAtMs, _) = (reader.ReadInt64(), reader.ReadInt64());
        SortedDictionary<int, PartitionNote> partitions = [];
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
            partitions[reader.Read7BitEncodedInt()] = new PartitionNote(Marks(), OneMark(), OneMark());
        return new OffsetNote(localAtMs, partitions);

        long[] Marks() => [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => reader.Read7BitEncodedInt64())];

        long? OneMark() => Marks() is [var mark] ? mark : null;
    }

    /// <summary>Returns the value of the note; null if it has no partitions.</summary>
    public byte[]? ToBytes()
    {
        if (Partitions.Count == 0)
            return null;
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(LocalAtMs);
        // Earlier releases read the time of a renewal here.
        writer.Write(0L);
        writer.Write7BitEncodedInt(Partitions.Count);
        foreach ((int partition, PartitionNote note) in Partitions)
        {
            writer.Write7BitEncodedInt(partition);
            Write(note.Own);
            Write(note.Local is { } local ? [local] : []);
            Write(note.SourceThen is { } source ? [source] : []);
        }

        return bytes.ToArray();

        void Write(IReadOnlyList<long> marks)
        {
            writer.Write((byte)marks.Count);
            foreach (long mark in marks)
                writer.Write7BitEncodedInt64(mark);
        }
    }
}
