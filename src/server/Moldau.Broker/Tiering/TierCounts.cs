namespace Moldau.Broker.Tiering;

/// <summary>Counts what one partition has done with the tier.</summary>
internal sealed class TierCounts
{
    public OperationCounts Copies { get; } = new();

    public OperationCounts Fetches { get; } = new();

    public OperationCounts Deletions { get; } = new();

    /// <summary>Gets the times that the replica has taken epochs and producers from the tier.</summary>
    public OperationCounts Starts { get; } = new();
}

/// <summary>Counts the operations of one kind. Thread-safe.</summary>
internal sealed class OperationCounts
{
    private long requests,
        errors,
        bytes;

    /// <summary>Gets the counts. The requests include the failed ones.</summary>
    public OperationTotals Totals => new(Volatile.Read(ref requests), Volatile.Read(ref errors), Volatile.Read(ref bytes));

    /// <summary>Gets why the last operation failed; null if it has succeeded.</summary>
    public string? Failure { get; private set; }

    public void Succeeded(long size = 0)
    {
        Interlocked.Increment(ref requests);
        Interlocked.Add(ref bytes, size);
        Failure = null;
    }

    public void Failed(Exception failure)
    {
        Interlocked.Increment(ref requests);
        Interlocked.Increment(ref errors);
        Failure = failure.Message;
    }
}

/// <summary>Represents the values of <see cref="OperationCounts"/>, or their sum.</summary>
internal readonly record struct OperationTotals(long Requests, long Errors, long Bytes)
{
    public OperationTotals Plus(OperationTotals more) => new(Requests + more.Requests, Errors + more.Errors, Bytes + more.Bytes);
}
