namespace Moldau.Streams;

/// <summary>Describes an instance with its partitions of a store, as of the last rebalance.</summary>
public sealed class StoreInstance
{
    internal StoreInstance(bool isLocal, string? endpoint, IReadOnlyList<int> partitions) =>
        (IsLocal, Endpoint, Partitions) = (isLocal, endpoint, partitions);

    /// <summary>Gets whether it is this instance.</summary>
    public bool IsLocal { get; }

    /// <summary>Gets its <see cref="StreamsOptions.Endpoint"/>; null if it has none.</summary>
    public string? Endpoint { get; }

    /// <summary>Gets its partitions in ascending order; only -1 for a global table, which each instance has as a whole.</summary>
    public IReadOnlyList<int> Partitions { get; }
}
