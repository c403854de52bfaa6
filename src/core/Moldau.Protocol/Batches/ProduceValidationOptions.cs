using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>The configuration of a topic that applies to appended batches. Immutable. The defaults are Kafka's.</summary>
public sealed record ProduceValidationOptions
{
    /// <summary>Gets <c>compression.type</c>; null means <c>producer</c>, which keeps the codec of each batch.</summary>
    public CompressionType? Compression { get; init; }

    /// <summary>Gets the compression level for batches whose codec changes; null for the codec's default.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary>Gets <c>message.timestamp.type</c>.</summary>
    public TimestampType TimestampType { get; init; } = TimestampType.CreateTime;

    /// <summary>Gets <c>message.timestamp.before.max.ms</c>: how far a create time may be before the current time.</summary>
    public long TimestampBeforeMaxMs { get; init; } = long.MaxValue;

    /// <summary>Gets <c>message.timestamp.after.max.ms</c>: how far a create time may be after the current time.</summary>
    public long TimestampAfterMaxMs { get; init; } = 3_600_000;

    /// <summary>
    /// Gets <c>max.message.bytes</c>: the maximum size of a batch, checked before and, if the codec changes, after compression.
    /// </summary>
    public int MaxMessageBytes { get; init; } = 1_048_588;

    /// <summary>Gets whether every record needs a key, because <c>cleanup.policy</c> contains compact.</summary>
    public bool KeysRequired { get; init; }

    /// <summary>Gets a further check for the records of one batch, which sets <see cref="ValidatedBatch.Objection"/>; null for none.</summary>
    public IRecordCheck? Check { get; init; }

    /// <summary>Gets the maximum size of decompressed records in bytes.</summary>
    public int DecompressedBytesMax { get; init; } = Limits.DecompressedBatchBytes;
}

/// <summary>The source of a batch that is appended by the leader.</summary>
public enum AppendOrigin
{
    /// <summary>A Produce request of a client. It must not contain control records, and sequence numbers and counts are checked.</summary>
    Client,

    /// <summary>A coordinator of this node, which writes its records and transaction markers.</summary>
    Coordinator,
}
