namespace Moldau.Client.Security;

/// <summary>Specifies how connections are secured (<c>security.protocol</c>). The values are those of Kafka's metadata.</summary>
public enum SecurityProtocol
{
    /// <summary>Neither encrypted nor authenticated.</summary>
    Plaintext = 0,

    /// <summary>Encrypted with TLS. Clients are authenticated by their certificates, if the broker requests them.</summary>
    Ssl = 1,

    /// <summary>Authenticated with SASL, not encrypted.</summary>
    SaslPlaintext = 2,

    /// <summary>Encrypted with TLS and authenticated with SASL.</summary>
    SaslSsl = 3,
}
