using System.Net;
using System.Text;
using System.Web;
using Microsoft.Extensions.Time.Testing;
using Moldau.Hosting.Services.Web;
using Moldau.Processes;
using Moldau.Web.Visitors;

namespace Moldau.Web.Tests;

/// <summary>Tests the requests to an identity provider against one that sends a scripted token response.</summary>
public sealed class OpenIdClientTests : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly FakeTimeProvider time = new();
    private readonly string url = $"http://127.0.0.1:{FreePorts.NextPair()}/";
    private readonly OpenIdClient client;
    private (string Form, string? Authorization) received;

    public OpenIdClientTests()
    {
        listener.Prefixes.Add(url);
        listener.Start();
        var console = new Uri("https://console.example/");
        client = new OpenIdClient(new OpenIdOptions(new Uri(url), "console", null, "openid", console), console, time);
    }

    [Theory]
    [InlineData(400, """{"error":"invalid_grant","error_description":"expired"}""", 403, "expired")]
    [InlineData(401, """{"error":"invalid_client","error_description":null}""", 403, "invalid_client")]
    [InlineData(200, """{"access_token":null}""", 403, "no access token")]
    [InlineData(429, """{"error":"slow_down"}""", 502, "429")]
    [InlineData(503, "", 502, "503")]
    [InlineData(200, "[]", 502, "JSON object")]
    [InlineData(404, "<html>", 502, "404")]
    public async Task A_refusal_differs_from_an_outage(int status, string body, int expected, string reason)
    {
        PageException failure = await Assert.ThrowsAsync<PageException>(() => RedeemAsync(status, body));
        Assert.Equal(expected, failure.Status);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_code_is_refused() =>
        Assert.Equal(403, (await Assert.ThrowsAsync<PageException>(() => client.RedeemAsync("", "verifier", default))).Status);

    [Theory]
    [InlineData("300", 300)]
    [InlineData("299.5", 299.5)]
    [InlineData("\"300\"", 300)]
    [InlineData("null", 60)]
    public async Task A_client_without_a_secret_gets_tokens_with_their_lifetime(string expiresIn, double seconds)
    {
        GrantedTokens tokens = await RedeemAsync(200, $$"""{"access_token":"a","refresh_token":null,"expires_in":{{expiresIn}}}""");

        Assert.Equal(("a", time.GetUtcNow().AddSeconds(seconds)), (tokens.Access.Value, tokens.Access.ExpiresAt));
        Assert.Null(tokens.Refresh);
        Assert.Null(received.Authorization);
        Assert.Equal("console", HttpUtility.ParseQueryString(received.Form)["client_id"]);
    }

    public void Dispose()
    {
        client.Dispose();
        listener.Close();
    }

    private async Task<GrantedTokens> RedeemAsync(int status, string body)
    {
        Task<GrantedTokens> tokens = client.RedeemAsync("42", "verifier", default);
        // Entries that the console does not use may be empty.
        await RespondAsync(200, $$"""{"token_endpoint":"{{url}}token","registration_endpoint":"","jwks_uri":"{{url}}keys"}""");
        await RespondAsync(status, body);
        return await tokens;
    }

    private async Task RespondAsync(int status, string body)
    {
        HttpListenerContext context = await listener.GetContextAsync().WaitAsync(TimeSpan.FromMinutes(1));
        using var form = new StreamReader(context.Request.InputStream);
        received = (await form.ReadToEndAsync(), context.Request.Headers["Authorization"]);
        using HttpListenerResponse response = context.Response;
        response.StatusCode = status;
        await response.OutputStream.WriteAsync(Encoding.UTF8.GetBytes(body));
    }
}
