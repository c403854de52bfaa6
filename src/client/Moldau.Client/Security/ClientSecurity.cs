using Moldau.Protocol.Messages;

namespace Moldau.Client.Security;

/// <summary>Represents how the connections of a client are encrypted and authenticated.</summary>
public sealed record ClientSecurity
{
    /// <summary>Gets the security protocol (<c>security.protocol</c>). Default <see cref="SecurityProtocol.Plaintext"/>.</summary>
    public SecurityProtocol Protocol { get; init; }

    /// <summary>Gets the options of TLS, used with <see cref="SecurityProtocol.Ssl"/> and <see cref="SecurityProtocol.SaslSsl"/>.</summary>
    public TlsOptions Tls { get; init; } = new();

    /// <summary>
    /// Gets the options of SASL, used with <see cref="SecurityProtocol.SaslPlaintext"/> and <see cref="SecurityProtocol.SaslSsl"/>.
    /// </summary>
    public SaslOptions Sasl { get; init; } = new();

    /// <summary>Gets whether connections are encrypted.</summary>
    public bool UsesTls => Protocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;

    /// <summary>Gets whether connections are authenticated with SASL.</summary>
    public bool UsesSasl => Protocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;

    /// <summary>Gets a function that returns the node that the first request of a connection names; null for none. Only nodes set it.</summary>
    internal Func<NodeIncarnation>? Sender { get; init; }

    /// <summary>Gets a function that returns the cluster to which the server has to belong, or null if unknown.</summary>
    internal Func<string?>? ExpectedCluster { get; init; }

    /// <summary>Gets the node of that cluster that has to answer (KIP-1242); negative if any may.</summary>
    internal int ExpectedNode { get; init; } = -1;

    /// <summary>Returns the options of a connection that is meant for one node.</summary>
    internal ClientSecurity ToNode(int nodeId) => ExpectedCluster is null ? this : this with { ExpectedNode = nodeId };

    /// <summary>Reads the names that Kafka's clients use, such as <c>security.protocol</c> and <c>ssl.truststore.location</c>.</summary>
    /// <param name="get">Returns the value of a property; null if the property is missing.</param>
    /// <exception cref="FormatException">A property has an invalid value. The message names the property.</exception>
    public static ClientSecurity FromProperties(Func<string, string?> get) => new ClientSecurity().With(get);

    /// <summary>Returns options in which Kafka's properties replace values.</summary>
    /// <inheritdoc cref="FromProperties"/>
    internal ClientSecurity With(Func<string, string?> get) =>
        new()
        {
            Protocol = ProtocolOf(get("security.protocol")) ?? Protocol,
            Tls = Tls.With(get),
            Sasl = Sasl.With(get),
        };

    private static SecurityProtocol? ProtocolOf(string? name) =>
        name switch
        {
            _ when string.IsNullOrWhiteSpace(name) => null,
            _ when name.Spells("PLAINTEXT") => SecurityProtocol.Plaintext,
            _ when name.Spells("SSL") => SecurityProtocol.Ssl,
            _ when name.Spells("SASL_PLAINTEXT") => SecurityProtocol.SaslPlaintext,
            _ when name.Spells("SASL_SSL") => SecurityProtocol.SaslSsl,
            _ => throw new KafkaPropertyException("security.protocol", name, "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"),
        };
}
