namespace Moldau.Coordinators.Groups;

/// <summary>Represents the client that sent a request.</summary>
/// <param name="ClientId">The client id in the request header, or an empty string if it is null.</param>
/// <param name="ClientHost">The client's address with a slash in front, as in Kafka's group records.</param>
/// <param name="ApiVersion">The version of the request.</param>
public readonly record struct RequestOrigin(string ClientId, string ClientHost, short ApiVersion)
{
    /// <summary>
    /// Gets whether a consumer may have lost the response to its last heartbeat without saying so. librdkafka waits one interval for it,
    /// connects again, and goes on as if it had not sent that heartbeat.
    /// </summary>
    public bool MayHaveLostResponse { get; init; }

    /// <summary>Gets an upper bound for the round trip time of the client's link, in milliseconds; 0 if it is unknown.</summary>
    public int RoundTripMs { get; init; }

    /// <summary>Gets the name of the client's principal, for events; null if it is unknown.</summary>
    public string? User { get; init; }
}
