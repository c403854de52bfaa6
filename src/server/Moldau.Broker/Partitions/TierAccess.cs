using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Tells which part of a log only the tier has.</summary>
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
}
