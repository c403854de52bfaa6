using Moldau.Protocol.Compression;

namespace Moldau.Protocol.Batches;

/// <summary>The attributes of a batch with magic 2. In magic 0 and 1 only compression and timestamp type exist.</summary>
public readonly record struct RecordBatchAttributes(short Value)
{
    private const int CompressionMask = 0x07;
    private const int AppendTimeBit = 0x08;
    private const int TransactionalBit = 0x10;
    private const int ControlBit = 0x20;
    private const int DeleteHorizonBit = 0x40;
    private const int KnownBits = 0x7f;

    /// <summary>Initializes attributes from their parts.</summary>
    public RecordBatchAttributes(
        CompressionType compression,
        TimestampType timestampType,
        bool transactional,
        bool control,
        bool deleteHorizon = false
    )
        : this(
            (short)(
                (int)compression
                | (timestampType == TimestampType.LogAppendTime ? AppendTimeBit : 0)
                | (transactional ? TransactionalBit : 0)
                | (control ? ControlBit : 0)
                | (deleteHorizon ? DeleteHorizonBit : 0)
            )
        ) { }

    /// <summary>Gets the codec. The values 5 to 7 are not assigned to a codec.</summary>
    public CompressionType Compression => (CompressionType)(Value & CompressionMask);

    /// <summary>Gets the meaning of the timestamps.</summary>
    public TimestampType TimestampType => (Value & AppendTimeBit) != 0 ? TimestampType.LogAppendTime : TimestampType.CreateTime;

    /// <summary>Gets whether the records belong to a transaction.</summary>
    public bool IsTransactional => (Value & TransactionalBit) != 0;

    /// <summary>Gets whether the records are control records, which consumers do not return.</summary>
    public bool IsControl => (Value & ControlBit) != 0;

    /// <summary>
    /// Gets whether the base timestamp field contains the delete horizon: the time after which tombstones may be removed.
    /// </summary>
    public bool HasDeleteHorizon => (Value & DeleteHorizonBit) != 0;

    /// <summary>Returns these attributes without a delete horizon.</summary>
    public RecordBatchAttributes WithoutDeleteHorizon() => new((short)(Value & ~DeleteHorizonBit));

    /// <summary>Gets whether a reserved bit is set.</summary>
    public bool HasReservedBits => (Value & ~KnownBits) != 0;

    /// <summary>Returns the attributes with another timestamp type.</summary>
    public RecordBatchAttributes With(TimestampType timestampType) =>
        new((short)(timestampType == TimestampType.LogAppendTime ? Value | AppendTimeBit : Value & ~AppendTimeBit));

    /// <summary>Returns the attributes with another codec.</summary>
    public RecordBatchAttributes With(CompressionType compression) => new((short)((Value & ~CompressionMask) | (int)compression));
}

/// <summary>The meaning of the timestamps of a batch.</summary>
public enum TimestampType
{
    /// <summary>No timestamps: messages with magic 0.</summary>
    None = -1,

    /// <summary>The producer set the timestamps.</summary>
    CreateTime = 0,

    /// <summary>All timestamps are the time at which the leader appended the batch.</summary>
    LogAppendTime = 1,
}

/// <summary>The type of a control record, which is in its key.</summary>
public enum ControlRecordType : short
{
    /// <summary>A transaction was aborted.</summary>
    Abort = 0,

    /// <summary>A transaction was committed.</summary>
    Commit = 1,

    /// <summary>A new leader of the metadata quorum has started its epoch.</summary>
    LeaderChange = 2,

    /// <summary>The first record of a snapshot.</summary>
    SnapshotHeader = 3,

    /// <summary>The last record of a snapshot.</summary>
    SnapshotFooter = 4,

    /// <summary>The feature level of the metadata quorum (KIP-853).</summary>
    KRaftVersion = 5,

    /// <summary>The voters of the metadata quorum (KIP-853).</summary>
    KRaftVoters = 6,
}
