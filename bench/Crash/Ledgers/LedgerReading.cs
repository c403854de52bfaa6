namespace Moldau.Crash.Ledgers;

/// <summary>Reads many partitions back at the same time.</summary>
internal static class LedgerReading
{
    /// <summary>Runs a blocking read for each ledger, on <see cref="Limits.Readers"/> threads of their own.</summary>
    public static Task ReadEachAsync(this IEnumerable<Ledger> ledgers, Action<Ledger> read) =>
        Task.WhenAll(
            ledgers
                .Index()
                .GroupBy(static each => each.Index % Limits.Readers, static each => each.Item)
                .Select(share =>
                    Task.Factory.StartNew(
                        () => share.ToList().ForEach(read),
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );
}
