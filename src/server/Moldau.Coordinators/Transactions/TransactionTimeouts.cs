using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Aborts transactions that take too long, and deletes transactional ids that are not used any more.</summary>
internal sealed class TransactionTimeouts(TransactionConfig config, TransactionTable table, TransactionEnding ending, IShardContext context)
{
    /// <summary>The timeout of transactions that another system decides, which never end by themselves (KIP-939).</summary>
    public const int NoTimeout = int.MaxValue;

    public void AbortOverdue(CoordinatorResult result)
    {
        result.IsAtomic = false;
        long nowMs = result.NowMs;
        // One that needs another producer id, and gets none, follows at the next check.
        foreach (Transaction transaction in Timed(transaction => nowMs - transaction.StartMs > transaction.TimeoutMs))
        {
            if (ending.Fence(transaction, result) == ErrorCode.None)
                result.Report(TransactionEvents.TimedOut(transaction, nowMs));
        }

        // The clock was set back, or is behind that of the former coordinator. Readers would wait for the whole difference.
        short level = context.Cluster.FeatureLevel(TransactionVersions.FeatureName);
        foreach (Transaction transaction in Timed(transaction => transaction.StartMs > nowMs))
            result.Append((transaction with { StartMs = nowMs, UpdatedMs = nowMs }).ToRecord(level));

        result.SetTimer(new TransactionTimeoutTimer(), config.TimeoutCheckMs);
    }

    public void DeleteExpired(CoordinatorResult result)
    {
        result.IsAtomic = false;
        IEnumerable<string> expired = table
            .All.Where(transaction => transaction.IsIdle && transaction.UpdatedMs <= result.NowMs - config.IdExpirationMs)
            .Select(static transaction => transaction.Id);
        foreach (string id in expired.Order(StringComparer.Ordinal))
            result.Append(CoordinatorRecord.Tombstone(new TransactionLogKey { TransactionalId = id }));

        result.SetTimer(new IdExpirationTimer(), config.ExpirationCheckMs);
    }

    /// <summary>Returns the open transactions that have a timeout and meet a condition, in ordinal order.</summary>
    private IEnumerable<Transaction> Timed(Func<Transaction, bool> condition) =>
        table
            .All.Where(transaction =>
                transaction is { Status: TransactionStatus.Ongoing, TimeoutMs: not NoTimeout } && condition(transaction)
            )
            .OrderBy(static transaction => transaction.Id, StringComparer.Ordinal);
}

/// <summary>Checks for transactions that take too long.</summary>
internal sealed record TransactionTimeoutTimer : TransactionTimer;

/// <summary>Checks for transactional ids that are not used any more.</summary>
internal sealed record IdExpirationTimer : TransactionTimer;
