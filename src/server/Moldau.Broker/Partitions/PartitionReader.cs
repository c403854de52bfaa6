using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Partitions;

/// <summary>Reads the records of a partition, wherever they are, and finds its offsets. Thread-safe.</summary>
/// <remarks>
/// A method that returns a <see cref="ValueTask"/> completes at once and allocates nothing if the page cache has what it needs. Otherwise
/// the partition continues on the threads of its disk, of which the caller's <see cref="DirectoryThreads"/> are its API's share.
/// </remarks>
internal sealed class PartitionReader(HostedPartition partition)
{
    private static readonly FoundOffset Unreachable = new(TierAccess.Unreachable, null);

    private readonly PartitionLog log = partition.Log;

    /// <summary>
    /// Gets whether only a confirmed leader may tell the end. Registries read up to the end of their topic before they answer, and with an
    /// old end they would deny ids that others have issued.
    /// </summary>
    public bool NeedsConfirmedEnd => partition.Name.Topic == RegistryTopic.Name;

    /// <summary>
    /// Reads batches that are on this node. Errors: OFFSET_MOVED_TO_TIERED_STORAGE (<see cref="ReadTierAsync"/> has them),
    /// OFFSET_OUT_OF_RANGE, KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE, NOT_LEADER_OR_FOLLOWER.
    /// </summary>
    public ValueTask<PartitionRead> ReadAsync(in ReadRange range) => LocalReads.ReadAsync(log, range);

    /// <summary>Reads as <see cref="ReadAsync"/> does, for a caller whose thread may wait for the disk.</summary>
    public PartitionRead ReadBlocking(in ReadRange range) => LocalReads.ReadBlocking(log, range);

    /// <summary>
    /// Reads batches that only the tier has, which may take as long as the store does (see <see cref="TierRead"/>). Errors:
    /// OFFSET_OUT_OF_RANGE if the log start has passed them, REQUEST_TIMED_OUT after a cancellation, and others after which clients try
    /// again.
    /// </summary>
    public async ValueTask<PartitionRead> ReadTierAsync(ReadRange range, CancellationToken cancellation)
    {
        if (partition.Remote is not { } remote)
            return PartitionRead.Failed(TierAccess.Unreachable, log.LogStartOffset);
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

    /// <summary>Returns the bytes between two offsets, for fetches with a minimum size. Cold records reach any minimum.</summary>
    public long BytesBetween(long from, long to) =>
        from < to && log.IsOnlyInTier(from) ? int.MaxValue : log.BytesBetween((Offset)from, (Offset)to);

    /// <summary>Returns the leader epoch of the record before an offset, or the first epoch if that is deleted; -1 if there never was one.</summary>
    public LeaderEpoch EpochBefore(long offset) =>
        offset == 0 ? LeaderEpoch.None : log.EpochForOffset((Offset)Math.Max(offset - 1, partition.LogStartOffset));

    /// <inheritdoc cref="PartitionLog.EndOffsetForEpoch"/>
    public EpochStart? EndOffsetForEpoch(LeaderEpoch epoch) => log.EndOffsetForEpoch(epoch);

    /// <summary>Finds the first record at or after a timestamp, or one of the <see cref="SpecialOffsets"/>, committed or not.</summary>
    /// <remarks>The cancellation ends the wait for the tier, with REQUEST_TIMED_OUT.</remarks>
    public ValueTask<FoundOffset> FindOffsetAsync(long timestamp, DirectoryThreads threads, CancellationToken cancellation) =>
        timestamp switch
        {
            SpecialOffsets.Latest => new(Found(new TimestampedOffset(-1, log.LogEndOffset, log.LatestEpoch))),
            SpecialOffsets.Earliest => new(Found(log.EarliestOffset)),
            SpecialOffsets.EarliestLocal => new(At(log.LocalStartOffset)),
            SpecialOffsets.LatestTiered or SpecialOffsets.EarliestPendingUpload => new(EndOfTier(timestamp)),
            _ => new(SearchAsync(timestamp, threads, cancellation)),
        };

    private static PartitionRead ResultOf(in RemoteRead read, in ReadRange range, long logStart)
    {
        // The metadata of the tier and the start of this replica arrive separately. Only the start says that records are deleted.
        if (read.Error == ErrorCode.OffsetOutOfRange && range.From >= logStart)
            return PartitionRead.Failed(TierAccess.Unreachable, logStart);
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

    private static FoundOffset Found(TimestampedOffset? offset) => new(ErrorCode.None, offset);

    private FoundOffset At(long offset) => Found(new TimestampedOffset(-1, (Offset)offset, log.EpochForOffset((Offset)offset)));

    // As in Kafka, offset -1 says that there is none.
    private FoundOffset EndOfTier(long timestamp)
    {
        if (!log.Config.IsTiered)
            return At(-1);
        if (partition.Remote?.HighestOffset is not { } highest)
            return Unreachable;
        if (timestamp == SpecialOffsets.LatestTiered)
            return At(highest);
        long start = log.LogStartOffset;
        return At(highest < 0 && log.HasColdRecords() ? -1 : Math.Max(highest + 1, start));
    }

    // The disk is searched first, although a record in the tier wins: the other way round, a segment could be copied and removed between
    // the two searches, and neither would find it.
    private async Task<FoundOffset> SearchAsync(long timestamp, DirectoryThreads threads, CancellationToken cancellation)
    {
        IRemotePart? remote = partition.Remote;
        FoundOffset local = await SearchLocalAsync(timestamp, threads);
        if (local.Error != ErrorCode.None || !log.HasColdRecords())
            return local;
        FoundOffset tiered = remote is null ? Unreachable : await SearchTierAsync(remote, timestamp, cancellation);
        if (tiered.Error != ErrorCode.None || local.Found is not { } near)
            return tiered;
        if (tiered.Found is not { } far)
            return local;
        if (timestamp == SpecialOffsets.MaxTimestamp && far.TimestampMs != near.TimestampMs)
            return far.TimestampMs > near.TimestampMs ? tiered : local;
        return far.Offset < near.Offset ? tiered : local;
    }

    private static async Task<FoundOffset> SearchTierAsync(IRemotePart remote, long timestamp, CancellationToken cancellation)
    {
        try
        {
            return timestamp == SpecialOffsets.MaxTimestamp
                ? await remote.FindLargestTimestampAsync(cancellation)
                : await remote.FindByTimeAsync(timestamp, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return new FoundOffset(ErrorCode.RequestTimedOut, null);
        }
    }

    private async Task<FoundOffset> SearchLocalAsync(long timestamp, DirectoryThreads threads)
    {
        TimestampedOffset? found = null;
        ErrorCode error = ErrorCode.None;
        await log.Directory.Memory.DecompressAsync(
            search => threads.RunAsync(log.Directory.Path, search),
            () =>
                found =
                    timestamp == SpecialOffsets.MaxTimestamp
                        ? log.OffsetOfMaxTimestamp(out error)
                        : log.OffsetForTimestamp(timestamp, out error)
        );
        return new FoundOffset(error, found);
    }
}
