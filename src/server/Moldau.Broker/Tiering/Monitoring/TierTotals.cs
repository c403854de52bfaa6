namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>Represents the values of <see cref="TierCounts"/>, or their sum.</summary>
internal readonly record struct TierTotals(
    OperationTotals Copies,
    OperationTotals Fetches,
    OperationTotals Deletions,
    OperationTotals Starts
)
{
    public TierTotals Plus(TierTotals more) =>
        new(Copies.Plus(more.Copies), Fetches.Plus(more.Fetches), Deletions.Plus(more.Deletions), Starts.Plus(more.Starts));

    public static TierTotals Of(TierCounts counts) =>
        new(counts.Copies.Totals, counts.Fetches.Totals, counts.Deletions.Totals, counts.Starts.Totals);
}
