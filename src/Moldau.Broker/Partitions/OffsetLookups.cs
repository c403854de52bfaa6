using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>The negative timestamps with which ListOffsets selects an offset.</summary>
internal static class SpecialOffsets
{
    /// <summary>The log end.</summary>
    public const long Latest = -1;

    /// <summary>The log start.</summary>
    public const long Earliest = -2;

    /// <summary>The first record with the largest timestamp (KIP-734).</summary>
    public const long MaxTimestamp = -3;

    /// <summary>The first offset on the disk of the node (KIP-405).</summary>
    public const long EarliestLocal = -4;

    /// <summary>The last offset in the tier (KIP-1005).</summary>
    public const long LatestTiered = -5;

    /// <summary>The first offset that is not in the tier yet (KIP-1023).</summary>
    public const long EarliestPendingUpload = -6;
}

/// <summary>Represents the result of the search for an offset.</summary>
/// <param name="Error">NONE, or why the partition cannot be searched.</param>
/// <param name="Found">The offset; null if there is none.</param>
internal readonly record struct FoundOffset(ErrorCode Error, TimestampedOffset? Found);

/// <summary>Finds offsets in a log and its tier. Searches by timestamp read files, and run on the threads of the log directory.</summary>
internal static class OffsetLookups
{
    private static readonly FoundOffset Unreachable = new(TierAccess.Unreachable, null);

    /// <inheritdoc cref="PartitionReader.FindOffsetAsync"/>
    public static ValueTask<FoundOffset> FindAsync(
        PartitionLog log,
        IRemotePart? remote,
        long timestamp,
        DirectoryThreads threads,
        CancellationToken cancellation
    ) =>
        timestamp switch
        {
            SpecialOffsets.Latest => new(Found(new TimestampedOffset(-1, log.LogEndOffset, log.LatestEpoch))),
            SpecialOffsets.Earliest => new(Found(log.EarliestOffset)),
            SpecialOffsets.EarliestLocal => new(At(log, log.LocalStartOffset)),
            SpecialOffsets.LatestTiered or SpecialOffsets.EarliestPendingUpload => new(EndOfTier(log, remote, timestamp)),
            _ => new(SearchAsync(log, remote, timestamp, threads, cancellation)),
        };

    private static FoundOffset Found(TimestampedOffset? offset) => new(ErrorCode.None, offset);

    private static FoundOffset At(PartitionLog log, long offset) =>
        Found(new TimestampedOffset(-1, (Offset)offset, log.EpochForOffset((Offset)offset)));

    // As in Kafka, offset -1 says that there is none.
    private static FoundOffset EndOfTier(PartitionLog log, IRemotePart? remote, long timestamp)
    {
        if (!log.Config.IsTiered)
            return At(log, -1);
        if (remote?.HighestOffset is not { } highest)
            return Unreachable;
        if (timestamp == SpecialOffsets.LatestTiered)
            return At(log, highest);
        long start = log.LogStartOffset;
        return At(log, highest < 0 && log.HasColdRecords() ? -1 : Math.Max(highest + 1, start));
    }

    // The disk is searched first, although a record in the tier wins: the other way round, a segment could be copied and removed between
    // the two searches, and neither would find it.
    private static async Task<FoundOffset> SearchAsync(
        PartitionLog log,
        IRemotePart? remote,
        long timestamp,
        DirectoryThreads threads,
        CancellationToken cancellation
    )
    {
        FoundOffset local = await SearchLocalAsync(log, timestamp, threads);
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

    private static async Task<FoundOffset> SearchLocalAsync(PartitionLog log, long timestamp, DirectoryThreads threads)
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
