using Moldau.Protocol;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents the records of a partition below the start of its local log. No method blocks, and none throws for a failure of the store.
/// A cancellation ends only the caller's wait: the download goes on, so that the next call finds its result. The call then
/// throws <see cref="OperationCanceledException"/>. Searches leave out the records below the start of the log.
/// </summary>
internal interface IRemotePart
{
    /// <summary>Gets the last offset that is in the tier: -1 if there is none, null while the metadata of the tier is not known.</summary>
    long? HighestOffset { get; }

    /// <summary>Reads batches of one segment, from the one that has an offset. Completes at once if they are in the cache.</summary>
    /// <param name="range">What to read. It begins between the start of the log and that of its local part.</param>
    /// <param name="cancellation">Ends the wait.</param>
    ValueTask<RemoteRead> ReadAsync(ReadRange range, CancellationToken cancellation);

    /// <summary>Returns the first record in the tier at or after a timestamp, or a logged error after which clients try again.</summary>
    Task<FoundOffset> FindByTimeAsync(long timestampMs, CancellationToken cancellation);

    /// <summary>Returns the first record with the largest timestamp in the tier. Errors as <see cref="FindByTimeAsync"/>.</summary>
    Task<FoundOffset> FindLargestTimestampAsync(CancellationToken cancellation);
}

/// <summary>Represents the result of a read from the tier.</summary>
/// <param name="Error">NONE, OFFSET_OUT_OF_RANGE, CORRUPT_MESSAGE for lost records, or an error after which clients try again.</param>
/// <param name="Records">
/// A region of the cache, which the caller releases once. It may end within a batch, but not within the first.
/// </param>
/// <param name="Aborted">The aborted transactions in the batches, wherever their markers are, if they were wanted.</param>
internal readonly record struct RemoteRead(ErrorCode Error, RecordBytes Records, IReadOnlyList<AbortedTransaction> Aborted);
