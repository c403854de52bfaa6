namespace Moldau.Streams;

/// <summary>Describes which instance has a key of a store, as of the last rebalance.</summary>
public sealed record KeyLocation
{
    internal KeyLocation(int partition, bool isLocal, string? endpoint) => (Partition, IsLocal, Endpoint) = (partition, isLocal, endpoint);

    /// <summary>Gets the partition of the store; -1 for a global table, which each instance has as a whole.</summary>
    public int Partition { get; }

    /// <summary>Gets whether this instance has the key.</summary>
    public bool IsLocal { get; }

    /// <summary>Gets the <see cref="StreamsOptions.Endpoint"/> of the instance that has the key; null if it has none.</summary>
    public string? Endpoint { get; }
}

/// <summary>Thrown by a query for state that another instance has, or that is not restored yet. Ask there, or again later.</summary>
public sealed class StateUnavailableException : Exception
{
    internal StateUnavailableException(string message, KeyLocation? location = null, Exception? inner = null)
        : base(message, inner) => Location = location;

    /// <summary>Gets where the state belongs; null while the instance has no assignment.</summary>
    public KeyLocation? Location { get; }
}
