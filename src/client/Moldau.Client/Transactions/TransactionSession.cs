using Moldau.Client.Connections;
using Moldau.Client.Producing;

namespace Moldau.Client.Transactions;

/// <summary>Represents the producer id and epoch of a transaction, and its protocol.</summary>
/// <param name="Identity">The producer id and epoch, which only the coordinator changes.</param>
/// <param name="HasOwnEpochs">Whether each transaction has an epoch of its own, and brokers add the partitions that are written to (KIP-890,
/// <c>transaction.version</c> 2). Otherwise the producer adds them, and the epoch changes only after an abort.</param>
internal readonly record struct TransactionSession(ProducerIdentity Identity, bool HasOwnEpochs)
{
    private const string FeatureName = "transaction.version";
    private const short FirstLevelWithOwnEpochs = 2;

    /// <summary>The state of a transactional id that has no producer id yet.</summary>
    public static readonly TransactionSession None = new(ProducerIdentity.None, false);

    /// <summary>Returns whether transactions have epochs of their own in the cluster of a broker.</summary>
    public static bool SupportsOwnEpochs(ApiVersionSet versions) =>
        versions.Finalized.Any(static feature => feature.Name == FeatureName && feature.Highest >= FirstLevelWithOwnEpochs);
}
