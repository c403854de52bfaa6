using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Storage;

/// <summary>Specifies who appends, and in which leader epoch.</summary>
/// <param name="LeaderEpoch">The epoch in which this node leads the partition. It is written into the batch.</param>
/// <param name="Origin">Whether a client or a coordinator of this node appends.</param>
/// <param name="ProduceVersion">The version of the Produce request. Below 7 zstd is refused.</param>
public readonly record struct AppendContext(LeaderEpoch LeaderEpoch, AppendOrigin Origin = AppendOrigin.Client, short ProduceVersion = 13)
{
    /// <summary>
    /// Gets the guard that the first batch of a transaction needs (<see cref="PartitionLog.BeginVerification"/>); null if transactions are
    /// not verified.
    /// </summary>
    public VerificationGuard? Guard { get; init; }

    /// <summary>Gets a further check of the records, which a retry of a stored batch need not pass; null for none.</summary>
    public IRecordCheck? Check { get; init; }

    /// <summary>
    /// Gets the level of <c>transaction.version</c> in which a marker ends its transaction. From 2 on each transaction has an epoch of its
    /// own, so that late markers are recognised.
    /// </summary>
    public short TransactionVersion { get; init; }
}
