namespace Moldau.Coordinators.Transactions;

/// <summary>Defines the levels of <c>transaction.version</c>.</summary>
public static class TransactionVersions
{
    /// <summary>The name of the feature.</summary>
    public const string FeatureName = "transaction.version";

    /// <summary>The level from which on records have optional fields.</summary>
    public const short WithFlexibleRecords = 1;

    /// <summary>The level from which on each transaction has an epoch of its own (KIP-890).</summary>
    public const short WithOwnEpochs = 2;
}
