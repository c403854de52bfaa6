using Moldau.Protocol.Batches;

namespace Moldau.Storage;

/// <summary>
/// Contains the topic-level configuration of a log, with Kafka's keys and defaults. Immutable: a change replaces
/// <see cref="PartitionLog.Config"/>.
/// </summary>
public sealed record LogConfig
{
    /// <summary>Gets Kafka's defaults.</summary>
    public static LogConfig Default { get; } = new();

    /// <summary>
    /// Gets the configuration of the metadata log, without retention by time or size: metadata snapshots decide what may be removed.
    /// </summary>
    public static LogConfig Metadata { get; } =
        new()
        {
            RetentionMs = -1,
            RetentionBytes = -1,
            SegmentMs = long.MaxValue,
            MaxMessageBytes = int.MaxValue,
        };

    /// <summary>Gets <c>segment.bytes</c>, or <c>internal.segment.bytes</c> if that is set: the maximum size of a segment.</summary>
    public int SegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>Gets <c>segment.ms</c>: the span of record timestamps, or of time without them, after which a segment is rolled.</summary>
    public long SegmentMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>
    /// Gets the span after which a segment is rolled: <see cref="SegmentMs"/>, or <see cref="MaxCompactionLagMs"/> if a compacted log has a
    /// smaller one (KIP-354).
    /// </summary>
    internal long RollMs => Compact && MaxCompactionLagMs > 0 ? Math.Min(MaxCompactionLagMs, SegmentMs) : SegmentMs;

    /// <summary>Gets whether replaced values have to be removed within <see cref="MaxCompactionLagMs"/>.</summary>
    public bool HasCompactionDeadline => Compact && MaxCompactionLagMs < long.MaxValue;

    /// <summary>Gets who appends as the leader (<c>moldau.write.mode</c>).</summary>
    public WriteMode WriteMode { get; init; }

    /// <summary>Gets what the topic demands of the schemas of records; null for nothing. The caller of an append supplies the check.</summary>
    public SchemaValidation? Schemas { get; init; }

    /// <summary>
    /// Gets <c>preallocate</c>: whether a new segment's file gets its full size at once. Unused space is truncated when the segment is
    /// closed.
    /// </summary>
    public bool Preallocate { get; init; }

    /// <summary>Gets <c>segment.jitter.ms</c>: the maximum random reduction of the time after which a segment is rolled.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary>Gets <c>segment.index.bytes</c>: the maximum size of an index. A segment is rolled when its index is full.</summary>
    public int SegmentIndexBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary>Gets <c>index.interval.bytes</c>: the bytes of log between two index entries.</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>Gets <c>flush.messages</c>: the number of appended records after which a flush is requested.</summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary>Gets <c>flush.ms</c>: the maximum time that a record stays unflushed.</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    /// <summary>Gets <c>retention.bytes</c>: the size that is kept; -1 for no limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>Gets <c>retention.ms</c>: the age up to which records are kept; -1 for no limit.</summary>
    public long RetentionMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>
    /// Gets <c>remote.storage.enable</c>: whether the log may start before its first segment. A log whose topic is not known yet is opened
    /// as a tiered one if the node has a tier, because a start that was raised by mistake would have the tier's records deleted.
    /// </summary>
    public bool IsTiered { get; init; }

    /// <summary>Gets <c>remote.log.copy.disable</c>: whether new segments stay on the disk only, for the whole retention.</summary>
    public bool IsCopyDisabled { get; init; }

    /// <summary>Gets whether segments are copied to the tier, and removed from the disk only then.</summary>
    public bool IsCopied => IsTiered && !IsCopyDisabled;

    /// <summary>Gets the effective <c>local.retention.bytes</c>: the size that a copied log keeps on the disk; -1 for no limit.</summary>
    public long LocalRetentionBytes { get; init; } = -1;

    /// <summary>Gets the effective <c>local.retention.ms</c>: the age up to which a copied log keeps segments; -1 for no limit.</summary>
    public long LocalRetentionMs { get; init; } = -1;

    /// <summary>Gets the effective <c>remote.copy.lag.ms</c>: the age at which a segment is copied; -1 if age does not count.</summary>
    public long CopyLagMs { get; init; }

    /// <summary>
    /// Gets the effective <c>remote.copy.lag.bytes</c>: the newer bytes after which a segment is copied; -1 if they do not count.
    /// </summary>
    public long CopyLagBytes { get; init; } = -1;

    /// <summary>
    /// Gets <c>remote.log.delete.on.disable</c>: whether the tier's segments are deleted when the log is no longer tiered.
    /// </summary>
    public bool DeletesTierOnDisable { get; init; }

    /// <summary>Gets <c>max.message.bytes</c>: the maximum size of a batch.</summary>
    public int MaxMessageBytes { get; init; } = 1024 * 1024 + 12;

    /// <summary>Gets <c>max.decompressed.message.bytes</c>: the maximum size of a batch after decompression.</summary>
    public int MaxDecompressedMessageBytes { get; init; } = int.MaxValue - 8;

    /// <summary>
    /// Gets <c>file.delete.delay.ms</c>: the time that a removed file keeps its <c>.deleted</c> name, for reads that still use it.
    /// </summary>
    public long FileDeleteDelayMs { get; init; } = 60_000;

    /// <summary>Gets whether <c>cleanup.policy</c> contains <c>delete</c>.</summary>
    public bool Delete { get; init; } = true;

    /// <summary>Gets whether <c>cleanup.policy</c> contains <c>compact</c>. Records need keys then.</summary>
    public bool Compact { get; init; }

    /// <summary>Gets <c>min.cleanable.dirty.ratio</c>: the dirty ratio above which a compacted log is cleaned, 0 to 1.</summary>
    public double MinCleanableDirtyRatio { get; init; } = 0.5;

    /// <summary>
    /// Gets <c>min.compaction.lag.ms</c>: the minimum age of a segment that is cleaned, by its largest timestamp, or the time of its file
    /// if its records have none.
    /// </summary>
    public long MinCompactionLagMs { get; init; }

    /// <summary>
    /// Gets <c>max.compaction.lag.ms</c>: the age after which a log is cleaned whatever its dirty ratio. A compacted log is also rolled at
    /// that age, since the active segment is never cleaned.
    /// </summary>
    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary>Gets <c>delete.retention.ms</c>: the time that tombstones and markers are kept after their first cleaning.</summary>
    public long DeleteRetentionMs { get; init; } = 24L * 60 * 60 * 1000;

    /// <summary>Gets <c>compression.type</c>: <c>producer</c>, <c>uncompressed</c>, or the name of a codec.</summary>
    public string CompressionType { get; init; } = "producer";

    /// <summary>Gets <c>compression.gzip.level</c>; -1 is the default of the codec.</summary>
    public int GzipLevel { get; init; } = -1;

    /// <summary>Gets <c>compression.lz4.level</c>.</summary>
    public int Lz4Level { get; init; } = 9;

    /// <summary>Gets <c>compression.zstd.level</c>.</summary>
    public int ZstdLevel { get; init; } = 3;

    /// <summary>
    /// Gets whether <c>message.timestamp.type</c> is <c>LogAppendTime</c>, so that the time of the append replaces the timestamps of the
    /// client.
    /// </summary>
    public bool LogAppendTime { get; init; }

    /// <summary>Gets <c>message.timestamp.before.max.ms</c>.</summary>
    public long TimestampBeforeMaxMs { get; init; } = long.MaxValue;

    /// <summary>Gets <c>message.timestamp.after.max.ms</c>.</summary>
    public long TimestampAfterMaxMs { get; init; } = 60L * 60 * 1000;
}
