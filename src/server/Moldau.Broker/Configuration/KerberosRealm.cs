using Moldau.Security.Sasl.Jaas;

namespace Moldau.Broker.Configuration;

/// <summary>Finds the default realm of Kerberos, whose principals the rule <c>DEFAULT</c> accepts.</summary>
internal static class KerberosRealm
{
    private const string Key = "default_realm";

    /// <summary>
    /// Returns the realm of the node's own principal in its login module, else that of the system's configuration; null if neither is set.
    /// </summary>
    public static string? Find(IEnumerable<JaasEntry> logins) =>
        logins
            .Select(static login => login.Option("principal"))
            .FirstOrDefault(static name => name?.Contains('@', StringComparison.Ordinal) == true)
            is { } principal
            ? principal[(principal.LastIndexOf('@') + 1)..]
            : OfSystem();

    private static string? OfSystem()
    {
        string file = Environment.GetEnvironmentVariable("KRB5_CONFIG") is { Length: > 0 } given ? given : "/etc/krb5.conf";
        if (!File.Exists(file))
            return null;
        string? line = File.ReadLines(file)
            .Select(static line => line.Trim())
            .FirstOrDefault(static line => line.StartsWith(Key, StringComparison.Ordinal) && line.Contains('=', StringComparison.Ordinal));
        return line?[(line.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim();
    }
}
