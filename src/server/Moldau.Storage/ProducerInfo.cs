using Moldau.Protocol;

namespace Moldau.Storage;

/// <summary>Describes an active producer of a partition (DescribeProducers).</summary>
/// <param name="ProducerId">The producer id.</param>
/// <param name="ProducerEpoch">The producer epoch.</param>
/// <param name="LastSequence">The sequence number of the last record; -1 if none is known at this epoch.</param>
/// <param name="LastTimestampMs">The timestamp of the last batch.</param>
/// <param name="CoordinatorEpoch">The epoch of the coordinator that wrote the last marker; -1 without one.</param>
/// <param name="CurrentTransactionStartOffset">The first offset of the open transaction; -1 without one.</param>
public readonly record struct ProducerInfo(
    ProducerId ProducerId,
    short ProducerEpoch,
    int LastSequence,
    long LastTimestampMs,
    int CoordinatorEpoch,
    Offset CurrentTransactionStartOffset
);
