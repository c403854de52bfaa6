namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>Represents the values of <see cref="OperationCounts"/>, or their sum.</summary>
internal readonly record struct OperationTotals(long Requests, long Errors, long Bytes)
{
    public OperationTotals Plus(OperationTotals more) => new(Requests + more.Requests, Errors + more.Errors, Bytes + more.Bytes);

    public static OperationTotals Of(OperationCounts counts) => new(counts.Requests, counts.Errors, counts.Bytes);
}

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
        new(
            OperationTotals.Of(counts.Copies),
            OperationTotals.Of(counts.Fetches),
            OperationTotals.Of(counts.Deletions),
            OperationTotals.Of(counts.Starts)
        );
}
