namespace Moldau.Broker.Tiering;

/// <summary>The exception for an operation of the tier that failed, because of the store, its content or the metadata topic.</summary>
internal sealed class TierException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets whether the records that a read has asked for have no intact copy.</summary>
    public bool IsLost { get; init; }

    /// <summary>Gets whether a read has failed because the cache has no room, and not because of the store.</summary>
    public bool IsCacheFull { get; init; }
}
