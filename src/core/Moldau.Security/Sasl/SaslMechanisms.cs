namespace Moldau.Security.Sasl;

/// <summary>The names of the SASL mechanisms that Kafka has.</summary>
public static class SaslMechanisms
{
    /// <summary>User name and password in plain text (RFC 4616).</summary>
    public const string Plain = "PLAIN";

    /// <summary>Salted challenge response with SHA-256 (RFC 7677).</summary>
    public const string ScramSha256 = "SCRAM-SHA-256";

    /// <summary>Salted challenge response with SHA-512.</summary>
    public const string ScramSha512 = "SCRAM-SHA-512";

    /// <summary>OAuth 2 bearer tokens (RFC 7628).</summary>
    public const string OAuthBearer = "OAUTHBEARER";

    /// <summary>Kerberos (RFC 4752).</summary>
    public const string Gssapi = "GSSAPI";
}
