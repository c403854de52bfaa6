using Moldau.Runtime.Files;

namespace Moldau.Storage;

/// <summary>Defines the bounds of queues, caches, buffers and loops.</summary>
internal static class Limits
{
    /// <summary>Idle log files that stay open per node, unless its host knows the limit of descriptors: a quarter of 4096.</summary>
    public const int CachedFilesMax = 1024;

    /// <summary>Logs of one directory that are closed concurrently. More would only add threads.</summary>
    public const int ConcurrentFlushes = 8;

    /// <summary>
    /// The same limit where many logs wait for several small flushes each, as after a start or a change of leaders. Their time is the
    /// latency of the disk, not its bandwidth. Half of the threads of a directory.
    /// </summary>
    public const int ConcurrentSmallFlushes = 32;

    /// <summary>Logs of one directory that are prepared concurrently for their first append: all threads that a device can have.</summary>
    public const int ConcurrentEarlyFlushes = 64;

    /// <summary>
    /// The number of unprepared logs in a directory up to which all are prepared, and not only those of the topic in use.
    /// </summary>
    public const int EarlyFlushLogsMax = 4096;

    /// <inheritdoc cref="DiskUnits.OperationBytes"/>
    public const int OperationBytes = DiskUnits.OperationBytes;

    /// <summary>The appended bytes of a directory that are not durable before producers wait: half a second of a small cloud volume.</summary>
    public const int BacklogBytes = 64 * 1024 * 1024;

    /// <summary>A reassignment or a scrub keeps what the volume has delivered divided by this, while producers need it.</summary>
    public const int YieldingShare = 20;

    /// <summary>Their rate if the system does not report that: the same share of a small cloud volume.</summary>
    public const long YieldingBytesPerSecond = 6_000_000;

    /// <summary>The bytes of a large flush after which it reports progress: a tenth of a second at 5 MB/s.</summary>
    public const int ProgressBytes = 512 * 1024;

    /// <summary>The bytes that a full batch with a limit of <see cref="OperationBytes"/> reaches.</summary>
    public const int FullBatchBytes = 208 * 1024;

    /// <summary>The backlog from which the threshold for flushes in place is halved.</summary>
    public const int BusyBacklogBytes = 1024 * 1024;

    /// <summary>The size from which a frame of the journal takes no more entries.</summary>
    public const int JournalFrameBytes = 2 * 1024 * 1024;

    /// <summary>The size of the first files of a ring, so that a new node stays small.</summary>
    public const int JournalFileBytesMin = 512 * 1024;

    /// <summary>The size of its later files.</summary>
    public const int JournalFileBytesMax = 16 * 1024 * 1024;

    /// <summary>The files of a new ring.</summary>
    public const int JournalFilesMin = 2;

    /// <summary>More files than the largest ring has.</summary>
    public const int JournalFilesMax = 80;

    /// <summary>The smallest ring: eight files, each with its header and one block.</summary>
    public const int JournalBytesMin = 16 * BlockBytes;

    /// <summary>The maximum size of a journal file that is read. Versions 0 and 1 have two files, whatever the size of the journal.</summary>
    public const int StoredJournalFileBytesMax = 1024 * 1024 * 1024;

    /// <summary>The size of the files from which a replay writes their entries before it reads more.</summary>
    public const int JournalReplayBytes = 32 * 1024 * 1024;

    /// <summary>The leader epochs of a log that an entry of the journal takes. With more, a new one is flushed in place.</summary>
    public const int JournaledEpochsMax = 4096;

    /// <summary>The share of a volume that its journal takes at most: a 32nd.</summary>
    public const int JournalShare = 32;

    /// <summary>The busy logs from which <c>moldau.journal.interval.ms</c> applies. With fewer, a wait gathers little.</summary>
    public const int ManyLogs = 32;

    /// <summary>The age of the oldest frame below which only a full ring or a checkpoint begins a release.</summary>
    public const int JournalReleaseMsMin = 1_000;

    /// <summary>The age at which a release begins in any case. Linux writes pages that have been dirty for 30 s all at once.</summary>
    public const int JournalReleaseMsMax = 20_000;

    /// <summary>The age at which the records in a free file are erased. A busy ring has overwritten them by then.</summary>
    public const int JournalEraseMs = 40_000;

    /// <summary>The interval at which these ages are checked.</summary>
    public const int JournalCheckMs = 5_000;

    /// <summary>
    /// Logs of one directory that are opened concurrently. Opening reads the page cache and computes checksums, so more than the number of
    /// cores do not help.
    /// </summary>
    public const int ConcurrentRecoveries = 8;

    /// <summary>Logs that are opened before the number of threads is chosen again.</summary>
    public const int RecoveryBatchLogs = 1000;

    /// <summary>Index entries held in memory before they are written: 1024 entries are 4 MiB of log at the default interval.</summary>
    public const int PendingIndexEntriesMax = 1024;

