namespace Moldau.Client.Consuming;

/// <summary>Describes records that were no longer in the log when a consumer reached them. Markers and aborted records are no gap.</summary>
/// <param name="Offset">The position at which the consumer has missed a record.</param>
/// <param name="IsCompacted">
/// Whether compaction has removed the record. Otherwise the position was not in the log, because of retention or a truncation.
/// </param>
/// <param name="LogStart">The log start offset as of the last fetch; -1 if it is unknown.</param>
internal readonly record struct LogGap(long Offset, bool IsCompacted, long LogStart);
