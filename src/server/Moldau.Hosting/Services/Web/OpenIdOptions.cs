using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Hosting.Services.Web;

/// <summary>Represents the identity provider (OpenID Connect) where users of the web console can log in.</summary>
/// <param name="Issuer">Its URL.</param>
/// <param name="ClientId">The name of the console there.</param>
/// <param name="ClientSecret">The secret of the console there; null if it has none.</param>
/// <param name="Scope">What the console asks for.</param>
/// <param name="ConsoleUrl">The address of the console, with a slash at its end, to which the provider sends browsers back.</param>
internal sealed record OpenIdOptions(Uri Issuer, string ClientId, string? ClientSecret, string Scope, Uri ConsoleUrl)
{
    /// <summary>Reads the options. Returns null if there is no identity provider.</summary>
    /// <exception cref="ConfigException">A URL is invalid, or another key is missing.</exception>
    public static OpenIdOptions? From(ConfigValues values) =>
        values.Get(ConsoleKeys.OidcIssuer) is not { Length: > 0 }
            ? null
            : new OpenIdOptions(
                UrlOf(values, ConsoleKeys.OidcIssuer),
                values.Get(ConsoleKeys.OidcClientId) is { Length: > 0 } id
                    ? id
                    : throw ConfigException.Missing(
                        ConsoleKeys.OidcClientId.Name,
                        "the identity provider has to know the console by a name"
                    ),
                values.Get(ConsoleKeys.OidcClientSecret),
                values.Get(ConsoleKeys.OidcScope)!,
                UrlOf(values, ConsoleKeys.Url)
            );

    private static Uri UrlOf(ConfigValues values, ConfigKey<string?> key) =>
        values.Get(key) is not { Length: > 0 } text
            ? throw ConfigException.Missing(key.Name, "authentication at an identity provider needs it")
        : Uri.TryCreate(text.TrimEnd('/') + "/", UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" ? url
        : throw new ConfigException(key.Name, text, "expected a URL that begins with https://");
}