    /// <summary>The same limit while entries cannot be written for lack of space or descriptors: 256 MiB of log.</summary>
    public const int PendingIndexEntriesKept = 64 * PendingIndexEntriesMax;

    /// <summary>Cached pages of index files per node: 1 MiB, enough for searches in some ten segments that are read concurrently.</summary>
    public const int IndexPages = 256;

    /// <summary>Bytes at the end of a file that are taken to be in the page cache at most, if the system cannot tell.</summary>
    public const int RecentBytes = 16 * 1024 * 1024;

    /// <summary>Time after their write for which bytes are taken to be in the page cache at most.</summary>
    public const int RecentMs = 10_000;

    /// <summary>Bytes that a walk over batch headers reads at a time: one index interval, so that a lookup needs one read.</summary>
    public const int WalkWindowBytes = 4096;

    /// <summary>Bytes that recovery reads at a time.</summary>
    public const int ScanWindowBytes = 256 * 1024;

    /// <summary>The buffer for validating the batches of a read, and the most that a thread which must not block validates itself.</summary>
    public const int VerifiedWindowBytes = 64 * 1024;

    /// <summary>More than the system reads ahead of a read that misses the page cache.</summary>
    public const int ReadAheadBytes = 32 * 1024 * 1024;

    /// <inheritdoc cref="DiskUnits.BlockBytes"/>
    public const int BlockBytes = DiskUnits.BlockBytes;

    /// <summary>The largest batch that is read whole on the word of a damaged length field: one of formats 0 and 1, or one to salvage.</summary>
    public const int WholeBatchBytesMax = 128 * 1024 * 1024;

    /// <summary>The damaged ranges of a segment that are kept apart. Further ones are joined with the last.</summary>
    public const int DamagedRangesPerSegmentMax = 256;

    /// <summary>The bytes that one repair collects before it puts them in place. A larger range takes several.</summary>
    public const int RepairBytesMax = 1024 * 1024 * 1024;

    /// <summary>The size of the quarantine of a directory. One file may take a quarter of it.</summary>
    public const long QuarantineBytesMax = 256L * 1024 * 1024;

    /// <summary>The quarantine takes at most the size of its volume divided by this.</summary>
    public const int QuarantineShare = 64;

    /// <summary>The number of files in the quarantine of a directory.</summary>
    public const int QuarantineFilesMax = 100;

    /// <inheritdoc cref="DiskUnits.UncachedReadBytes"/>
    public const int UncachedReadBytes = DiskUnits.UncachedReadBytes;

    /// <summary>Unreadable blocks of one file that count as damage of that file. With more, the disk has failed.</summary>
    public const int UnreadableBlocksMax = 256;

    /// <summary>The bytes that the scrubber counts for opening a file, so that its rate also limits the operations on small files.</summary>
    public const int ScrubFileBytes = 32 * 1024;

    /// <summary>The time after the start of a node at which a directory that was never scrubbed gets its first pass.</summary>
    public const long FirstScrubMs = 600_000;

    /// <summary>The interval at which the position of a pass is stored.</summary>
    public const long ScrubCheckpointMs = 60_000;

    /// <summary>The maximum size of a control batch, which contains one small record.</summary>
    public const int ControlBatchBytesMax = 64 * 1024;

    /// <summary>The maximum size of a batch that is read into memory (timestamp search, message formats 0 and 1).</summary>
    public const int BatchBytesMax = int.MaxValue - 64;

    /// <summary>
    /// Bytes appended to one directory after which recovery points are written early. This bounds what a restart reads: a tenth of a second
    /// at 2 GB/s on one core.
    /// </summary>
    public const long RecoveryScanBytesMax = 256L * 1024 * 1024;

    /// <summary>
    /// The part of these bytes that may stay without a producer snapshot, so that not each of ten thousand small logs gets one.
    /// </summary>
    public const long RecoveryScanBytesKept = RecoveryScanBytesMax / 2;

    /// <summary>Logs that get their producer snapshots together, and share the commits of the file system.</summary>
    public const int SnapshotGroupLogs = 64;

    /// <summary>The bytes since its last snapshot from which a log gets one however long the checkpoint takes.</summary>
    public const int SnapshotBytes = 1024 * 1024;

    /// <summary>Other logs get snapshots for the time since the last checkpoint divided by this.</summary>
    public const int SnapshotTimeShare = 4;

    /// <summary>Batches remembered per producer to recognise a retry, as Kafka's clients have up to five requests in flight.</summary>
    public const int BatchesPerProducer = 5;

    /// <summary>
    /// Bytes of log that are searched for earlier batches of a producer that its snapshot does not contain: what arrives during the life of
    /// a request. Validating them takes some milliseconds.
    /// </summary>
    public const int RecallBytesMax = 16 * 1024 * 1024;

    /// <summary>
    /// Producers remembered per partition. Beyond it, the ones that appended longest ago and have no transaction are forgotten.
    /// </summary>
    public const int ProducersPerPartitionMax = 100_000;

