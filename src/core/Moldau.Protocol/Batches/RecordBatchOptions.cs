using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>
/// The header fields of a batch to build. The defaults are those of a simple producer: uncompressed, create time, not idempotent.
/// </summary>
public readonly record struct RecordBatchOptions()
{
    /// <summary>Gets the codec.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary>Gets the compression level; null for the codec's default. See <see cref="CompressionLevels"/>.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary>Gets the offset of the first record. The leader overwrites the value of a producer.</summary>
    public Offset BaseOffset { get; init; } = Offset.Zero;

    /// <summary>Gets the leader epoch. The leader overwrites the value of a producer.</summary>
    public LeaderEpoch LeaderEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>Gets the producer id; -1 without idempotence.</summary>
    public ProducerId ProducerId { get; init; } = ProducerId.None;

    /// <summary>Gets the producer's epoch; -1 without idempotence.</summary>
    public short ProducerEpoch { get; init; } = -1;

    /// <summary>Gets the first record's sequence number; -1 without idempotence.</summary>
    public int BaseSequence { get; init; } = -1;

    /// <summary>Gets whether the records belong to a transaction.</summary>
    public bool IsTransactional { get; init; }

    /// <summary>Gets whether the records are control records.</summary>
    public bool IsControl { get; init; }

    /// <summary>Gets the append time in ms, which applies to all records; null for create time.</summary>
    public long? AppendTimeMs { get; init; }

    /// <summary>Gets the time in ms after which tombstones of the batch may be removed; null for none. Set by the log cleaner.</summary>
    public long? DeleteHorizonMs { get; init; }

    /// <summary>
    /// Gets the last offset relative to the base offset; null for the offset of the last record. The log cleaner keeps the original value
    /// when it removes the last records.
    /// </summary>
    public int? LastOffsetDelta { get; init; }

    /// <summary>Returns the options of an existing batch, for writing it again with fewer records or another codec.</summary>
    public static RecordBatchOptions Of(RecordBatchHeader header) =>
        new()
        {
            Compression = header.Compression,
            BaseOffset = header.BaseOffset,
            LeaderEpoch = header.LeaderEpoch,
            ProducerId = header.ProducerId,
            ProducerEpoch = header.ProducerEpoch,
            BaseSequence = header.BaseSequence,
            IsTransactional = header.IsTransactional,
            IsControl = header.IsControl,
            AppendTimeMs = header.TimestampType == TimestampType.LogAppendTime ? header.MaxTimestamp : null,
            DeleteHorizonMs = header.DeleteHorizonMs,
            LastOffsetDelta = header.LastOffsetDelta,
        };
}
