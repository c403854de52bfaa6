using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering;

/// <summary>Describes one copy of a segment in the tier. Each attempt to copy a segment has an id of its own.</summary>
public sealed record RemoteSegment
{
    /// <summary>Gets the partition.</summary>
    public required RemotePartition Partition { get; init; }

    /// <summary>Gets the id of the copy.</summary>
    public required Uuid Id { get; init; }

    /// <summary>Gets the base offset.</summary>
    public required long StartOffset { get; init; }

    /// <summary>Gets the last offset, which belongs to the segment.</summary>
    public required long EndOffset { get; init; }

    /// <summary>Gets the largest timestamp of its records, or the time of its file if they have none.</summary>
    public required long MaxTimestampMs { get; init; }

    /// <summary>Gets the size of its records, before any compression by the tier.</summary>
    public required int SizeBytes { get; init; }

    /// <summary>Gets the leader epochs of its records, oldest first. The first begins at or after <see cref="StartOffset"/>.</summary>
    public required ImmutableArray<SegmentEpoch> Epochs { get; init; }

    /// <summary>Gets the broker that changed <see cref="State"/> last.</summary>
    public int BrokerId { get; init; }

    /// <summary>Gets when <see cref="State"/> changed last.</summary>
    public long EventTimeMs { get; init; }

    /// <summary>Gets what the storage manager that made the copy has noted about it; null if nothing.</summary>
    public byte[]? CustomMetadata { get; init; }

    /// <summary>Gets whether it is known that no transaction is aborted in the segment (KIP-1058).</summary>
    public bool IsTransactionIndexEmpty { get; init; }

    /// <summary>Gets how far the copy or its deletion has come.</summary>
    public RemoteSegmentState State { get; init; }
}

/// <summary>Represents a leader epoch and its first offset in a segment.</summary>
public readonly record struct SegmentEpoch(int Epoch, long StartOffset);

/// <summary>Specifies the state of a remote segment, with Kafka's numbers.</summary>
public enum RemoteSegmentState
{
    /// <summary>The upload has begun. It may have failed.</summary>
    CopyStarted = 0,

    /// <summary>All objects are in the store. Only such a segment is read.</summary>
    CopyFinished = 1,

    /// <summary>The deletion of its objects has begun.</summary>
    DeleteStarted = 2,

    /// <summary>Its objects are gone.</summary>
    DeleteFinished = 3,
}
