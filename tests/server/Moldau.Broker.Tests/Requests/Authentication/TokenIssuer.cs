using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Moldau.Broker.Tests.Requests.Authentication;

/// <summary>
/// An issuer of signed access tokens on a loopback port: <c>/keys</c> has its keys, and <c>/token</c> gives the client "alice" with the
/// secret "secret" a token.
/// </summary>
internal sealed class TokenIssuer : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly Func<DateTimeOffset> now;
    private readonly TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RsaSecurityKey key = NewKey("1");

    public TokenIssuer(Func<DateTimeOffset> now)
    {
        this.now = now;
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            Url = $"http://127.0.0.1:{((IPEndPoint)probe.LocalEndpoint).Port}";
        }

        listener.Prefixes.Add($"{Url}/");
        listener.Start();
        _ = ServeAsync();
    }

    public string Url { get; }

    /// <summary>Gets the number of requests for the keys.</summary>
    public int KeyRequests { get; private set; }

    /// <summary>Gets or sets what requests for the keys wait for: the status of their response. Null: they are answered at once.</summary>
    public TaskCompletionSource<int>? Hold { get; set; }

    /// <summary>Gets a task that ends when a request for the keys waits.</summary>
    public Task Held => held.Task;

    /// <summary>Gets the number of requests for tokens.</summary>
    public int TokenRequests { get; private set; }

    /// <summary>Signs tokens with another key from now on.</summary>
    public void Rotate(string id) => key = NewKey(id);

    /// <summary>Returns a token.</summary>
    public string Issue(
        string subject,
        string audience = "cluster",
        string? issuer = null,
        TimeSpan? life = null,
        TimeSpan? issuedIn = null
    )
    {
        DateTime from = (now() + (issuedIn ?? TimeSpan.Zero)).UtcDateTime;
        return new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            new SecurityTokenDescriptor
            {
                Claims = new Dictionary<string, object> { ["sub"] = subject },
                Audience = audience,
                Issuer = issuer ?? Url,
                IssuedAt = from,
                Expires = from + (life ?? TimeSpan.FromMinutes(1)),
                SigningCredentials = new SigningCredentials(key, SecurityAlgorithms.RsaSha256),
            }
        );
    }

    /// <summary>Returns a token with any claims.</summary>
    public string Sign(Dictionary<string, object> claims) =>
        new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(
            new SecurityTokenDescriptor { Claims = claims, SigningCredentials = new SigningCredentials(key, SecurityAlgorithms.RsaSha256) }
        );

    /// <summary>Returns the public keys as a JSON Web Key Set.</summary>
    public string Keys()
    {
        RSAParameters parameters = key.Rsa.ExportParameters(false);
        return $$"""{"keys":[{"kty":"RSA","use":"sig","alg":"RS256","kid":"{{key.KeyId}}","n":"{{Base64UrlEncoder.Encode(parameters.Modulus)}}","e":"{{Base64UrlEncoder.Encode(parameters.Exponent)}}"}]}""";
    }

    public void Dispose() => ((IDisposable)listener).Dispose();

    private static RsaSecurityKey NewKey(string id) => new(RSA.Create(2048)) { KeyId = id };

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                HttpListenerContext context = await listener.GetContextAsync();
                bool isAlice = context.Request.Headers["Authorization"] == $"Basic {Convert.ToBase64String("alice:secret"u8)}";
                string answer;
                if (context.Request.Url!.AbsolutePath == "/keys")
                {
                    KeyRequests++;
                    if (Hold is { } hold)
                    {
                        held.TrySetResult();
                        context.Response.StatusCode = await hold.Task;
                    }

                    answer = Keys();
                }
                else
                {
                    TokenRequests++;
                    context.Response.StatusCode = isAlice ? 200 : 401;
                    answer = isAlice ? $$"""{"access_token":"{{Issue("alice")}}"}""" : """{"error":"invalid_client"}""";
                }

                context.Response.Close(Encoding.UTF8.GetBytes(answer), willBlock: true);
            }
        }
        catch (Exception closed) when (closed is HttpListenerException or ObjectDisposedException) { }
    }
}
