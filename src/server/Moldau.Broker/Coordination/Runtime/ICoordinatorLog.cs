using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Represents the log of a partition of a coordinator's topic while this node leads it, which may take several leader epochs. Afterwards
/// nothing is appended or read any more, and nothing counts as committed:
/// other records may have taken the place of those that this node has appended.
/// </summary>
internal interface ICoordinatorLog
{
    /// <summary>Gets whether this node has led without interruption and the log can be used. Once false, it stays false.</summary>
    bool IsLed { get; }

    /// <summary>Gets whether this node may have been replaced without learning of it. Clients should look for the coordinator again.</summary>
    bool IsInDoubt => false;

    /// <summary>Gets whether <c>min.insync.replicas</c> replicas are in sync. Nothing is committed without them.</summary>
    bool HasEnoughReplicas { get; }

    /// <summary>Gets the size of the largest batch that the topic accepts.</summary>
    int BatchBytesMax { get; }

    /// <summary>Gets whether the partition has replicas on other brokers.</summary>
    bool HasOtherReplicas => false;

    long SizeInBytes => 0;

    /// <summary>Gets the offset of the next record.</summary>
    long EndOffset { get; }

    /// <summary>
    /// Gets the offset below which all records are committed, as far as this leader knows; -1 if another node has led since.
    /// </summary>
    long HighWatermark { get; }

    /// <summary>
    /// Appends a batch without waiting for its commit. On an error nothing is appended: NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS,
    /// MESSAGE_TOO_LARGE, KAFKA_STORAGE_ERROR; for a transaction also INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE and
    /// TRANSACTION_COORDINATOR_FENCED.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="guard">The guard of a batch in a transaction; null if it is not verified.</param>
    /// <param name="transactionVersion">The level of <c>transaction.version</c> in which a marker ends its transaction.</param>
    CoordinatorAppend Append(Memory<byte> batch, VerificationGuard? guard = null, short transactionVersion = 0);

    /// <summary>
    /// Waits until all records below an offset are committed. Errors: REQUEST_TIMED_OUT, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, and
    /// with <paramref name="needsReplicas"/> NOT_ENOUGH_REPLICAS_AFTER_APPEND as soon as too few replicas are in sync.
    /// </summary>
    ValueTask<ErrorCode> WaitForCommitAsync(long offset, TimeSpan timeout, bool needsReplicas, CancellationToken cancellation);

    /// <summary>
    /// Reads batches from an offset on: at least one, if there is one. The last one may be incomplete. Blocks on the disk.
    /// </summary>
    CoordinatorRead Read(long from, int bytesMax);
}

/// <summary>Represents the outcome of an append.</summary>
/// <param name="Error">NONE, or the error, with which nothing has been appended.</param>
/// <param name="BaseOffset">The offset of the first record.</param>
internal readonly record struct CoordinatorAppend(ErrorCode Error, long BaseOffset);

/// <summary>Represents the outcome of a read.</summary>
/// <param name="Error">NONE, or an error after which the read can be repeated: CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR, OFFSET_OUT_OF_RANGE,
/// NOT_LEADER_OR_FOLLOWER.</param>
/// <param name="Batches">The batches.</param>
/// <param name="StartOffset">The start offset of the log, which may be after the offset that was requested.</param>
internal readonly record struct CoordinatorRead(ErrorCode Error, ReadOnlyMemory<byte> Batches, long StartOffset);
