using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Journaling;

/// <summary>Represents bytes of a segment in the journal, or the end of all earlier entries of a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Log">The log that the bytes were appended to.</param>
/// <param name="SegmentBase">The base offset of the segment; -1 if the earlier entries of the partition are void.</param>
/// <param name="Position">The position of the bytes in the segment.</param>
/// <param name="Bytes">Complete batches.</param>
internal readonly record struct JournalEntry(
    TopicPartition Partition,
    LogIncarnation Log,
    long SegmentBase,
    int Position,
    ReadOnlyMemory<byte> Bytes
)
{
    /// <summary>Gets whether the earlier entries of the partition are void.</summary>
    public bool Forgets => SegmentBase < 0;

    /// <summary>Returns the offset after the last batch.</summary>
    public long EndOffset()
    {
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
/// <param name="Number">Counts the uses of both files.</param>
internal readonly record struct JournalGeneration(long JournalId, long Number);
