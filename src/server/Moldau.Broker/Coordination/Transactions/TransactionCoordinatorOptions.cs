using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>Represents the configuration of the transaction coordinator.</summary>
/// <param name="Transactions">The settings of the shards.</param>
/// <param name="Runtime">The settings of the runtime.</param>
internal sealed record TransactionCoordinatorOptions(TransactionConfig Transactions, CoordinatorOptions Runtime)
{
    /// <summary>Reads the configuration of a node.</summary>
    public static TransactionCoordinatorOptions From(ConfigValues values) =>
        new(
            new TransactionConfig
            {
                MaxTimeoutMs = values.Get(TransactionKeys.TransactionMaxTimeoutMs),
                AllowsTwoPhaseCommit = values.Get(TransactionKeys.TransactionTwoPhaseCommitEnable),
                TimeoutCheckMs = values.Get(TransactionKeys.TransactionAbortTimedOutTransactionCleanupIntervalMs),
                IdExpirationMs = values.Get(TransactionKeys.TransactionalIdExpirationMs),
                ExpirationCheckMs = values.Get(TransactionKeys.TransactionRemoveExpiredTransactionCleanupIntervalMs),
            },
            new CoordinatorOptions
            {
                Kind = CoordinatorKind.Transaction,
                Topic = TopicOf(values),
                WriteTimeout = TimeSpan.FromMilliseconds(values.Get(ListenerKeys.RequestTimeoutMs)),
                LoadBufferBytes = values.Get(TransactionKeys.TransactionStateLogLoadBufferSize),
            }
        );

    private static InternalTopic TopicOf(ConfigValues values) =>
        new(
            TopicNames.TransactionState,
            values.Get(TransactionKeys.TransactionStateLogNumPartitions),
            values.Get(TransactionKeys.TransactionStateLogReplicationFactor)
        )
        {
            Config =
            [
                ("unclean.leader.election.enable", "false"),
                ("compression.type", "uncompressed"),
                ("cleanup.policy", "compact"),
                ("min.insync.replicas", $"{values.Get(TransactionKeys.TransactionStateLogMinIsr)}"),
                ("segment.bytes", $"{values.Get(TransactionKeys.TransactionStateLogSegmentBytes)}"),
            ],
        };
}
