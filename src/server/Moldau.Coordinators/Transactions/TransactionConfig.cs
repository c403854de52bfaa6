namespace Moldau.Coordinators.Transactions;

/// <summary>Represents the settings of the transaction coordinator, with Kafka's defaults.</summary>
public sealed record TransactionConfig
{
    /// <summary>Gets <c>transaction.max.timeout.ms</c>.</summary>
    public int MaxTimeoutMs { get; init; } = 15 * 60 * 1000;

    /// <summary>Gets <c>transaction.two.phase.commit.enable</c>.</summary>
    public bool AllowsTwoPhaseCommit { get; init; }

    /// <summary>Gets <c>transaction.abort.timed.out.transaction.cleanup.interval.ms</c>.</summary>
    public int TimeoutCheckMs { get; init; } = 10_000;

    /// <summary>Gets <c>transactional.id.expiration.ms</c>.</summary>
    public int IdExpirationMs { get; init; } = 7 * 24 * 60 * 60 * 1000;

    /// <summary>Gets <c>transaction.remove.expired.transaction.cleanup.interval.ms</c>.</summary>
    public int ExpirationCheckMs { get; init; } = 60 * 60 * 1000;
}
