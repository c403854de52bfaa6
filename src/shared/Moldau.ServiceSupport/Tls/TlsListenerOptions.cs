using System.Net.Security;
using System.Security.Authentication;
using Moldau.Security.Tls;

namespace Moldau.ServiceSupport.Tls;

/// <summary>Represents the TLS configuration of a listener.</summary>
internal sealed record TlsListenerOptions
{
    /// <summary>Gets the name of the listener.</summary>
    public required string Listener { get; init; }

    /// <summary>Gets whether clients are asked for a certificate (<c>ssl.client.auth</c>).</summary>
    public bool RequestsCertificates { get; init; }

    /// <summary>Gets whether clients without a certificate are refused.</summary>
    public bool RequiresCertificates { get; init; }

    /// <summary>Gets whether other nodes connect to the listener.</summary>
    public bool ServesNodes { get; init; }

    /// <summary>Gets the versions of TLS (<c>ssl.enabled.protocols</c>, <c>ssl.protocol</c>).</summary>
    public SslProtocols Protocols { get; init; }

    /// <summary>Gets <c>ssl.cipher.suites</c>; null for those of the system.</summary>
    public CipherSuitesPolicy? CipherSuites { get; init; }

    /// <summary>Gets <c>ssl.principal.mapping.rules</c>.</summary>
    public required PrincipalMapping PrincipalMapping { get; init; }

    /// <summary>Gets <c>ssl.allow.dn.changes</c>.</summary>
    public bool AllowsNameChanges { get; init; }

    /// <summary>Gets <c>ssl.allow.san.changes</c>.</summary>
    public bool AllowsHostChanges { get; init; }

    /// <summary>Gets the function that returns the values of the keys for certificates.</summary>
    public required Func<string, string?> StoreValue { get; init; }
}
