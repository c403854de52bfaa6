using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Storage.Integrity;

namespace Moldau.Storage;

/// <summary>
/// Defines the log messages of this project. Lost or endangered data is logged as an error. The names of the methods are the event names,
/// and the event ids are derived from them.
/// </summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        100,
        LogLevel.Debug,
        "Log directory {Directory} is offline: nothing in it is written or acknowledged until the node is restarted"
    )]
    public static partial void DirectoryFailed(ILogger logger, Exception cause, string directory);

    [LoggerMessage(199, LogLevel.Warning, "The failure of {Directory} is not recorded, so the next start will not know of it: {Reason}")]
    public static partial void FailureNotMarked(ILogger logger, string directory, string reason);

    [LoggerMessage(860, LogLevel.Information, "Scrub {Pass} of log directory {Directory} has ended: {Bytes} bytes, {Findings} findings")]
    public static partial void ScrubEnded(ILogger logger, long pass, string directory, long bytes, long findings);

    [LoggerMessage(861, LogLevel.Warning, "The scrubber skips the rest of {Path} in this pass: {Reason}")]
    public static partial void ScrubSkipped(ILogger logger, string path, string reason);

    [LoggerMessage(862, LogLevel.Error, "{Path} cannot be read at byte {Position}, which counts as damage there: {Reason}")]
    public static partial void BlockUnreadable(ILogger logger, string path, long position, string reason);

    [LoggerMessage(863, LogLevel.Warning, "The position of the scrubber in log directory {Directory} was not stored: {Reason}")]
    public static partial void ScrubNotSaved(ILogger logger, string directory, string reason);

    [LoggerMessage(
        101,
        LogLevel.Error,
        "The volume of log directory {Directory} is full, with {FreeBytes} bytes free: records of producers are refused until there is space. Delete topics, reduce "
            + "retention.ms or retention.bytes, or enlarge the volume. No restart is needed"
    )]
    public static partial void VolumeFull(ILogger logger, string directory, long freeBytes);

    [LoggerMessage(
        102,
        LogLevel.Information,
        "The volume of log directory {Directory} has space again, with {FreeBytes} bytes free: records are accepted"
    )]
    public static partial void VolumeHasRoom(ILogger logger, string directory, long freeBytes);

    [LoggerMessage(
        103,
        LogLevel.Warning,
        "File descriptors or memory are missing. Failed operations in log directory {Directory} are retried: {Reason}. Raise the limit of open files (ulimit -n)"
    )]
    public static partial void Shortage(ILogger logger, string directory, string reason);

    [LoggerMessage(
        104,
        LogLevel.Error,
        "{Partition}: records cannot be read. Check the log with 'moldau log verify'; another replica may be intact"
    )]
    public static partial void Unreadable(ILogger logger, Exception cause, TopicPartition partition);

    [LoggerMessage(
        900,
        LogLevel.Error,
        "{Partition} is corrupt in {Folder}: {Range}. These records are not served until they are repaired"
    )]
    public static partial void SegmentDamaged(ILogger logger, TopicPartition partition, string folder, DamagedRange range);

    [LoggerMessage(901, LogLevel.Warning, "{Partition}: the damaged bytes of {File} could not be kept in the quarantine: {Reason}")]
    public static partial void NotQuarantined(ILogger logger, TopicPartition partition, string file, string reason);

    [LoggerMessage(902, LogLevel.Error, "{File} is corrupt: {Problem}; {Remedy}")]
    public static partial void FileDamaged(ILogger logger, string file, string problem, string remedy);

    [LoggerMessage(903, LogLevel.Warning, "{File} was corrupt and is repaired: {Problem}; {Remedy}")]
    public static partial void FileRepaired(ILogger logger, string file, string problem, string remedy);

    [LoggerMessage(
        105,
        LogLevel.Warning,
        "{Partition}: segment {Segment} ends at offset {Offset}: {Bytes} bytes after it are incomplete or damaged and were truncated"
    )]
    public static partial void LogTruncated(ILogger logger, TopicPartition partition, long segment, long offset, int bytes);

    [LoggerMessage(
        106,
        LogLevel.Information,
        "{Partition}: segment {Segment} ends at offset {Offset}; {Bytes} preallocated or unwritten bytes after it were truncated"
    )]
    public static partial void TailOfZeros(ILogger logger, TopicPartition partition, long segment, long offset, int bytes);

    [LoggerMessage(
        107,
        LogLevel.Warning,
        "{Partition}: the unflushed log ends at offset {End} and continues at {Next}: the records in between are lost, and the log was truncated before the gap"
    )]
    public static partial void SegmentsNotContiguous(ILogger logger, TopicPartition partition, long end, long next);

    [LoggerMessage(
        108,
        LogLevel.Information,
        "{Partition}: the offsets of segment {Segment} exceed the range of one segment. The segment was split, and the log continues in segment {Next}"
    )]
    public static partial void SegmentSplit(ILogger logger, TopicPartition partition, long segment, long next);

    [LoggerMessage(174, LogLevel.Warning, "{Partition}: the manifest is outdated: {Evidence}. The segments are recorded as they are")]
    public static partial void ManifestOutdated(ILogger logger, TopicPartition partition, string evidence);

    [LoggerMessage(176, LogLevel.Information, "Another program has written the checkpoints, so all segments are recorded as they are")]
    public static partial void Adopting(ILogger logger);

    [LoggerMessage(175, LogLevel.Information, "{Partition}: deleted {Count} segments below offset {First}, which were removed before")]
    public static partial void RemovalCompleted(ILogger logger, TopicPartition partition, int count, long first);

    [LoggerMessage(109, LogLevel.Information, "{Partition}: the indexes of segment {Segment} are missing or damaged and are rebuilt")]
    public static partial void IndexRebuilt(ILogger logger, TopicPartition partition, long segment);

    [LoggerMessage(
        110,
        LogLevel.Error,
        "{Partition}: files are missing: the log should start at offset {Start} and ends at {End}. It was reset and starts empty at {Start}"
    )]
    public static partial void LogStartsBehindEnd(ILogger logger, TopicPartition partition, long start, long end);

    [LoggerMessage(112, LogLevel.Warning, "{Path} could not be deleted. Delete it by hand if it takes space")]
    public static partial void NotRemoved(ILogger logger, Exception cause, string path);

    [LoggerMessage(150, LogLevel.Information, "{Path} is still in use and is deleted later: {Reason}")]
    public static partial void RemovalPostponed(ILogger logger, string path, string reason);

    [LoggerMessage(
        151,
        LogLevel.Warning,
        "Another program holds a file in log directory {Directory}, or a permission is missing: {Reason}. Exclude the directory from virus scanners, backups and indexing"
    )]
    public static partial void FileInUse(ILogger logger, string directory, string reason);

    [LoggerMessage(
        152,
        LogLevel.Warning,
        "{Directory} cannot be flushed: its file system has no such flush, or the user may not write it. Renames are written through from now on, but a power failure may lose new files in such folders. Use a local NTFS volume"
    )]
    public static partial void FolderNotFlushed(ILogger logger, string directory);

    [LoggerMessage(113, LogLevel.Warning, "{Path} is not the folder of a log and is ignored")]
    public static partial void ForeignFolder(ILogger logger, string path);

    [LoggerMessage(114, LogLevel.Information, "{Directory}: {Count} logs opened in {Milliseconds} ms {Stop}")]
    public static partial void DirectoryOpened(ILogger logger, string directory, int count, long milliseconds, string stop);

    [LoggerMessage(115, LogLevel.Information, "{Partition}: {Count} segments were removed by retention")]
    public static partial void Retained(ILogger logger, TopicPartition partition, int count);

    [LoggerMessage(116, LogLevel.Information, "{Partition} was moved from {From} to {To}")]
    public static partial void Moved(ILogger logger, TopicPartition partition, string from, string to);

    [LoggerMessage(117, LogLevel.Error, "{Partition} cannot be moved to {Directory} and stays in its directory")]
    public static partial void MoveFailed(ILogger logger, Exception cause, TopicPartition partition, string directory);

    [LoggerMessage(
        118,
        LogLevel.Information,
        "{Folder} is the incomplete copy of a log in another directory, or was never used, and is deleted"
    )]
    public static partial void CopyDiscarded(ILogger logger, string folder);

    [LoggerMessage(119, LogLevel.Information, "{Folder} was the complete copy of a log whose move was interrupted, and has become the log")]
    public static partial void CopyPromoted(ILogger logger, string folder);

    [LoggerMessage(
        120,
        LogLevel.Information,
        "{Partition}: compacted from offset {From} to {To}: {BytesRead} bytes read, {BytesWritten} written, records kept: {RecordsKept} of {RecordsRead}"
    )]
    public static partial void Cleaned(
        ILogger logger,
        TopicPartition partition,
        long from,
        long to,
        long bytesRead,
        long bytesWritten,
        long recordsRead,
        long recordsKept
    );

    [LoggerMessage(
        121,
        LogLevel.Debug,
        "{Partition}: the compaction was abandoned: the log has changed, a resource is missing, or the cleaner stops"
    )]
    public static partial void CleaningAbandoned(ILogger logger, TopicPartition partition);

    [LoggerMessage(122, LogLevel.Warning, "{Partition}: records without a key were removed from the compacted log (records: {Count})")]
    public static partial void RecordsWithoutKey(ILogger logger, TopicPartition partition, long count);

    [LoggerMessage(
        140,
        LogLevel.Warning,
        "{Partition}: {Count} tombstones and transaction markers are kept beyond delete.retention.ms, because a replica is not in sync. The log grows "
            + "until that replica has caught up. If its broker is gone, reassign the partition"
    )]
    public static partial void KeptForReplicas(ILogger logger, TopicPartition partition, long count);

    [LoggerMessage(
        141,
        LogLevel.Warning,
        "{Partition} has reached the limit of {Limit} producers: the {Count} that appended longest ago were forgotten, and a batch that one of them "
            + "repeats can be stored twice. Let applications reuse their producers, or lower producer.id.expiration.ms"
    )]
    public static partial void ProducersForgotten(ILogger logger, TopicPartition partition, int limit, int count);

    [LoggerMessage(
        123,
        LogLevel.Error,
        "{Partition}: the log is damaged and is not compacted until the scrubber has checked it. Undamaged records stay readable"
    )]
    public static partial void Uncleanable(ILogger logger, Exception cause, TopicPartition partition);

    [LoggerMessage(
        124,
        LogLevel.Warning,
        "This node has no use for its log of {Partition}, and has renamed it to {Folder}. Delete that folder if its records are not needed"
    )]
    public static partial void PutAside(ILogger logger, TopicPartition partition, string folder);

    [LoggerMessage(
        125,
        LogLevel.Warning,
        "{Folder} contains records that were put aside, and is ignored. It may have their only copy: delete it if they are not needed"
    )]
    public static partial void StrayLeft(ILogger logger, string folder);

    [LoggerMessage(126, LogLevel.Information, "{Partition}: the log was deleted")]
    public static partial void LogDeleted(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        127,
        LogLevel.Warning,
        "{Partition} is in none of the log directories, except for a copy that may be incomplete and was renamed to {Folder}. Delete that folder if it is not needed"
    )]
    public static partial void CopyPutAside(ILogger logger, TopicPartition partition, string folder);

    [LoggerMessage(
        128,
        LogLevel.Error,
        "The disk of log directory {Directory} does not answer: a write or flush has been waiting for {Seconds} s. Records for it are refused, and other brokers lead its partitions "
            + "where they can. Check the disk and its connection. If it stays like this, stop the node and replace it"
    )]
    public static partial void DiskHangs(ILogger logger, string directory, long seconds);

    [LoggerMessage(
        131,
        LogLevel.Information,
        "{Directory}: the journal had records of {Logs} logs, of which the segments lacked {Bytes} bytes"
    )]
    public static partial void JournalReplayed(ILogger logger, string directory, int logs, long bytes);

    [LoggerMessage(
        132,
        LogLevel.Warning,
        "{Directory}: another program has opened {Logs} logs since the crash that left the journal, or they are older copies, such as {Example}. "
            + "The journal is not replayed into them, and they may lack acknowledged records"
    )]
    public static partial void JournalStale(ILogger logger, string directory, int logs, TopicPartition example);

    [LoggerMessage(
        133,
        LogLevel.Information,
        "{Directory}: the journal fills faster than its logs are flushed, so that producers wait. Run `moldau doctor` to see what limits the volume"
    )]
    public static partial void JournalFull(ILogger logger, string directory);

    [LoggerMessage(
        12100,
        LogLevel.Warning,
        "The volume of moldau.journal.dir, {Folder}, is full, so that the journal of {Directory} cannot grow and writes may be slower. Free or enlarge that volume"
    )]
    public static partial void JournalVolumeFull(ILogger logger, string folder, string directory);

    [LoggerMessage(
        12101,
        LogLevel.Warning,
        "{Folder} has a journal that this node does not need: that of another log directory, or of another run. It is kept, with its records. Delete it unless the volume with its logs may come back"
    )]
    public static partial void JournalNotNeeded(ILogger logger, string folder);

    [LoggerMessage(
        12102,
        LogLevel.Warning,
        "moldau.journal.dir, {Folder}, is on the same file system as {Other}, and has no volume of its own. If one should be mounted there, shut the node down gracefully before you mount it"
    )]
    public static partial void JournalSharesVolume(ILogger logger, string folder, string other);

    [LoggerMessage(129, LogLevel.Information, "The disk of log directory {Directory} answers again")]
    public static partial void DiskAnswers(ILogger logger, string directory);

    [LoggerMessage(
        130,
        LogLevel.Warning,
        "{Partition} is in none of the log directories, except for the copy of an interrupted move, which has become the log {Folder}. Its last records may be missing"
    )]
    public static partial void IncompleteCopyPromoted(ILogger logger, TopicPartition partition, string folder);

    [LoggerMessage(
        909,
        LogLevel.Warning,
        "The log of {Partition} is missing, or shorter than when the node stopped. The node registers as one that may have lost records, and copies them from other replicas if there are any"
    )]
    public static partial void LogVanished(ILogger logger, TopicPartition partition);

    [LoggerMessage(
        809,
        LogLevel.Warning,
        "{Partition}: the offsets {From} to {To} followed a hole, and the log lacks some or all of them. They are kept in {Folder}, "
            + "which 'moldau log dump --deep --records' prints. They and the hole may have been acknowledged, if it is damage"
    )]
    public static partial void BehindHoleKept(ILogger logger, TopicPartition partition, long from, long to, string folder);

    [LoggerMessage(
        810,
        LogLevel.Warning,
        "{Partition}: the offsets {From} to {To} follow a hole and cannot be kept, so the node registers as one that may have lost records: {Reason}"
    )]
    public static partial void BehindHoleDropped(ILogger logger, TopicPartition partition, long from, long to, string reason);

    [LoggerMessage(
        9110,
        LogLevel.Error,
        "{Partition}: the compaction has run out of memory {Times} times, and is postponed until the next pass of the scrubber "
            + "or the next start. Give the node more memory"
    )]
    public static partial void CompactionPostponed(ILogger logger, TopicPartition partition, int times);
}
