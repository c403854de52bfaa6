using Microsoft.Extensions.Logging;
using Moldau.Tiering;

namespace Moldau.Broker;

/// <summary>Defines the log messages about tiered storage and the object store.</summary>
internal static partial class TieringLogMessages
{
    [LoggerMessage(
        840,
        LogLevel.Error,
        "The copy of {Partition} with the offsets {From} to {To} is damaged in tiered storage. This node keeps the records until they have been copied again: {Reason}"
    )]
    public static partial void CopyDamaged(this ILogger logger, RemotePartition partition, long from, long to, string reason);

    [LoggerMessage(
        841,
        LogLevel.Warning,
        "The time or transaction index of the segment of {Partition} at offset {From} lacks entries. The segment is copied again, with what its batches show"
    )]
    public static partial void CopyMisdescribed(this ILogger logger, RemotePartition partition, long from);

    [LoggerMessage(4520, LogLevel.Warning, "A download for cold reads has failed ({Times} since the last warning). {Cause}")]
    public static partial void ColdDownloadFailed(this ILogger logger, string cause, int times);

    [LoggerMessage(
        4521,
        LogLevel.Warning,
        "A file of the cache of cold reads in {Folder} could not be read or deleted: {Cause} ({Times} times since the last warning)"
    )]
    public static partial void ColdCacheFailed(this ILogger logger, string folder, string cause, int times);

    [LoggerMessage(
        4522,
        LogLevel.Warning,
        "{Count} cold reads wait for space in {Folder}, whose {Bytes} bytes are all in use by other readers. Make the cache larger, or free space on its disk"
    )]
    public static partial void ColdCacheFull(this ILogger logger, int count, string folder, long bytes);

    [LoggerMessage(
        4550,
        LogLevel.Warning,
        "Tiered storage waits for __remote_log_metadata: {Reason}. Retrying ({Times} failures since the last warning)"
    )]
    public static partial void RemoteMetadataWaits(this ILogger logger, string reason, int times);

    [LoggerMessage(
        4551,
        LogLevel.Warning,
        "The records of __remote_log_metadata-{Partition} before offset {Offset} are deleted. A node that starts does not find the tiered "
            + "segments that they describe. The topic's retention must be longer than that of every tiered topic"
    )]
    public static partial void RemoteMetadataStartMoved(this ILogger logger, int partition, long offset);

    [LoggerMessage(4552, LogLevel.Debug, "Offset {Offset} of __remote_log_metadata-{Partition} changes no state: {Detail}")]
    public static partial void RemoteMetadataRecordIgnored(this ILogger logger, int partition, long offset, string detail);

    [LoggerMessage(
        4553,
        LogLevel.Error,
        "Offset {Offset} of __remote_log_metadata-{Partition} is skipped: {Detail} (records since the last message: {Times}). Only brokers may "
            + "write to this topic"
    )]
    public static partial void RemoteMetadataRecordUnreadable(this ILogger logger, int partition, long offset, string detail, int times);

    [LoggerMessage(
        4554,
        LogLevel.Error,
        "The leader of __remote_log_metadata-{Partition} lacks committed records before offset {Offset}, as after an unclean election. The "
            + "partition is read again; tiered segments that only those records describe can no longer be read"
    )]
    public static partial void RemoteMetadataDiverged(this ILogger logger, int partition, long offset);

    [LoggerMessage(
        4555,
        LogLevel.Error,
        "__remote_log_metadata was deleted, or has another number of partitions. The tiered segments that it described can no longer be read"
    )]
    public static partial void RemoteMetadataTopicReplaced(this ILogger logger);

    [LoggerMessage(4580, LogLevel.Information, "Node {NodeId} uses the object store {Address}")]
    public static partial void UsingStore(this ILogger logger, int nodeId, string address);

    [LoggerMessage(
        4581,
        LogLevel.Warning,
        "The node starts although its object store cannot be reached, and uses it when it answers: {Reason}"
    )]
    public static partial void StoreUnreachable(this ILogger logger, string reason);

    [LoggerMessage(4582, LogLevel.Error, "Node {NodeId} does not start with this object store: {Reason}")]
    public static partial void StoreRefused(this ILogger logger, int nodeId, string reason);

    [LoggerMessage(4601, LogLevel.Debug, "Copied the offsets {First} to {Last} of {Partition} to tiered storage, {Bytes} bytes")]
    public static partial void SegmentCopied(this ILogger logger, RemotePartition partition, long first, long last, int bytes);

    [LoggerMessage(4602, LogLevel.Information, "Retention has moved the start of the tiered partition {Partition} to offset {Start}")]
    public static partial void TierRetained(this ILogger logger, RemotePartition partition, long start);

    [LoggerMessage(
        4603,
        LogLevel.Warning,
        "{Partition} now starts at offset {Available}, not at {Start}: neither the disk nor tiered storage has the records in between. "
            + "That is expected if an earlier leader has just deleted them"
    )]
    public static partial void TierLacksStart(this ILogger logger, RemotePartition partition, long start, long available);

    [LoggerMessage(
        9208,
        LogLevel.Warning,
        "__remote_log_metadata had lost {Count} segments of {Partition}. They were found in the object store, and are recorded again"
    )]
    public static partial void ForgottenSegmentsRecorded(this ILogger logger, RemotePartition partition, int count);

    [LoggerMessage(
        4604,
        LogLevel.Information,
        "Deleted {Segments} segments of {Partition} from tiered storage: its topic is deleted, or no longer tiered"
    )]
    public static partial void OrphanedSegmentsDeleted(this ILogger logger, RemotePartition partition, int segments);

    [LoggerMessage(
        4605,
        LogLevel.Information,
        "The replica of {Partition} has taken epochs and producers from tiered storage, and copies the log of broker {Leader} from offset {Offset} on"
    )]
    public static partial void StartedFromTier(this ILogger logger, RemotePartition partition, int leader, long offset);

    [LoggerMessage(
        4606,
        LogLevel.Warning,
        "It is not known yet whether the object store belongs to this cluster: {Reason}. Nothing is written to it until then"
    )]
    public static partial void StoreOwnerUnknown(this ILogger logger, string reason);

    [LoggerMessage(4740, LogLevel.Warning, "The next start will not notice an object store whose volume is not mounted: {Reason}")]
    public static partial void StoreClaimNotRemembered(this ILogger logger, string reason);
}
