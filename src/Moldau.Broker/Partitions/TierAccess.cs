using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Partitions;

/// <summary>Reads the part of a log that only the tier has.</summary>
internal static class TierAccess
{
    /// <summary>
    /// The error for records that exist but cannot be reached. Clients try again; after OFFSET_OUT_OF_RANGE they would skip the records.
    /// </summary>
    public const ErrorCode Unreachable = ErrorCode.ReplicaNotAvailable;

    /// <summary>Returns whether an offset lies between the start of a log and that of its local part.</summary>
    /// <remarks>The local start is read first, so that an offset that both starts pass meanwhile does not count.</remarks>
    public static bool IsOnlyInTier(this PartitionLog log, long offset) => offset < log.LocalStartOffset && offset >= log.LogStartOffset;

    /// <summary>Returns whether a log has records that only the tier has.</summary>
    public static bool HasColdRecords(this PartitionLog log) => log.LocalStartOffset > log.LogStartOffset;

    /// <inheritdoc cref="PartitionReader.ReadTierAsync"/>
    public static async ValueTask<PartitionRead> ReadAsync(
        PartitionLog log,
        IRemotePart? remote,
        ReadRange range,
        CancellationToken cancellation
    )
    {
        if (remote is null)
            return PartitionRead.Failed(Unreachable, log.LogStartOffset);
        try
        {
            RemoteRead read = await remote.ReadAsync(range, cancellation);
            return ResultOf(read, range, log.LogStartOffset);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return PartitionRead.Failed(ErrorCode.RequestTimedOut, log.LogStartOffset);
        }
    }

    private static PartitionRead ResultOf(in RemoteRead read, in ReadRange range, long logStart)
    {
        // The metadata of the tier and the start of this replica arrive separately. Only the start says that records are deleted.
        if (read.Error == ErrorCode.OffsetOutOfRange && range.From >= logStart)
            return PartitionRead.Failed(Unreachable, logStart);
        if (read.Error != ErrorCode.None)
            return PartitionRead.Failed(read.Error, logStart);
        return new PartitionRead(ErrorCode.None, read.Records, logStart)
        {
            Aborted = range.Aborted == AbortedLookup.All ? read.Aborted : null,
            FindAborted = range.Aborted == AbortedLookup.OnDemand ? SearchIn(read.Aborted) : null,
        };
    }

    private static AbortedSearch SearchIn(IReadOnlyList<AbortedTransaction> all) =>
        (long from, long before, bool _, out ErrorCode error) =>
        {
            error = ErrorCode.None;
            return [.. all.Where(each => each.LastOffset >= from && each.FirstOffset < before).OrderBy(static each => each.LastOffset)];
        };
}
