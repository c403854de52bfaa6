using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Tls;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Web;

/// <summary>Reads the certificate with which pages are served.</summary>
internal static class WebCertificate
{
    /// <summary>Reads the certificate of a listener. Browsers are not asked for theirs.</summary>
    /// <param name="values">The configuration.</param>
    /// <param name="listener">The name of the listener, whose keys come before those of the node.</param>
    /// <param name="key">The key that wants a certificate, for error messages.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    /// <exception cref="ConfigException">There is no certificate, or it cannot be used.</exception>
    public static ListenerTls Read(ConfigValues values, string listener, string key, TimeProvider time, ILogger logger)
    {
        try
        {
            TlsListenerOptions options = TlsListenerKeys.Read(values, listener, "SSL") with
            {
                RequestsCertificates = false,
                RequiresCertificates = false,
                ServesNodes = false,
            };
            return new ListenerTls(options, time, logger);
        }
        catch (TlsStoreException e)
        {
            throw new ConfigException(key, "https://", e.Message);
        }
    }
}
