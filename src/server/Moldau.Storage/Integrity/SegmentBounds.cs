using Moldau.Storage.Epochs;

namespace Moldau.Storage.Integrity;

/// <summary>Contains what is known about a file of batches apart from its bytes.</summary>
/// <param name="BaseOffset">The lowest offset that a batch may have.</param>
/// <param name="NextOffset">The offset after the highest one; <see cref="long.MaxValue"/> if it is not known.</param>
/// <param name="Size">The size that the file should have.</param>
public readonly record struct SegmentBounds(long BaseOffset, long NextOffset, int Size)
{
    /// <summary>Gets the leader epochs of the log; null if batches are compared with their neighbours only.</summary>
    public IReadOnlyList<EpochStart>? Epochs { get; init; }

    /// <summary>Gets the offset below which <see cref="Epochs"/> is complete. After a crash it may lack the latest epochs.</summary>
    public long EpochsEnd { get; init; } = long.MaxValue;

    /// <summary>
    /// Gets the offset below which the last batch may follow the first gap of offsets. No successor confirms the base offset of that batch.
    /// </summary>
    public long GapsEnd { get; init; } = long.MaxValue;

    /// <summary>Gets whether <see cref="GapsEnd"/> holds for later gaps too. Only a follower appends after one, and can fetch the batch again.</summary>
    public bool IsGapsEndExact { get; init; }

    /// <summary>Gets whether the log may be compacted. Otherwise a first gap does not pass before a batch that is followed by damage.</summary>
    public bool IsCompacted { get; init; } = true;

    /// <summary>Gets the offset after the last batch of a closed segment, as the manifest records it; null if it is not known.</summary>
    internal long? RecordedEnd { get; init; }

    /// <summary>Gets the offset below which the cleaner has worked; -1 if it is not known to have.</summary>
    public long CleanedTo { get; init; } = -1;

    /// <summary>
    /// Gets the known damage, also that of the last run. No gap ends within it. A batch may follow a gap at the end of damage without bytes.
    /// At the end of other damage, such a batch would be the damaged one with a raised base offset.
    /// </summary>
    internal IReadOnlyList<KnownDamage> Damaged { get; init; } = [];

    /// <summary>Gets a function that returns the position of the first index entry at or after a position, or -1; null without an index.</summary>
    public Func<int, int>? IndexedPosition { get; init; }
}
