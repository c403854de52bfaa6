using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Web;
using Moldau.Processes;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Cli.Fixtures.Consoles;

/// <summary>An identity provider (OpenID Connect) that knows everybody who asks as one user. Its tokens have no signature.</summary>
internal sealed class IdentityProvider : IDisposable
{
    public const string ClientId = "console",
        ClientSecret = "the secret: of it";

    private readonly HttpListener listener = new();
    private readonly string user;
    private readonly TimeSpan lifetime;
    private string challenge = "";
    private int granted;
    private int described;

    public IdentityProvider(string user, TimeSpan lifetime)
    {
        (this.user, this.lifetime) = (user, lifetime);
        Url = $"http://127.0.0.1:{FreePorts.NextPair()}/realm/";
        listener.Prefixes.Add(Url);
        listener.Start();
        _ = Task.Run(ServeAsync);
    }

    public string Url { get; }

    /// <summary>Gets how many access tokens it has given.</summary>
    public int Granted => Volatile.Read(ref granted);

    /// <summary>Gets how often it was asked for its endpoints.</summary>
    public int Described => Volatile.Read(ref described);

    /// <summary>Gets or sets whether it refuses the user, whose access tokens stay valid.</summary>
    public bool IsUserDisabled { get; set; }

    /// <summary>Gets or sets whether it sends no tokens, as a proxy before a provider that is down.</summary>
    public bool IsDown { get; set; }

    public void Dispose() => listener.Close();

    private async Task ServeAsync()
    {
        while (listener.IsListening)
        {
            HttpListenerContext context;
            try
            {
                context = await listener.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }

            using HttpListenerResponse response = context.Response;
            switch (context.Request.Url!.AbsolutePath)
            {
                case "/realm/.well-known/openid-configuration":
                    Interlocked.Increment(ref described);
                    await SendAsync(response, new { authorization_endpoint = Url + "login", token_endpoint = Url + "token" });
                    break;
                case "/realm/login":
                    var asked = HttpUtility.ParseQueryString(context.Request.Url.Query);
                    challenge = asked["code_challenge"]!;
                    response.Redirect($"{asked["redirect_uri"]}?code=42&state={asked["state"]}");
                    break;
                case "/realm/token" when IsDown:
                    response.StatusCode = 502;
                    break;
                default:
                    using (var body = new StreamReader(context.Request.InputStream))
                        await SendAsync(
                            response,
                            Grant(HttpUtility.ParseQueryString(await body.ReadToEndAsync()), context.Request.Headers["Authorization"])
                        );
                    break;
            }
        }
    }

    private object Grant(System.Collections.Specialized.NameValueCollection form, string? authorization)
    {
        string expected = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{ClientId}:{WebUtility.UrlEncode(ClientSecret)}"));
        bool isKnown =
            authorization == $"Basic {expected}"
            && form["client_id"] == ClientId
            && (
                form["refresh_token"] == "again"
                || (
                    form["code"] == "42"
                    && Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"]!))) == challenge
                )
            );
        if (!isKnown || IsUserDisabled)
            return new { error = "invalid_grant" };
        Interlocked.Increment(ref granted);
        double now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;
        string token = TokenClaims.WriteUnsecured(
            new Dictionary<string, object>
            {
                ["sub"] = user,
                ["iat"] = now,
                ["exp"] = now + lifetime.TotalSeconds,
            }
        );
        return new
        {
            access_token = token,
            refresh_token = "again",
            expires_in = lifetime.TotalSeconds,
        };
    }

    private static Task SendAsync(HttpListenerResponse response, object answer) =>
        response.OutputStream.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(answer)).AsTask();
}
