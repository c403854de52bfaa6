using System.Buffers.Text;
using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Moldau.Broker.Configuration;
using Moldau.Client.Security;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>
/// Lets visitors log in at an identity provider with OpenID Connect: the authorization code flow with PKCE. The provider's access token is
/// the login to the cluster, whose brokers check it. Nothing is kept here for a login that has only begun, since strangers can begin any
/// number: the browser keeps it in a cookie, whose seal is the state that the provider sends back. Thread-safe.
/// </summary>
/// <param name="options">The identity provider.</param>
/// <param name="scheduler">The clock, and random numbers.</param>
internal sealed class OpenIdLogin(OpenIdOptions options, IScheduler scheduler) : IDisposable
{
    /// <summary>The page to which the provider sends browsers back.</summary>
    public const string ReturnPath = "/logged-in";

    private const int AnswerBytesMax = 1024 * 1024;

    private static readonly TimeSpan PendingTime = TimeSpan.FromMinutes(10),
        DescriptionTime = TimeSpan.FromMinutes(1),
        PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly byte[] key = Convert.FromHexString(Secret.New(scheduler));
    private (Task<JsonElement> Answer, long AskedAt)? description;

    // A new connection for each request: the provider may just be closing a kept one, and a code or refresh token cannot be sent twice.
    private readonly HttpClient http = DirectHttp.CreateClient(
        new DirectHttp(keepsConnections: false),
        TimeSpan.FromSeconds(10),
        AnswerBytesMax
    );

    /// <summary>Gets the name of the provider for people.</summary>
    public string Provider => options.Issuer.Host;

    private Uri ReturnUrl => new(options.ConsoleUrl, ReturnPath[1..]);

    /// <summary>Begins a login.</summary>
    /// <param name="next">The address to show afterwards.</param>
    /// <param name="cancellation">Cancelled when the console stops.</param>
    /// <returns>The page of the provider, and the attempt, which the browser has to show when it comes back.</returns>
    /// <exception cref="PageException">The provider does not answer.</exception>
    public async Task<(string Url, string Attempt)> BeginAsync(string next, CancellationToken cancellation)
    {
        string endpoint = await EndpointAsync("authorization_endpoint", cancellation),
            begunAt = scheduler.Time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
            attempt = $"{Secret.New(scheduler)}.{begunAt}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(next))}",
            challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(Seal("verifier", attempt))));
        string query = Form(
            ("response_type", "code"),
            ("client_id", options.ClientId),
            ("redirect_uri", ReturnUrl.AbsoluteUri),
            ("scope", options.Scope),
            ("state", Seal("state", attempt)),
            ("code_challenge", challenge),
            ("code_challenge_method", "S256")
        );
        return ($"{endpoint}{(endpoint.Contains('?') ? '&' : '?')}{query}", attempt);
    }

    /// <summary>Ends a login when the browser has come back.</summary>
    /// <param name="attempt">The attempt in its cookie.</param>
    /// <param name="state">The state in the address.</param>
    /// <param name="code">The code for which the provider gives tokens, once.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The access tokens for the cluster, and the address to show.</returns>
    /// <exception cref="PageException">The login is unknown or too old, or the provider refuses the code.</exception>
    public async Task<(TokenSource Tokens, string Next)> CompleteAsync(
        string attempt,
        string state,
        string code,
        CancellationToken cancellation
    )
    {
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(state), Encoding.UTF8.GetBytes(Seal("state", attempt))))
            throw new PageException(403, "This login was not begun in this browser. Begin again.");
        string[] parts = attempt.Split('.');
        if (
            scheduler.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(long.Parse(parts[1], CultureInfo.InvariantCulture))
            > PendingTime
        )
            throw new PageException(403, "This login is too old. Begin again.");
        GrantedTokens first = await RequestAsync(
            cancellation,
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", ReturnUrl.AbsoluteUri),
            ("code_verifier", Seal("verifier", attempt))
        );
        return (
            new TokenSource(
                first,
                refresh => RequestAsync(CancellationToken.None, ("grant_type", "refresh_token"), ("refresh_token", refresh)),
                scheduler.Time
            ),
            Encoding.UTF8.GetString(Base64Url.DecodeFromChars(parts[2]))
        );
    }

    /// <inheritdoc/>
    public void Dispose() => http.Dispose();

    private string Seal(string purpose, string attempt) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{purpose} {attempt}")));

    private async Task<GrantedTokens> RequestAsync(CancellationToken cancellation, params (string Name, string Value)[] fields)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, await EndpointAsync("token_endpoint", cancellation))
        {
            Content = new StringContent(
                Form([("client_id", options.ClientId), .. fields]),
                Encoding.ASCII,
                "application/x-www-form-urlencoded"
            ),
        };
        if (options.ClientSecret is { Length: > 0 } secret)
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Uri.EscapeDataString(options.ClientId)}:{Uri.EscapeDataString(secret)}"))
            );
        JsonElement answer = await SendAsync(request, cancellation);
        if (Text(answer, "access_token") is not { } token)
            throw new PageException(
                403,
                $"{Provider} refuses the login: {Text(answer, "error_description") ?? Text(answer, "error") ?? "it has sent no access token"}."
            );
        double seconds =
            answer.TryGetProperty("expires_in", out JsonElement time) && time.ValueKind == JsonValueKind.Number ? time.GetDouble() : 60;
        return new GrantedTokens(
            new OAuthToken(token, scheduler.Time.GetUtcNow() + TimeSpan.FromSeconds(Math.Clamp(seconds, 1, 86_400))),
            Text(answer, "refresh_token")
        );
    }

    private async Task<string> EndpointAsync(string name, CancellationToken cancellation)
    {
        JsonElement answer = await DescribeAsync().WaitAsync(cancellation);
        return
            Text(answer, name) is { } endpoint && Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
            ? url.AbsoluteUri
            : throw new PageException(502, $"{Provider} does not say where its {name} is.");
    }

    // Shared by all logins, so that strangers cannot make the console ask until the provider blocks it.
    private Task<JsonElement> DescribeAsync()
    {
        lock (gate)
        {
            if (
                description is not ({ } answer, long askedAt)
                || (answer.IsCompleted && scheduler.Time.GetElapsedTime(askedAt) > KeptFor(answer))
            )
                description = (AskAsync(), scheduler.Time.GetTimestamp());
            return description.Value.Answer;
        }

        static TimeSpan KeptFor(Task answer) => answer.IsCompletedSuccessfully ? DescriptionTime : PauseAfterFailure;

        async Task<JsonElement> AskAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(options.Issuer, ".well-known/openid-configuration"));
            return await SendAsync(request, CancellationToken.None);
        }
    }

    private async Task<JsonElement> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, cancellation);
            // An overloaded provider has refused nobody.
            if ((int)response.StatusCode is 429 or >= 500)
                response.EnsureSuccessStatusCode();
            using JsonDocument answer = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellation));
            return answer.RootElement.ValueKind == JsonValueKind.Object ? answer.RootElement.Clone() : throw new JsonException("no object");
        }
        catch (Exception e)
            when (e is HttpRequestException or JsonException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new PageException(502, $"The identity provider {Provider} does not answer as it should: {e.Message}");
        }
    }

    private static string Form(params ReadOnlySpan<(string Name, string Value)> fields)
    {
        var text = new StringBuilder();
        foreach ((string name, string value) in fields)
            text.Append(CultureInfo.InvariantCulture, $"{(text.Length > 0 ? "&" : "")}{name}={Uri.EscapeDataString(value)}");
        return text.ToString();
    }

    private static string? Text(JsonElement answer, string name) =>
        answer.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
