using System.Net;
using Moldau.Processes;

namespace Moldau.Web.Tests;

/// <summary>Logs in to the console of a node at an identity provider.</summary>
public sealed class OpenIdTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-openid-").FullName;

    [Fact]
    public async Task The_user_of_an_identity_provider_is_the_user_of_the_cluster()
    {
        using var provider = new IdentityProvider("alice", TimeSpan.FromHours(1));
        int port = FreePorts.NextPair();
        string url = $"http://127.0.0.1:{port}/";
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            LoginListener.NodeWith(
                Path.Combine(folder, "node"),
                port,
                "OAUTHBEARER",
                "oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName=\"sub\"",
                ("moldau.console.url", url),
                ("moldau.console.oidc.issuer", provider.Url),
                ("moldau.console.oidc.client.id", IdentityProvider.ClientId),
                ("moldau.console.oidc.client.secret", IdentityProvider.ClientSecret)
            ),
            TestContext.Current.CancellationToken
        );
        foreach (string topic in new[] { "hers", "others" })
            (await RunAsync("topic", "create", topic)).Succeeded();
        (await RunAsync("acl", "add", "alice", "describe", "topic:hers")).Succeeded();

        // Logins that strangers begin and never end take nothing from Alice, and are not passed on to the provider.
        using (var anonymous = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false }))
        {
            for (int i = 0; i < 1100; i++)
            {
                using HttpResponseMessage begun = await anonymous.GetAsync($"{url}open-id", TestContext.Current.CancellationToken);
                Assert.Equal(HttpStatusCode.SeeOther, begun.StatusCode);
            }
        }

        Assert.InRange(provider.Described, 1, 100);
        using var alice = new Browser(url);
        Assert.Contains("Log in at 127.0.0.1", await alice.PageAsync("topics"), StringComparison.Ordinal);
        string page = await alice.PageAsync("open-id?next=topics");
        Assert.Contains("<h1>Topics</h1>", page, StringComparison.Ordinal);
        Assert.Contains("<span>alice</span>", page, StringComparison.Ordinal);
        Assert.Contains(">hers</a>", page, StringComparison.Ordinal);
        Assert.DoesNotContain("others", page, StringComparison.Ordinal);

        using var stranger = new Browser(url);
        (HttpStatusCode status, string refused) = await stranger.OpenAsync("logged-in?code=42&state=guessed");
        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.Contains("was not begun in this browser", refused, StringComparison.Ordinal);
        // She has the cookie of an attempt, whose state this is not.
        Assert.Equal(HttpStatusCode.Forbidden, (await alice.OpenAsync("logged-in?code=42&state=guessed")).Status);

        Task<Finished> RunAsync(params string[] arguments) =>
            ChildProcess.RunAsync(
                MoldauCli.Executable,
                [.. arguments, "--bootstrap", node.Setup.Bootstrap],
                timeout: TimeSpan.FromMinutes(1),
                token: TestContext.Current.CancellationToken
            );
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
