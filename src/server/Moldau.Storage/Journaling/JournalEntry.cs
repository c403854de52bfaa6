using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Epochs;

namespace Moldau.Storage.Journaling;

/// <summary>Specifies what an entry of the journal says.</summary>
internal enum EntryKind : byte
{
    /// <summary>Its bytes are complete batches, at a position of a segment.</summary>
    Records,

    /// <summary>All earlier entries of the partition are void.</summary>
    Forget,

    /// <summary>The segment was closed at the position. Its bytes are the base offset of the next one.</summary>
    Roll,

    /// <summary>Its bytes are all leader epochs of the log: epoch (4), start offset (8).</summary>
    Epochs,
}

/// <summary>Represents a change of a log in the journal.</summary>
/// <param name="Kind">The kind, which gives the other fields their meaning.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Log">The log that was changed.</param>
/// <param name="SegmentBase">The base offset of the segment.</param>
/// <param name="Position">The position in the segment.</param>
/// <param name="Bytes">The content.</param>
internal readonly record struct JournalEntry(
    EntryKind Kind,
    TopicPartition Partition,
    LogIncarnation Log,
    long SegmentBase,
    int Position,
    ReadOnlyMemory<byte> Bytes
)
{
    public const int EpochBytes = sizeof(int) + sizeof(long);

    /// <summary>Fills the bytes of an entry with epochs.</summary>
    public static void WriteEpochs(EpochStart[] epochs, Span<byte> bytes)
    {
        for (int i = 0; i < epochs.Length; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes[(i * EpochBytes)..], epochs[i].Epoch.Value);
            BinaryPrimitives.WriteInt64BigEndian(bytes[(i * EpochBytes + sizeof(int))..], epochs[i].StartOffset);
        }
    }

    /// <summary>Returns the epochs of an entry that has them.</summary>
    public EpochStart[] ReadEpochs()
    {
        var epochs = new EpochStart[Bytes.Length / EpochBytes];
        for (int i = 0; i < epochs.Length; i++)
        {
            ReadOnlySpan<byte> one = Bytes.Span[(i * EpochBytes)..];
            epochs[i] = new((LeaderEpoch)BinaryPrimitives.ReadInt32BigEndian(one), BinaryPrimitives.ReadInt64BigEndian(one[sizeof(int)..]));
        }

        return epochs;
    }

    /// <summary>Returns the offset up to which the entry proves that its log was durable: for a roll, the next base offset.</summary>
    public long EndOffset()
    {
        if (Kind != EntryKind.Records)
            return Kind == EntryKind.Roll ? BinaryPrimitives.ReadInt64BigEndian(Bytes.Span) : 0;
        long end = SegmentBase;
        foreach (RecordBatchHeader batch in new RecordBatchEnumerator(Bytes.Span))
            end = batch.LastOffset + 1;
        return end;
    }
}

/// <summary>Identifies a log for as long as each position in its segments keeps its meaning. See <see cref="JournalMark"/>.</summary>
/// <param name="JournalId">The id of the journal.</param>
/// <param name="Number">A number that no other log, and no earlier state of this one, has had in the journal; 0 in version 0.</param>
/// <param name="TopicId">The topic id; zero if the log has none, and in version 0.</param>
internal readonly record struct LogIncarnation(long JournalId, long Number, Uuid TopicId)
{
    /// <summary>Gets whether the entry is of version 0, which identifies a log by the name of its partition alone.</summary>
    public bool IsUnknown => Number == 0;

    /// <summary>Gets what the name of its mark has.</summary>
    public (long JournalId, long Number) Mark => (JournalId, Number);
}

/// <summary>Identifies one use of a journal file. Frames of earlier uses stay behind those of the current one.</summary>
/// <param name="JournalId">A random number for each run of a directory, which the marks of its logs have too.</param>
/// <param name="Number">Counts the uses of all files.</param>
internal readonly record struct JournalGeneration(long JournalId, long Number);
