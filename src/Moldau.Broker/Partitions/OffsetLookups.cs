using Moldau.Broker.Scheduling;
using Moldau.Protocol;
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

/// <summary>Finds offsets in a log. Searches by timestamp read files, and run on the threads of the log directory.</summary>
internal static class OffsetLookups
{
    /// <inheritdoc cref="IPartition.FindOffsetAsync"/>
    public static ValueTask<FoundOffset> FindAsync(PartitionLog log, long timestamp, DirectoryThreads threads) =>
        timestamp switch
        {
            SpecialOffsets.Latest => new(Found(new TimestampedOffset(-1, log.LogEndOffset, log.LatestEpoch))),
            SpecialOffsets.Earliest or SpecialOffsets.EarliestLocal => new(Found(log.EarliestOffset)),
            SpecialOffsets.LatestTiered or SpecialOffsets.EarliestPendingUpload => new(Found(null)),
            _ => new(SearchLocalAsync(log, timestamp, threads)),
        };

    private static FoundOffset Found(TimestampedOffset? offset) => new(ErrorCode.None, offset);

    private static async Task<FoundOffset> SearchLocalAsync(PartitionLog log, long timestamp, DirectoryThreads threads)
    {
        TimestampedOffset? found = null;
        ErrorCode error = ErrorCode.None;
        await threads.RunAsync(log.Directory.Path, () =>
            found =
                timestamp == SpecialOffsets.MaxTimestamp
                    ? log.OffsetOfMaxTimestamp(out error)
                    : log.OffsetForTimestamp(timestamp, out error)
        );
        return new FoundOffset(error, found);
    }
}
