using Moldau.Broker.Requests.Connections;
using Moldau.Runtime;
using Moldau.Runtime.Tls;
using Moldau.Security;
using Moldau.Security.Tls;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>
/// The authenticator of SSL listeners: the certificate of the client is its identity. Clients without one are <c>User:ANONYMOUS</c>.
/// </summary>
internal sealed class CertificateAuthenticator(ListenerTls listener) : IAuthenticator
{
    /// <summary>Begins the authentication, which is complete at once.</summary>
    /// <exception cref="UnknownPrincipalException">No mapping rule matches the name in the certificate.</exception>
    public IAuthentication Begin(IConnection connection)
    {
        if (connection is not TlsConnection { PeerCertificate: { } certificate } || !listener.Options.RequestsCertificates)
            return PlaintextAuthenticator.Instance;
        string name = DistinguishedName.ToText(certificate.SubjectName);
        return listener.Options.PrincipalMapping.NameOf(name) is { } principal
            ? new PlaintextAuthenticator(new Principal(Principal.User, principal))
            : throw new UnknownPrincipalException($"no rule of ssl.principal.mapping.rules matches the certificate {name}");
    }
}

/// <summary>Thrown for a client whose certificate cannot be mapped to a principal.</summary>
internal sealed class UnknownPrincipalException(string message) : IOException(message);
