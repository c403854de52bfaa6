using Moldau.Broker.Configuration;
using Moldau.Security.Sasl.Kerberos;

namespace Moldau.Broker.Requests.Authentication.Kerberos;

/// <summary>Tells the Kerberos library the keytab that the login module of a listener names.</summary>
internal static class Keytab
{
    /// <summary>
    /// Sets the keytab of a listener, for logins of clients and for those of this node at others. Without one, that of the system is used.
    /// </summary>
    public static void Use(SaslListenerOptions options)
    {
        if (
            options
                .Mechanisms.SelectMany(static mechanism => mechanism.Logins)
                .Select(KerberosLibrary.KeytabOf)
                .FirstOrDefault(static file => file is not null)
            is not { } file
        )
            return;
        KerberosLibrary.Set("KRB5_KTNAME", file);
        KerberosLibrary.Set("KRB5_CLIENT_KTNAME", file);
    }
}
