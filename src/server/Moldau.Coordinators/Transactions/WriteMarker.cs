using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Transactions;

/// <summary>
/// Asks a broker to write the marker of a transaction to partitions that it leads. Answered with an error for each of them, in their order.
/// </summary>
/// <param name="Leader">The broker.</param>
/// <param name="End">The marker.</param>
/// <param name="Partitions">The partitions.</param>
public sealed record WriteMarker(BrokerId Leader, TransactionEnd End, IReadOnlyList<TopicPartition> Partitions)
    : ShardQuestion<IReadOnlyList<ErrorCode>>;
