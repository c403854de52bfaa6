using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Security.Sasl.OAuth;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests;

/// <summary>
/// Uses the schema registry of a node whose users log in. Each of them has one permission. <c>Moldau.Registry.Tests</c> has what each request needs.
/// </summary>
public sealed class RegistryAccessTests(RegistryAccessTests.SecuredNode node) : IClassFixture<RegistryAccessTests.SecuredNode>
{
    private const string Password = "the password",
        Schema = """{"schema":"\"string\""}""",
        Level = """{"compatibility":"NONE"}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    // The topic does not exist.
    [InlineData("GET", "/subjects/orders-value/versions/latest", null, "describe topic:orders")]
    [InlineData("POST", "/subjects/orders-value/versions", Schema, "write topic:orders")]
    [InlineData("DELETE", "/subjects/orders-value", null, "delete topic:orders")]
    [InlineData("PUT", "/config/orders-value", Level, "describe,alter-configs topic:orders")]
    [InlineData("GET", "/subjects/com.acme.Order/versions", null, "describe topic:com.acme.Order")]
    [InlineData("GET", "/config", null, "describe cluster")]
    [InlineData("PUT", "/config", Level, "describe,alter-configs cluster")]
    public async Task A_missing_permission_is_named_with_what_gives_it(string method, string path, string? body, string permission)
    {
        string user = node.NextUser();
        (HttpStatusCode status, string answer) = await node.SendAsync(user, method, path, body);
        Assert.Equal(HttpStatusCode.Forbidden, status);
        Assert.Contains("\"error_code\":40301", answer, StringComparison.Ordinal);
        string command = $"acl add {user} {permission}";
        Assert.Contains($"moldau {command}\"", answer, StringComparison.Ordinal);
        (await node.RunAsync(command.Split(' '))).Succeeded();
        Assert.NotEqual(HttpStatusCode.Forbidden, (await node.SendAsync(user, method, path, body)).Status);
    }

    [Fact]
    public async Task Lists_leave_out_what_a_user_may_not_see()
    {
        foreach (string subject in new[] { "visible-value", "unseen-value" })
            Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("admin", "POST", $"/subjects/{subject}/versions", Schema)).Status);
        string user = node.NextUser();
        (await node.RunAsync("acl", "add", user, "read", "topic:visi*")).Succeeded();
        Assert.Equal((HttpStatusCode.OK, """["visible-value"]"""), await node.SendAsync(user, "GET", "/subjects"));
        Assert.DoesNotContain("unseen", (await node.SendAsync(user, "GET", "/schemas")).Answer, StringComparison.Ordinal);
        Assert.Contains("unseen-value", (await node.SendAsync("admin", "GET", "/subjects")).Answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_registry_writes_to_its_topic()
    {
        Assert.Equal(HttpStatusCode.OK, (await node.SendAsync("admin", "POST", "/subjects/guarded-value/versions", Schema)).Status);
        await using KafkaClient superUser = KafkaClient.Create(node.Bootstrap);
        await using var producer = new Producer(superUser);
        KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() =>
            producer.ProduceAsync(new ProducerRecord("_schemas", "key"u8.ToArray(), "value"u8.ToArray()), Cancellation)
        );
        Assert.False(refused.IsRetriable);
        Assert.Contains("Change schemas through the registry", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Programs_begin_with_several_requests_at_once()
    {
        string user = node.NextUser();
        (HttpStatusCode Status, string Answer)[] answers = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => node.SendAsync(user, "GET", "/subjects"))
        );
        Assert.All(answers, static answer => Assert.Equal((HttpStatusCode.OK, "[]"), answer));
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("admin", "guessed")]
    public async Task Without_a_login_nothing_is_served(string? user, string password)
    {
        AuthenticationHeaderValue? login = user is null ? null : Basic(user, password);
        using HttpResponseMessage answer = await node.SendAsync(login, "GET", "/subjects", body: null);
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Equal("Basic", Assert.Single(answer.Headers.WwwAuthenticate).Scheme);
        Assert.Contains("\"error_code\":40101", await answer.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60, HttpStatusCode.OK)]
    [InlineData(-60, HttpStatusCode.Unauthorized)]
    public async Task An_access_token_is_a_login_until_it_expires(int seconds, HttpStatusCode expected)
    {
        double now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string token = TokenClaims.WriteUnsecured(
            new Dictionary<string, object>
            {
                ["sub"] = "admin",
                ["iat"] = now - 100,
                ["exp"] = now + seconds,
            }
        );
        using HttpResponseMessage answer = await node.SendAsync(
            new AuthenticationHeaderValue("Bearer", token),
            "GET",
            "/config",
            body: null
        );
        Assert.Equal(expected, answer.StatusCode);
    }

    [Fact]
    public async Task A_password_never_logs_in_with_the_token_of_the_registry()
    {
        double now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string file = node.PathOf("token"),
            token = TokenClaims.WriteUnsecured(
                new Dictionary<string, object>
                {
                    ["sub"] = "admin",
                    ["iat"] = now - 100,
                    ["exp"] = now + 600,
                }
            );
        await File.WriteAllTextAsync(file, token, Cancellation);
        ClientOptions own = ClientOptions.For(node.LoginAddress) with
        {
            Security = new ClientSecurity
            {
                Protocol = SecurityProtocol.SaslPlaintext,
                Sasl = new SaslOptions { Mechanism = "OAUTHBEARER", TokenEndpoint = new Uri(file).AbsoluteUri },
            },
        };
        var address = new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)) { Logins = new WebLogins(TakesPasswords: false) };
        await using var registry = new RegistryServer(address, own, TimeProvider.System, NullLogger.Instance, own);
        using var client = new HttpClient { BaseAddress = new Uri(registry.Url) };
        client.DefaultRequestHeaders.Authorization = Basic("anybody", "anything");
        using HttpResponseMessage refused = await client.GetAsync("/config", Cancellation);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using HttpResponseMessage served = await client.GetAsync("/config", Cancellation);
        Assert.Equal(HttpStatusCode.OK, served.StatusCode);
    }

    private static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    /// <summary>Runs a node with a registry. <c>admin</c> may do everything, and others nothing.</summary>
    public sealed class SecuredNode : TemporaryNode, IAsyncLifetime
    {
        private const int Users = 20;

        private HttpClient? client;
        private int used;

        /// <summary>Gets the address of the listener where users log in, which is the first one.</summary>
        public string LoginAddress => Node.Setup.Settings["advertised.listeners"].Split(',')[0].Split("://")[1];

        /// <summary>Gets the address of the listener without logins, whose clients may do everything.</summary>
        public string Bootstrap => Node.Setup.Bootstrap;

        public async ValueTask InitializeAsync()
        {
            int registry = FreePorts.NextPair();
            string users = string.Concat(Enumerable.Range(1, Users).Select(static i => $" user_u{i}=\"{Password}\""));
            await LaunchAsync(
                LoginListener.NodeWith(
                    NodeFolder,
                    registry + 1,
                    "PLAIN",
                    $"plain.PlainLoginModule required user_admin=\"{Password}\"{users}",
                    ("listener.name.sasl_plaintext.sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER"),
                    (
                        "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName=\"sub\";"
                    ),
                    ("moldau.registry.listener", $"http://127.0.0.1:{registry}")
                )
            );
            client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{registry}") };
        }

        public override async ValueTask DisposeAsync()
        {
            client?.Dispose();
            await base.DisposeAsync();
        }

        /// <summary>Returns a user that has no permission yet.</summary>
        public string NextUser() => $"u{Interlocked.Increment(ref used)}";

        public async Task<(HttpStatusCode Status, string Answer)> SendAsync(string user, string method, string path, string? body = null)
        {
            using HttpResponseMessage answer = await SendAsync(Basic(user, Password), method, path, body);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
        }

        public async Task<HttpResponseMessage> SendAsync(AuthenticationHeaderValue? login, string method, string path, string? body)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), path);
            request.Headers.Authorization = login;
            if (body is not null)
                request.Content = new StringContent(body, null, "application/vnd.schemaregistry.v1+json");
            return await client!.SendAsync(request, Cancellation);
        }

        public Task<Finished> RunAsync(params string[] arguments) =>
            ChildProcess.RunAsync(
                MoldauCli.Executable,
                [.. arguments, "--bootstrap", Node.Setup.Bootstrap],
                timeout: TimeSpan.FromMinutes(1),
                token: Cancellation
            );
    }
}