    /// <summary>The maximum size of a producer snapshot.</summary>
    public const int SnapshotBytesMax = 6 + 4 + ProducersPerPartitionMax * 2 * 46;

    /// <summary>Leader epochs per partition. Kafka has no limit, but each epoch needs an election.</summary>
    public const int LeaderEpochsMax = 1_000_000;

    /// <summary>The maximum size of a checkpoint file: a million partitions with the longest names.</summary>
    public const int CheckpointBytesMax = 300_000_000;

    /// <summary>The maximum size of small text files (meta.properties, partition.metadata, the shutdown marker).</summary>
    public const int SmallFileBytesMax = 64 * 1024;

    /// <summary>Aborted transactions returned for one fetch.</summary>
    public const int AbortedTransactionsMax = 1_000_000;

    /// <summary>Aborted transactions in the index of a segment: each has a marker of at least 78 bytes in the log file.</summary>
    public const int AbortedTransactionsPerSegmentMax = int.MaxValue / 78;

    /// <summary>Attempts of a flush whose log is truncated meanwhile.</summary>
    public const int FlushRetries = 8;

    /// <summary>Retries of an operation that the system refuses for lack of descriptors: 85 ms in total.</summary>
    public const int ShortageRetries = 5;

    /// <summary>How long an operation waits for a file that another program holds on Windows, such as a virus scanner.</summary>
    public const int InUseWaitMs = 10_000;

    /// <summary>The longest pause between two attempts during that wait.</summary>
    public static readonly TimeSpan InUsePauseMax = TimeSpan.FromMilliseconds(250);

    /// <summary>The time after which a delayed deletion is tried again whose file was still held.</summary>
    public const int InUseDeletionRetryMs = 30_000;

    /// <summary>Idle files that are closed at a time if descriptors are missing.</summary>
    public const int DescriptorsReclaimed = 16;

    /// <summary>The pause before a flush is retried that failed for lack of space or descriptors.</summary>
    public const int ShortagePauseMs = 100;

    /// <summary>The share of a volume that is reserved for the node itself: a 32nd.</summary>
    public const int ReserveShare = 32;

    /// <summary>
    /// The maximum of that reserve: 32 MiB, for a metadata snapshot, committed offsets and the checkpoints of some ten thousand partitions.
    /// </summary>
    public const long ReserveBytesMax = 32L * 1024 * 1024;

    /// <summary>Bytes appended to one directory after which its volume is measured again, however much space it has.</summary>
    public const long UnmeasuredBytesMax = 1024L * 1024 * 1024;

    /// <summary>The interval between measurements of a volume that is nearly full.</summary>
    public const long LowVolumeCheckMs = 1000;

    /// <summary>The most segments that are removed while the lock of their log is held once. Each takes about six calls.</summary>
    public const int SegmentsPerStep = 64;

    /// <summary>How long a background job that goes through all logs runs before it lets the urgent ones run.</summary>
    public const long SlowJobPauseMs = 1000;

    /// <summary>The time without a refused write after which a volume with a quota counts as having space again.</summary>
    public const long QuotaQuietMs = 60_000;

    /// <summary>The interval between messages about missing descriptors or memory.</summary>
    public const long ShortageMessageMs = 60_000;

    /// <summary>The longest sleep of the housekeeping loop, ms.</summary>
    public const long HousekeepingSleepMs = 3_600_000;

    /// <summary>Unflushed bytes of a move. This bounds the final flush, during which appends wait.</summary>
    public const int MoveFlushBytes = 64 * 1024 * 1024;

    /// <summary>Directories remembered for partitions that do not exist yet.</summary>
    public const int PreferredDirectoriesMax = 100_000;

    /// <summary>Pages of 4 KiB that the dry run of a start keeps in memory: 1 GiB, the indexes of some thousand segments.</summary>
    public const int DryRunPagesMax = 256 * 1024;

    /// <summary>The maximum bytes that the cleaner processes per step: some ten milliseconds on a blocking thread.</summary>
    public const int CleanerStepBytesMax = 4 * 1024 * 1024;

    /// <summary>The minimum bytes per step, however small the I/O budget is.</summary>
    public const int CleanerStepBytesMin = 64 * 1024;

    /// <summary>The maximum number of slots in the cleaner's key map: 2 GiB of 24 bytes, as in Kafka.</summary>
    public const int CleanerMapSlotsMax = int.MaxValue / 24;

    /// <summary>
    /// Segments whose headers are read to find the record with the largest timestamp if the indexes do not name it. A segment of 1 GiB
    /// takes half a second.
    /// </summary>
    public const int TimestampSearchSegmentsMax = 4;

    /// <summary>Retries of a read whose segment was removed or whose index was rebuilt.</summary>
    public const int ReadRetries = 2;

    /// <summary>The attempts of a read after the first: a segment may be removed, the next one damaged, and its index too.</summary>
    public const int DamagedReadRetries = 4;
}
