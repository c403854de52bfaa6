using Moldau.Protocol;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>The APIs that clients use before and during authentication.</summary>
internal static class AuthenticationApis
{
    /// <summary>Returns whether an API is served before authentication is complete.</summary>
    public static bool Contains(ApiKey key) => key is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate;

    /// <summary>
    /// Returns whether an API is served to nodes whose credential this node cannot check for certain, because it has not caught up with the
    /// metadata. Without these APIs, a quorum that starts would never have a leader.
    /// </summary>
    public static bool AreForQuorum(ApiKey key) =>
        key
            is ApiKey.Vote
                or ApiKey.BeginQuorumEpoch
                or ApiKey.EndQuorumEpoch
                or ApiKey.Fetch
                or ApiKey.FetchSnapshot
                or ApiKey.BrokerRegistration
                or ApiKey.BrokerHeartbeat
                or ApiKey.ControllerRegistration;
}
