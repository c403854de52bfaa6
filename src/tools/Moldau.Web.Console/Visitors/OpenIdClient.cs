using System.Globalization;
using System.Text.Json;
using Duende.IdentityModel;
using Duende.IdentityModel.Client;
using Moldau.Client.Security;
using Moldau.Hosting.Services.Web;

namespace Moldau.Web.Visitors;

/// <summary>
/// Sends the requests of OpenID Connect to an identity provider. The only class that uses Duende.IdentityModel, so that a console without a
/// provider does not load it. Thread-safe.
/// </summary>
/// <param name="options">The identity provider.</param>
/// <param name="returnUrl">The page to which the provider sends browsers back.</param>
/// <param name="time">The clock.</param>
internal sealed class OpenIdClient(OpenIdOptions options, Uri returnUrl, TimeProvider time) : IDisposable
{
    private const int ResponseBytesMax = 1024 * 1024;

    private static readonly TimeSpan DiscoveryTime = TimeSpan.FromMinutes(1),
        PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private (Task<ProtocolResponse> Document, long AskedAt)? discovery;

    // A new connection for each request: the provider may just be closing a kept one, and a code or refresh token cannot be sent twice.
    private readonly HttpClient http = DirectHttp.CreateClient(
        new DirectHttp(keepsConnections: false),
        TimeSpan.FromSeconds(10),
        ResponseBytesMax
    );

    private string Provider => options.Issuer.Host;

    /// <summary>Returns the login page of the provider.</summary>
    /// <exception cref="PageException">The provider does not answer.</exception>
    public async Task<string> AuthorizeUrlAsync(string state, string codeChallenge, CancellationToken cancellation) =>
        new RequestUrl(await EndpointAsync(OidcConstants.Discovery.AuthorizationEndpoint, cancellation)).CreateAuthorizeUrl(
            options.ClientId,
            OidcConstants.ResponseTypes.Code,
            scope: options.Scope,
            redirectUri: returnUrl.AbsoluteUri,
            state: state,
            codeChallenge: codeChallenge,
            codeChallengeMethod: OidcConstants.CodeChallengeMethods.Sha256
        );

    /// <summary>Exchanges an authorization code for tokens.</summary>
    /// <exception cref="PageException">The provider refuses the code (403), or does not answer (502).</exception>
    public async Task<GrantedTokens> RedeemAsync(string code, string codeVerifier, CancellationToken cancellation)
    {
        if (string.IsNullOrWhiteSpace(code))
            throw Refused("it has sent no code");
        using var request = new AuthorizationCodeTokenRequest
        {
            Code = code,
            RedirectUri = returnUrl.AbsoluteUri,
            CodeVerifier = codeVerifier,
        };
        await AddressAsync(request, cancellation);
        return TokensOf(await http.RequestAuthorizationCodeTokenAsync(request, cancellation));
    }

    /// <summary>Exchanges a refresh token for new tokens.</summary>
    /// <exception cref="PageException">The provider refuses the token (403), or does not answer (502).</exception>
    public async Task<GrantedTokens> RefreshAsync(string refreshToken)
    {
        using var request = new RefreshTokenRequest { RefreshToken = refreshToken };
        await AddressAsync(request, CancellationToken.None);
        return TokensOf(await http.RequestRefreshTokenAsync(request));
    }

    /// <inheritdoc/>
    public void Dispose() => http.Dispose();

    private async Task AddressAsync(TokenRequest request, CancellationToken cancellation)
    {
        request.Address = await EndpointAsync(OidcConstants.Discovery.TokenEndpoint, cancellation);
        request.ClientId = options.ClientId;
        if (options.ClientSecret is { Length: > 0 } secret)
        {
            (request.ClientSecret, request.ClientCredentialStyle) = (secret, ClientCredentialStyle.AuthorizationHeader);
            request.Parameters.Add(OidcConstants.TokenRequest.ClientId, options.ClientId);
        }
        else
            request.ClientCredentialStyle = ClientCredentialStyle.PostBody;
    }

    private GrantedTokens TokensOf(TokenResponse response)
    {
        ThrowIfUnusable(response);
        // The library returns a JSON null as an empty string.
        if (Present(response.AccessToken) is not { } token)
            throw Refused(
                Present(response.ErrorDescription)
                    ?? Present(response.TryGet(OidcConstants.TokenResponse.Error))
                    ?? "it has sent no access token"
            );
        // ExpiresIn would be 0 for a number with a fraction.
        string? lifetime = response.TryGet(OidcConstants.TokenResponse.ExpiresIn);
        decimal seconds = decimal.TryParse(lifetime, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal given) ? given : 60;
        return new GrantedTokens(
            new OAuthToken(token, time.GetUtcNow().AddSeconds((double)Math.Clamp(seconds, 1, 86_400))),
            Present(response.RefreshToken)
        );

        static string? Present(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;
    }

    private async Task<string> EndpointAsync(string name, CancellationToken cancellation)
    {
        ProtocolResponse document = await DiscoverAsync().WaitAsync(cancellation);
        return Uri.TryCreate(document.TryGet(name), UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
            ? url.AbsoluteUri
            : throw new PageException(502, $"{Provider} does not say where its {name} is.");
    }

    // Shared by all logins, so that strangers cannot make the console ask until the provider blocks it.
    private Task<ProtocolResponse> DiscoverAsync()
    {
        lock (gate)
        {
            if (discovery is not ({ } document, long askedAt) || (document.IsCompleted && time.GetElapsedTime(askedAt) > KeptFor(document)))
                discovery = (FetchDocumentAsync(), time.GetTimestamp());
            return discovery.Value.Document;
        }

        static TimeSpan KeptFor(Task document) => document.IsCompletedSuccessfully ? DiscoveryTime : PauseAfterFailure;
    }

    // Not GetDiscoveryDocumentAsync, which fails with the key set and with endpoints that the console does not use. Brokers check the
    // tokens.
    private async Task<ProtocolResponse> FetchDocumentAsync()
    {
        ProtocolResponse document;
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(options.Issuer, OidcConstants.Discovery.DiscoveryEndpoint));
            document = await ProtocolResponse.FromHttpResponseAsync<ProtocolResponse>(response);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            document = ProtocolResponse.FromException<ProtocolResponse>(e);
        }

        ThrowIfUnusable(document);
        return document;
    }

    private void ThrowIfUnusable(ProtocolResponse response)
    {
        int status = (int)response.HttpStatusCode;
        // An overloaded provider has refused nobody.
        string? problem =
            response.Exception is { } failure ? failure.Message
            : status is 429 or >= 500 ? $"status {status}"
            : response.Json is not { ValueKind: JsonValueKind.Object } ? $"status {status} without a JSON object"
            : null;
        if (problem is not null)
            throw new PageException(502, $"The identity provider {Provider} does not answer as it should: {problem}");
    }

    private PageException Refused(string reason) => new(403, $"{Provider} refuses the login: {reason}.");
}
