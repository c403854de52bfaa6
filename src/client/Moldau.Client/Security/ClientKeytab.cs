using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Sasl.Kerberos;

namespace Moldau.Client.Security;

/// <summary>Tells the Kerberos library the keytab in the login module of a client.</summary>
internal static class ClientKeytab
{
    private static readonly Lock Gate = new();
    private static string? current;

    /// <summary>Sets the keytab of a login module. Without one, the ticket cache and the keytab of the system are used.</summary>
    public static void Use(JaasEntry? login)
    {
        if (KerberosLibrary.KeytabOf(login) is not { } file)
            return;
        lock (Gate)
        {
            if (file == current)
                return;
            KerberosLibrary.Set("KRB5_CLIENT_KTNAME", file);
            // The library prefers the tickets in its cache to the keytab, and those of the account may be of another user.
            if (!"true".Equals(login!.Option("useTicketCache"), StringComparison.OrdinalIgnoreCase))
                KerberosLibrary.Set("KRB5CCNAME", $"MEMORY:{file}");
            current = file;
        }
    }
}
