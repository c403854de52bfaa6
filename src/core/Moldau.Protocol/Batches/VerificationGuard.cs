namespace Moldau.Protocol.Batches;

/// <summary>
/// Shows that the transaction coordinator was asked about a transaction (KIP-890). The log of a partition gives it out before the question,
/// and takes the first batch of the transaction only with it. A marker that is written in between makes it invalid, so that a late answer
/// cannot add records to the next transaction.
/// </summary>
/// <param name="Number">A number that the log uses once; 0 for none.</param>
public readonly record struct VerificationGuard(long Number)
{
    /// <summary>No guard, as for all batches after the first one of a transaction.</summary>
    public static VerificationGuard None => default;
}
