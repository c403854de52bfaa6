using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Describes the committed records of a partition in a backup: segments, and after them a tail, without a gap from the start to the end.
/// In a restore point they may go on beyond the end. Immutable.
/// </summary>
public sealed record SavedLog
{
    /// <summary>Gets the partition.</summary>
    public required RemotePartition Partition { get; init; }

    /// <summary>Gets the version. Of all descriptions of a partition the one with the highest version counts.</summary>
    public required LogVersion Version { get; init; }

    /// <summary>Gets the start of the log. The first segment or piece may begin before it.</summary>
    public required long StartOffset { get; init; }

    /// <summary>Gets the offset after the last record.</summary>
    public required long EndOffset { get; init; }

    /// <summary>Gets the leader epochs of the records, oldest first.</summary>
    public ImmutableArray<SegmentEpoch> Epochs { get; init; } = [];

    /// <summary>Gets the key of the object that lists the segments; null if there are none.</summary>
    public string? Catalog { get; init; }

    /// <summary>Gets the records after the segments, oldest first.</summary>
    public ImmutableArray<TailPiece> Tail { get; init; } = [];

    /// <summary>Gets the transactions that are open at the end, as a producer snapshot; empty if there are none.</summary>
    public byte[] OpenTransactions { get; init; } = [];

    /// <summary>Gets when the partition had no further committed records; 0 if the backup has never caught up with it.</summary>
    public long SavedAtMs { get; init; }

    /// <summary>Gets how long the description holds.</summary>
    public SavedLogStatus Status { get; init; }

    /// <summary>
    /// Gets a random number that changes whenever records are saved among which some are missing, as after compaction; 0 if it is unknown.
    /// Descriptions with the same one have the same records where their leader epochs agree.
    /// </summary>
    public int Edition { get; init; }

    /// <summary>Gets how far replaced values are removed. Restore points do not record it.</summary>
    public Erasure Erasure { get; init; }

    /// <summary>Gets the key of the partition.</summary>
    public (Uuid TopicId, int Partition) Key => (Partition.TopicId, Partition.Partition);

    /// <summary>Returns whether another description names the same catalog and pieces.</summary>
    public bool HasObjectsOf(SavedLog other) =>
        Catalog == other.Catalog
        && Tail.Select(static piece => (piece.Bundle, piece.Position))
            .SequenceEqual(other.Tail.Select(static piece => (piece.Bundle, piece.Position)));
}

/// <summary>Specifies how long the description of a log holds.</summary>
public enum SavedLogStatus : sbyte
{
    /// <summary>The partition may have got records since <see cref="SavedLog.SavedAtMs"/>.</summary>
    Behind = 0,

    /// <summary>Each later round of the same run confirms the description, unless it replaces it.</summary>
    Current = 1,

    /// <summary>The topic was deleted with these records.</summary>
    Final = 2,
}

/// <summary>
/// Orders the descriptions of a partition. What a former leader still writes never replaces what its successor has written.
/// </summary>
/// <param name="LeaderEpoch">The epoch of the leader that has written the description.</param>
/// <param name="Sequence">Counts the descriptions within the epoch.</param>
public readonly record struct LogVersion(int LeaderEpoch, int Sequence)
{
    /// <summary>Returns whether this version replaces another.</summary>
    public bool IsAfter(LogVersion other) => (LeaderEpoch, Sequence).CompareTo((other.LeaderEpoch, other.Sequence)) > 0;

    /// <summary>Returns the version that a leader gives its next description.</summary>
    public static LogVersion After(LogVersion? last, int leaderEpoch) =>
        new(leaderEpoch, last is { } known && known.LeaderEpoch == leaderEpoch ? known.Sequence + 1 : 0);
}

/// <summary>Represents consecutive batches of a partition within a bundle, which has those of many partitions.</summary>
/// <param name="Bundle">The name of the bundle.</param>
/// <param name="Position">Where the batches begin in it.</param>
/// <param name="SizeBytes">Their size.</param>
/// <param name="Crc">Their CRC-32C. Unlike those of the batches it covers offsets and leader epochs.</param>
/// <param name="StartOffset">The first offset.</param>
/// <param name="EndOffset">The offset after the last one.</param>
/// <param name="OpenTransactions">The transactions that are open at the first offset.</param>
public sealed record TailPiece(
    BundleName Bundle,
    int Position,
    int SizeBytes,
    uint Crc,
    long StartOffset,
    long EndOffset,
    byte[] OpenTransactions
);

/// <summary>Identifies a bundle.</summary>
/// <param name="TimeMs">When the round began that has written it.</param>
/// <param name="Random">Tells apart the bundles of that time.</param>
public readonly record struct BundleName(long TimeMs, long Random);

/// <summary>Represents a segment in the catalog of a partition. Its objects lie as those of the tier do.</summary>
/// <param name="Segment">The segment.</param>
/// <param name="IsTiered">Whether it belongs to the tier, which deletes it too. The others are the backup's own, and follow those.</param>
/// <param name="OpenTransactions">The transactions that are open at the first offset of an own segment.</param>
public sealed record SavedSegment(RemoteSegment Segment, bool IsTiered, byte[] OpenTransactions)
{
    /// <summary>Gets the first offset.</summary>
    public long StartOffset => Segment.StartOffset;

    /// <summary>Gets the offset after the last one.</summary>
    public long EndOffset => Segment.EndOffset + 1;

    /// <summary>Returns whether another entry stands for the same segment with the same owner.</summary>
    public bool IsSame(SavedSegment other) => Segment.Id == other.Segment.Id && IsTiered == other.IsTiered;
}
