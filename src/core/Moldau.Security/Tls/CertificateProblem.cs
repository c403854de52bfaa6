namespace Moldau.Security.Tls;

/// <summary>Represents what is wrong with the certificate of a peer.</summary>
/// <param name="Alert">The alert that tells it to the peer.</param>
/// <param name="Reason">The reason, with the remedy.</param>
public sealed record CertificateProblem(TlsAlert Alert, string Reason);

/// <summary>Specifies the alerts of TLS that concern certificates (RFC 8446, section 6).</summary>
public enum TlsAlert : byte
{
    /// <summary>The certificate is not valid, or not for this peer.</summary>
    BadCertificate = 42,

    /// <summary>The certificate has expired, or is not valid yet.</summary>
    CertificateExpired = 45,

    /// <summary>The authority that issued the certificate is unknown.</summary>
    UnknownAuthority = 48,

    /// <summary>The peer has sent no certificate.</summary>
    CertificateRequired = 116,
}
