using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Registry;
using Moldau.Client.Security;
using Moldau.Commands;
using Moldau.Configuration;
using Moldau.Operations;

namespace Moldau.Registries;

/// <summary>Reads the client properties that say where a schema registry is. Their names are those of Confluent's clients.</summary>
internal static class RegistryProperties
{
    public const string Address = "schema.registry.url";

    public const string Login = "basic.auth.user.info",
        Token = "bearer.auth.token",
        Prefix = "schema.registry.";

    /// <summary>Gets the names of the properties.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [Address, "basic.auth.credentials.source", "bearer.auth.credentials.source", Login, Token, .. TlsNames];

    private static IEnumerable<string> TlsNames =>
        KafkaProperties.Names.Where(static name => name.StartsWith("ssl.", StringComparison.Ordinal)).Select(static name => Prefix + name);

    /// <summary>Returns how to reach the registry; null if the properties name none.</summary>
    /// <exception cref="ConfigException">The address is invalid.</exception>
    /// <exception cref="UsageException">A certificate cannot be read.</exception>
    /// <param name="properties">The properties of the registry.</param>
    /// <param name="cluster">
    /// The properties of the cluster, whose login and truststore apply to a registry on its nodes without its own login; null for none.
    /// </param>
    public static SchemaRegistryOptions? Find(ClientProperties properties, ClientProperties? cluster = null)
    {
        if (properties.GetText(Address) is not { } address)
            return null;
        SchemaRegistryOptions options = For(address, properties.GetText(Login), properties.GetText(Token));
        Func<string, string?> tls = name => properties.GetText(Prefix + name);
        // Hosted services have a registry with a public certificate on the host of a cluster with a private CA.
        bool hasOwnLogin = options is not { User: null, Token: null } || address.Contains('@', StringComparison.Ordinal);
        if (cluster is not null && !hasOwnLogin && ClusterRegistry.LoginAt(options.Addresses, cluster) is var (user, password))
        {
            options = options with { User = user, Password = password };
            if (TlsNames.All(name => properties.GetText(name) is null))
                tls = name => name.StartsWith("ssl.truststore.", StringComparison.Ordinal) ? cluster.GetText(name) : null;
        }

        return options with
        {
            Handler = address.Contains("https://", StringComparison.OrdinalIgnoreCase) ? TlsOf(tls) : null,
        };
    }

    /// <summary>Returns how to reach a registry. Requests fail at once if it does not answer.</summary>
    /// <param name="address">One or more addresses, which may contain a login.</param>
    /// <param name="login">The user and the password with a colon between them; null for none.</param>
    /// <param name="token">A token instead of them; null for none.</param>
    /// <exception cref="ConfigException">An address is invalid.</exception>
    private static SchemaRegistryOptions For(string address, string? login, string? token)
    {
        string[] parts = login?.Split(':', 2) ?? [];
        try
        {
            return SchemaRegistryOptions.For(address) with
            {
                User = parts.Length > 0 ? parts[0] : null,
                Password = parts.Length > 1 ? parts[1] : null,
                Token = token is null ? null : _ => new ValueTask<string>(token),
                Retries = 0,
            };
        }
        catch (FormatException e)
        {
            throw new ConfigException(Address, address, e.Message);
        }
    }

    private static RegistryTls TlsOf(Func<string, string?> get)
    {
        try
        {
#pragma warning disable RS0030 // Certificates are valid by the clock of the system.
            return new RegistryTls(ClientSecurity.FromProperties(get).Tls, TimeProvider.System);
#pragma warning restore RS0030
        }
        catch (FormatException e)
        {
            throw new UsageException($"{Prefix}{e.Message}");
        }
    }
}
