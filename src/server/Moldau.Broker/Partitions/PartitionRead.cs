using Moldau.Protocol;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Partitions;

/// <summary>Specifies how a read returns aborted transactions.</summary>
internal enum AbortedLookup
{
    /// <summary>Not at all.</summary>
    None,

    /// <summary>In <see cref="PartitionRead.Aborted"/>.</summary>
    All,

    /// <summary>Through <see cref="PartitionRead.FindAborted"/>, for a reader that may use only a small part of the records.</summary>
    OnDemand,
}

/// <summary>Returns the aborted transactions in a part of a read, ordered by their markers; null if they cannot be looked up.</summary>
/// <param name="from">The first offset.</param>
/// <param name="before">The offset after the last one.</param>
/// <param name="mayBlock">Whether the search may wait for the disk.</param>
/// <param name="error">Why the result is null; NONE if the search has to wait for the disk and may not.</param>
internal delegate IReadOnlyList<AbortedTransaction>? AbortedSearch(long from, long before, bool mayBlock, out ErrorCode error);

/// <summary>Specifies what to read of a partition.</summary>
/// <param name="From">The first offset. The batch that contains it is returned completely.</param>
/// <param name="End">The offset before which the result ends.</param>
/// <param name="MaxBytes">The maximum size. The result may end within a batch, but never within the first one.</param>
/// <param name="AtLeastOneBatch">Whether the first batch is returned even if it is larger. Otherwise the result is empty then.</param>
/// <param name="Aborted">How aborted transactions are returned.</param>
internal readonly record struct ReadRange(
    long From,
    long End,
    int MaxBytes,
    bool AtLeastOneBatch = true,
    AbortedLookup Aborted = AbortedLookup.None
)
{
    /// <summary>Gets whether the batches are validated even if they are in the page cache, for a reader that builds on them.</summary>
    public bool IsValidated { get; init; }

    /// <summary>
    /// Gets whether the result begins after the gap batches at its offset, if another batch follows them. A response with only such a
    /// batch makes kafkajs stall and kafka-python 2.0 fail.
    /// </summary>
    public bool SkipsGaps { get; init; }
}

/// <summary>Represents the result of a read.</summary>
/// <param name="Error">NONE, or why there are no records.</param>
/// <param name="Records">A region of a file, which stays open until it is sent or <see cref="Release"/> is called.</param>
/// <param name="LogStart">The log start offset at the time of the read.</param>
internal readonly record struct PartitionRead(ErrorCode Error, RecordBytes Records, long LogStart) : IDisposable
{
    /// <summary>Gets the aborted transactions that reach into the records, with <see cref="AbortedLookup.All"/>.</summary>
    public IReadOnlyList<AbortedTransaction>? Aborted { get; init; }

    /// <summary>Gets the search for aborted transactions, with <see cref="AbortedLookup.OnDemand"/>.</summary>
    public AbortedSearch? FindAborted { get; init; }

    /// <summary>Gets whether the result is a gap batch that reaches the end of the range, with <see cref="ReadRange.SkipsGaps"/>.</summary>
    public bool IsLastGap { get; init; }

    /// <summary>Returns a result without records.</summary>
    public static PartitionRead Failed(ErrorCode error, long logStart) => new(error, RecordBytes.Empty, logStart);

    /// <summary>Releases the region of records that will not be sent.</summary>
    public void Release() => Records.Region?.File.Release();

    void IDisposable.Dispose() => Release();
}
