using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Tls;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Configuration;

/// <summary>Reads the <c>ssl.*</c> keys of a node's listener.</summary>
internal static class TlsListenerKeys
{
    /// <summary>Reads the configuration of a listener.</summary>
    /// <exception cref="ConfigException">A value for this listener is invalid.</exception>
    /// <exception cref="TlsStoreException">A version, cipher suite or mapping rule is invalid.</exception>
    public static TlsListenerOptions Read(ConfigValues values, string listener, string protocol)
    {
        var own = new ListenerValues(values, listener);
        // With SASL the login decides who a client is. As in Kafka, certificates are asked for only where the key is set for the listener
        // itself (KIP-684).
        string? clientAuth = protocol == "SSL" || own.HasOwn(SslKeys.SslClientAuth) ? own.Get(SslKeys.SslClientAuth) : "none";
        return new TlsListenerOptions
        {
            Listener = listener,
            RequestsCertificates = clientAuth is "requested" or "required",
            RequiresCertificates = clientAuth is "required",
            ServesNodes = (values.Get(ListenerKeys.ControllerListenerNames) ?? [])
                .Append(NodeSecurity.ListenerOfBrokers(values))
                .Contains(listener, StringComparer.OrdinalIgnoreCase),
            Protocols = TlsVersions.Parse(TlsVersions.UpTo(own.Get(SslKeys.SslEnabledProtocols), own.Get(SslKeys.SslProtocol))),
            CipherSuites = TlsVersions.ParseCipherSuites(own.Get(SslKeys.SslCipherSuites) ?? []),
            PrincipalMapping = PrincipalMapping.Parse(own.Get(SslKeys.SslPrincipalMappingRules)),
            AllowsNameChanges = own.Get(SslKeys.SslAllowDnChanges),
            AllowsHostChanges = own.Get(SslKeys.SslAllowSanChanges),
            StoreValue = own.Text,
        };
    }
}
