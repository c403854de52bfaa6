namespace Moldau.Insight;

/// <summary>Represents how much of a resource is in use.</summary>
/// <param name="Resource">One of the constants, or a resource of a later release. A noun in the plural.</param>
/// <param name="Used">The amount in use.</param>
/// <param name="Limit">The amount from which more is refused; null if there is no limit.</param>
public sealed record ResourceUse(string Resource, long Used = 0, long? Limit = null)
{
    public const string Descriptors = "file descriptors",
        Connections = "connections",
        AddressConnections = "connections from one address",
        ProducerIds = "producer ids of one partition",
        StateBytes = "bytes of memory for state",
        FetchSessions = "fetch sessions",
        ShareSessions = "share sessions";

    /// <summary>Gets or sets the configuration key of the limit; null if it has none.</summary>
    public string? Setting { get; set; }

    /// <summary>Gets or sets the address, partition or kind of state that uses most; null if that is unknown.</summary>
    public string? Holder { get; set; }

    /// <summary>Gets or sets the amount that <see cref="Holder"/> uses.</summary>
    public long Held { get; set; }
}
