using System.Globalization;
using System.Net;
using Moldau.Protocol;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Client.Security;

/// <summary>
/// Gets access tokens as Kafka's properties describe it: from a token endpoint with the client credentials grant, from a file, or an unsecured
/// one for development. Blocking.
/// </summary>
internal sealed class TokenEndpoint(SaslOptions options)
{
    private const string StringClaim = "unsecuredLoginStringClaim_",
        ListClaim = "unsecuredLoginListClaim_",
        LifetimeOption = "unsecuredLoginLifetimeSeconds";

    /// <summary>Returns a new token.</summary>
    /// <exception cref="KafkaException">There is none, for example because the endpoint has refused the client.</exception>
    public string Fetch(DateTimeOffset now)
    {
        JaasEntry? login = SaslClients.ReadLogin(options);
        if (options.TokenEndpoint is not { Length: > 0 } endpoint)
            return Unsecured(login, now);
        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("file" or "http" or "https"))
            throw Refused($"{endpoint} is no URL of a token endpoint or file (sasl.oauthbearer.token.endpoint.url)");
        try
        {
            return uri.IsFile ? File.ReadAllText(uri.LocalPath).Trim() : Request(uri, login, now);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or HttpRequestException or OperationCanceledException)
        {
            throw new KafkaConnectionException($"no access token from {endpoint}: {e.Message}", e);
        }
    }

    private string Request(Uri endpoint, JaasEntry? login, DateTimeOffset now)
    {
        string? id = options.UserName ?? login?.Option("clientId"),
            secret = options.Password ?? login?.Option("clientSecret"),
            scope = options.Scope ?? login?.Option("scope");
        if (id is null || secret is null)
            throw Refused("OAUTHBEARER needs a client id and a client secret (sasl.oauthbearer.client.credentials.client.id and .secret)");
        var grant = new ClientCredentialsGrant(id, secret, string.IsNullOrWhiteSpace(scope) ? null : scope.Trim());
        using HttpRequestMessage request = grant.CreateWithBasicHeader(endpoint);
        using HttpClient http = CreateHttp(login, options.TokenLogin, endpoint, now);
        using HttpResponseMessage response = http.Send(request);
        using var reader = new StreamReader(response.Content.ReadAsStream());
        TokenResponse answer = TokenResponse.Parse(reader.ReadToEnd());
        if (response.StatusCode is HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError)
            throw new HttpRequestException($"the endpoint answered {(int)response.StatusCode}");
        if (!response.IsSuccessStatusCode)
            throw Refused(
                $"{endpoint} refused the client {id}: {(int)response.StatusCode} {answer.Error} {answer.ErrorDescription}".TrimEnd()
            );
        return answer.AccessToken ?? answer.IdToken ?? throw Refused($"the answer of {endpoint} has no access token");
    }

    private static string Unsecured(JaasEntry? login, DateTimeOffset now)
    {
        if (login is null)
            throw Refused("OAUTHBEARER needs a token endpoint (sasl.oauthbearer.token.endpoint.url)");
        double seconds = double.TryParse(login.Option(LifetimeOption), NumberStyles.Float, CultureInfo.InvariantCulture, out double given)
                ? given
                : 3600,
            issued = now.ToUnixTimeMilliseconds() / 1000.0;
        var claims = new Dictionary<string, object>(StringComparer.Ordinal) { ["iat"] = issued, ["exp"] = issued + seconds };
        foreach ((string name, string value) in login.Options)
        {
            if (name.StartsWith(StringClaim, StringComparison.Ordinal))
                claims[name[StringClaim.Length..]] = value;
            // As in Kafka, the first character separates the entries.
            else if (name.StartsWith(ListClaim, StringComparison.Ordinal) && value.Length > 0)
                claims[name[ListClaim.Length..]] = value[1..].Split(value[0]);
        }

        return claims.ContainsKey("sub")
            ? TokenClaims.WriteUnsecured(claims)
            : throw Refused(
                "OAUTHBEARER needs a token endpoint (sasl.oauthbearer.token.endpoint.url), or unsecuredLoginStringClaim_sub for development"
            );
    }

    private static KafkaException Refused(string reason) => new(ErrorCode.SaslAuthenticationFailed, reason);

    // Tokens live for minutes or longer, so that each request has a client of its own.
    private static HttpClient CreateHttp(JaasEntry? login, TokenLoginOptions options, Uri endpoint, DateTimeOffset now)
    {
        var handler = new DirectHttp(options.ConnectTimeout);
        try
        {
            handler.Secure(login, endpoint, now);
        }
        catch (FormatException e)
        {
            handler.Dispose();
            throw new KafkaException(ErrorCode.InvalidConfig, $"{e.Message} (in the login module of sasl.jaas.config)", e);
        }

        TimeSpan timeout = (options.ConnectTimeout ?? TimeSpan.Zero) + (options.ReadTimeout ?? Limits.TokenRequestTime);
        return DirectHttp.CreateClient(handler, timeout, Limits.TokenResponseBytes);
    }
}
