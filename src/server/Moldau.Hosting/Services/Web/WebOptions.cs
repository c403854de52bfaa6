using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Client.Security;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl;

namespace Moldau.Hosting.Services.Web;

/// <summary>Represents where a node serves the web console or the schema registry, and how its users reach the cluster.</summary>
/// <param name="Address">The address to bind.</param>
/// <param name="IsEncrypted">Whether it uses TLS, with the certificate of <paramref name="Listener"/>.</param>
/// <param name="Listener">The listener of the node to which it connects for its users.</param>
/// <param name="Security">How it connects. If that needs a login, each user gives his own.</param>
internal sealed record WebOptions(HttpAddress Address, bool IsEncrypted, ListenerOptions Listener, ClientSecurity Security)
{
    private const string Http = "http://",
        Https = "https://";

    private static readonly string[] PasswordMechanisms = [SaslMechanisms.ScramSha512, SaslMechanisms.ScramSha256, SaslMechanisms.Plain];

    /// <summary>Gets the identity provider where visitors of the console can log in; null if there is none.</summary>
    public OpenIdOptions? OpenId { get; init; }

    /// <summary>Gets whether users can log in with a password.</summary>
    public bool TakesPasswords => PasswordMechanisms.Contains(Security.Sasl.Mechanism);

    /// <summary>Gets whether users log in.</summary>
    public bool HasLogins => Security.UsesSasl;

    /// <summary>Reads <c>moldau.console.listener</c>. Returns null if it is not set.</summary>
    /// <exception cref="ConfigException">The value is no address, or others could open the console without a login or read passwords.</exception>
    public static WebOptions? ForConsole(ConfigValues values)
    {
        if (Place.Find(values, ConsoleKeys.Listener) is not { } place)
            return null;
        if (OpenIdOptions.From(values) is not { } openId)
            return Find(values, place, mayBeOpen: true, PasswordMechanismIn)
                ?? throw place.Refuse(
                    place.Address.IsLocal
                        ? "the console needs a listener for clients with PLAINTEXT as the first one of the node, or one where users log in with SCRAM or PLAIN; 'moldau console' connects in other ways, too"
                        : "other machines could open the console without a login; it needs a listener where users log in with SCRAM or PLAIN. Or give a port only, and reach the console through an SSH tunnel"
                );
        WebOptions found = Find(values, place, mayBeOpen: false, static enabled =>
            enabled.Contains(SaslMechanisms.OAuthBearer) ? MechanismIn(enabled) : null
        )
            ?? throw place.Refuse(
                "the console needs a listener for clients that accepts the identity provider's access tokens with OAUTHBEARER"
            );
        return found with { OpenId = openId };
    }

    /// <summary>Reads <c>moldau.registry.listener</c>. Returns null if it is not set.</summary>
    /// <exception cref="ConfigException">The value is no address, or others could use the registry without a login or read passwords.</exception>
    public static WebOptions? ForRegistry(ConfigValues values) =>
        Place.Find(values, MoldauKeys.RegistryListener) is not { } place
            ? null
            : Find(values, place, mayBeOpen: true, MechanismIn)
                ?? throw place.Refuse(
                    place.Address.IsLocal
                        ? "the registry needs a listener for clients with PLAINTEXT as the first one of the node, or one where users log in with SCRAM, PLAIN or OAUTHBEARER; 'moldau registry' connects in other ways, too"
                        : "other machines could use the registry without a login; it needs a listener where users log in with SCRAM, PLAIN or OAUTHBEARER. Or give a port only, for programs on this machine"
                );

    /// <summary>Parses a port of this machine, HOST:PORT, or a URL of this form.</summary>
    public static bool TryParse(string text, out HttpAddress? address, out bool isEncrypted)
    {
        isEncrypted = text.StartsWith(Https, StringComparison.OrdinalIgnoreCase);
        string rest =
            isEncrypted ? text[Https.Length..]
            : text.StartsWith(Http, StringComparison.OrdinalIgnoreCase) ? text[Http.Length..]
            : text;
        return HttpAddress.TryParse(rest.TrimEnd('/'), out address);
    }

    /// <summary>Returns why a server with logins must not be reached at an address; null if it may.</summary>
    public static string? Objection(string text, HttpAddress address) =>
        address.IsLocal || text.Contains("://", StringComparison.Ordinal)
            ? null
            : $"other machines would send passwords that everybody can read; use https://{address}, or http://{address} behind a proxy that encrypts";

    // An open listener serves programs on this machine as one user for all.
    private static WebOptions? Find(ConfigValues values, Place place, bool mayBeOpen, Func<IReadOnlyList<string>, string?> mechanismIn)
    {
        ListenerOptions[] listeners =
        [
            .. ListenerOptions.From(values).Where(static each => each is { ServesBroker: true, IsAdvertised: true }),
        ];
        if (mayBeOpen && place.Address.IsLocal && listeners is [{ SecurityProtocol: "PLAINTEXT" } open, ..])
            return new WebOptions(place.Address, place.IsEncrypted, open, new ClientSecurity());
        foreach (ListenerOptions listener in listeners)
        {
            if (listener.SecurityProtocol is not ("SASL_SSL" or "SASL_PLAINTEXT"))
                continue;
            var own = new ListenerValues(values, listener.Name);
            if (mechanismIn(own.Get(SaslKeys.SaslEnabledMechanisms) ?? []) is not { } mechanism)
                continue;
            return Objection(place.Text, place.Address) is { } objection
                ? throw place.Refuse(objection)
                : new WebOptions(place.Address, place.IsEncrypted, listener, SecurityOf(listener, own, mechanism));
        }

        return null;
    }

    private static string? PasswordMechanismIn(IReadOnlyList<string> enabled) => PasswordMechanisms.FirstOrDefault(enabled.Contains);

    // Access tokens are taken with a mechanism of their own in any case.
    private static string? MechanismIn(IReadOnlyList<string> enabled) =>
        PasswordMechanismIn(enabled) ?? (enabled.Contains(SaslMechanisms.OAuthBearer) ? SaslMechanisms.OAuthBearer : null);

    private static ClientSecurity SecurityOf(ListenerOptions listener, ListenerValues own, string mechanism) =>
        ClientSecurity.FromProperties(name =>
            name switch
            {
                "security.protocol" => listener.SecurityProtocol,
                "sasl.mechanism" => mechanism,
                "sasl.jaas.config" => null,
                _ => own.Text(name, mechanism),
            }
        );

    /// <summary>Represents the value of a key that says where to serve something.</summary>
    private sealed record Place(ConfigKey<string?> Key, string Text, HttpAddress Address, bool IsEncrypted)
    {
        public static Place? Find(ConfigValues values, ConfigKey<string?> key) =>
            values.Get(key) is not { Length: > 0 } text ? null
            : TryParse(text, out HttpAddress? address, out bool isEncrypted) ? new Place(key, text, address!, isEncrypted)
            : throw new ConfigException(
                key.Name,
                text,
                "expected a port, for this machine only, or an address such as https://0.0.0.0:8443, with which other machines are served"
            );

        public ConfigException Refuse(string reason) => new(Key.Name, Text, reason);
    }
}
