namespace Moldau.Coordinators.Transactions;

/// <summary>The states of a transactional id, with their numbers in <c>__transaction_state</c>.</summary>
internal enum TransactionStatus : sbyte
{
    /// <summary>A producer was initialized, and has no transaction yet.</summary>
    Empty = 0,

    /// <summary>The transaction has partitions, and may get more.</summary>
    Ongoing = 1,

    /// <summary>The transaction is committed. Its markers have yet to be written.</summary>
    PrepareCommit = 2,

    /// <summary>The transaction is aborted. Its markers have yet to be written.</summary>
    PrepareAbort = 3,

    /// <summary>All partitions have the marker of the last transaction, which was committed.</summary>
    CompleteCommit = 4,

    /// <summary>All partitions have the marker of the last transaction, which was aborted.</summary>
    CompleteAbort = 5,

    /// <summary>The id expires. Apache Kafka has this state in memory only.</summary>
    Dead = 6,

    /// <summary>The producer is about to be replaced. Apache Kafka has this state in memory only.</summary>
    PrepareEpochFence = 7,
}
