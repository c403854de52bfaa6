using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Moldau.Hosting.Services.Web;
using Moldau.Runtime;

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

    private static readonly TimeSpan PendingTime = TimeSpan.FromMinutes(10);

    private readonly byte[] key = Convert.FromHexString(Secret.New(scheduler));
    private readonly OpenIdClient client = new(options, new Uri(options.ConsoleUrl, ReturnPath[1..]), scheduler.Time);

    /// <summary>Gets the name of the provider for people.</summary>
    public string Provider => options.Issuer.Host;

    /// <summary>Begins a login.</summary>
    /// <param name="next">The address to show afterwards.</param>
    /// <param name="cancellation">Cancelled when the console stops.</param>
    /// <returns>The page of the provider, and the attempt, which the browser has to show when it comes back.</returns>
    /// <exception cref="PageException">The provider does not answer.</exception>
    public async Task<(string Url, string Attempt)> BeginAsync(string next, CancellationToken cancellation)
    {
        string begunAt = scheduler.Time.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture),
            attempt = $"{Secret.New(scheduler)}.{begunAt}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(next))}",
            challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(Seal("verifier", attempt))));
        return (await client.AuthorizeUrlAsync(Seal("state", attempt), challenge, cancellation), attempt);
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
        GrantedTokens first = await client.RedeemAsync(code, Seal("verifier", attempt), cancellation);
        return (new TokenSource(first, client.RefreshAsync, scheduler.Time), Encoding.UTF8.GetString(Base64Url.DecodeFromChars(parts[2])));
    }

    /// <inheritdoc/>
    public void Dispose() => client.Dispose();

    private string Seal(string purpose, string attempt) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{purpose} {attempt}")));
}
