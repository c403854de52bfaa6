using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Coordinators.Runtime;

/// <summary>Specifies the transaction that the records of a result belong to.</summary>
/// <param name="Producer">The producer.</param>
/// <param name="Epoch">The epoch of the producer.</param>
/// <param name="Guard">Shows that the transaction coordinator knows of the partition; null if transactions are not verified.</param>
public readonly record struct TransactionalWrite(ProducerId Producer, short Epoch, VerificationGuard? Guard);

/// <summary>Specifies a marker, which ends a transaction on the partition of a shard.</summary>
/// <param name="Producer">The producer.</param>
/// <param name="Epoch">The epoch of the producer.</param>
/// <param name="CoordinatorEpoch">The epoch of the transaction coordinator.</param>
/// <param name="IsCommitted">Whether the transaction was committed; otherwise it was aborted.</param>
/// <param name="Version">The level of <c>transaction.version</c> in which the transaction was ended.</param>
public readonly record struct TransactionEnd(ProducerId Producer, short Epoch, int CoordinatorEpoch, bool IsCommitted, short Version);
