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
