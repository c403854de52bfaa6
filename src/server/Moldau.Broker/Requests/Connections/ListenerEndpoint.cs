using Moldau.Broker.Requests.Authentication;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Requests.Connections;

/// <summary>A listener of the node.</summary>
/// <param name="Name">The name in <c>listeners</c>.</param>
/// <param name="SecurityProtocol">Kafka's name of the security protocol.</param>
/// <param name="Host">The address to bind; empty for every address.</param>
/// <param name="Port">The port; 0 until the listener is bound to a free one.</param>
/// <param name="Kind">The APIs that are served: the broker's, the controller's, or both.</param>
internal sealed record ListenerEndpoint(string Name, string SecurityProtocol, string Host, int Port, ListenerKind Kind)
{
    /// <summary>Gets the host that clients connect to; null if the listener is not advertised.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>Gets the port that clients connect to; 0 for <see cref="Port"/>.</summary>
    public int AdvertisedPort { get; init; }

    /// <summary>Gets how the connections of this listener are encrypted; null: not at all.</summary>
    public ListenerTls? Tls { get; init; }

    /// <summary>Gets what authenticates the connections of this listener.</summary>
    public IAuthenticator Authenticator
    {
        get =>
            field
            ?? (
                SecurityProtocol == "PLAINTEXT"
                    ? PlaintextAuthenticator.Instance
                    : throw new NodeStartException($"listener {Name}: security protocol {SecurityProtocol} is not supported")
            );
        init;
    }
}
