namespace Moldau.Client.Transactions;

/// <summary>Defines how a transaction has ended.</summary>
internal enum TransactionOutcome
{
    /// <summary>Consumers get its records, and the group continues after those that were read.</summary>
    Committed,

    /// <summary>Its records and offsets have no effect.</summary>
    Aborted,

    /// <summary>The coordinator has not responded to the commit.</summary>
    Unknown,
}
