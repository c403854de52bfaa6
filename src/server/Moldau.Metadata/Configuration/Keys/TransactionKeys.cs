using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for transactions.</summary>
public static class TransactionKeys
{
    internal static readonly KeySection Section = new("Transactions");

    public static readonly ConfigKey<int> TransactionStateLogNumPartitions = Section.Int(
        "transaction.state.log.num.partitions",
        50,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Partitions of `__transaction_state`; it must not be changed once the topic exists.")
    );

    public static readonly ConfigKey<short> TransactionStateLogReplicationFactor = Section.Short(
        "transaction.state.log.replication.factor",
        3,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Replicas of `__transaction_state`. The topic is not created until there are as many brokers.")
    );

    public static readonly ConfigKey<int> TransactionStateLogMinIsr = Section.Int(
        "transaction.state.log.min.isr",
        2,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "In-sync replicas that a write to `__transaction_state` needs.")
    );

    public static readonly ConfigKey<int> TransactionStateLogSegmentBytes = Section.Int(
        "transaction.state.log.segment.bytes",
        104857600,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Segment size of `__transaction_state`, in bytes.")
    );

    public static readonly ConfigKey<int> TransactionStateLogLoadBufferSize = Section.Int(
        "transaction.state.log.load.buffer.size",
        5242880,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Bytes read at a time while transaction state is loaded.")
    );

    public static readonly ConfigKey<int> TransactionMaxTimeoutMs = Section.Int(
        "transaction.max.timeout.ms",
        900000,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Longest timeout a transactional producer may ask for, in milliseconds.")
    );

    public static readonly ConfigKey<int> TransactionAbortTimedOutTransactionCleanupIntervalMs = Section.Int(
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        10000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often the coordinator aborts transactions that have timed out, in milliseconds.")
    );

    public static readonly ConfigKey<int> TransactionRemoveExpiredTransactionCleanupIntervalMs = Section.Int(
        "transaction.remove.expired.transaction.cleanup.interval.ms",
        3600000,
        ConfigRule.AtLeast(1),
        Low(ReadOnly, "How often transactional ids are checked for expiry, in milliseconds.")
    );

    public static readonly ConfigKey<bool> TransactionPartitionVerificationEnable = Section.Bool(
        "transaction.partition.verification.enable",
        true,
        Low(ClusterWide, "Whether a partition verifies with the coordinator that a transaction is open before it accepts its records.")
    );

    public static readonly ConfigKey<bool> TransactionTwoPhaseCommitEnable = Section.Bool(
        "transaction.two.phase.commit.enable",
        false,
        Low(ReadOnly, "Whether producers may take part in the two-phase commits of other systems.")
    );

    public static readonly ConfigKey<int> TransactionalIdExpirationMs = Section.Int(
        "transactional.id.expiration.ms",
        604800000,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "How long an idle transactional id is kept, in milliseconds.")
    );

    public static readonly ConfigKey<int> AddPartitionsToTxnRetryBackoffMs = Section.Int(
        "add.partitions.to.txn.retry.backoff.ms",
        20,
        ConfigRule.AtLeast(1),
        High(ReadOnly, "Wait before adding a partition to a transaction is retried, in milliseconds.")
    );

    public static readonly ConfigKey<int> AddPartitionsToTxnRetryBackoffMaxMs = Section.Int(
        "add.partitions.to.txn.retry.backoff.max.ms",
        100,
        ConfigRule.AtLeast(0),
        High(ReadOnly, "Total time for which adding a partition to a transaction is retried, in milliseconds.")
    );
}
