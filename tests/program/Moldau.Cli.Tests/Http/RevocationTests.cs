using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Cli.Fixtures.Http;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Hosting.Services.Web;
using Moldau.Processes;
using Moldau.Testing;
using Moldau.Web;
using Moldau.Web.Schemas;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Http;

/// <summary>
/// Tests that access over HTTP ends within a minute when credentials are revoked, and goes on while they are valid. A node has the users,
/// and a <see cref="TestKafka"/> the schemas and the clock of the servers.
/// </summary>
public sealed class RevocationTests : IAsyncLifetime
{
    private const string Password = "the password",
        LoginPage = "<h1>Log in</h1>",
        TopicsPage = "<h1>Topics</h1>",
        Record = """{"records":[{"value":1}]}""",
        RecordType = "application/vnd.kafka.json.v2+json";

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly HttpClient program = new();
    private readonly IdentityProvider provider = new("alice", TimeSpan.FromHours(1));
    private TestKafka kafka = null!;
    private Ward node = null!;
    private WebConsole console = null!;
    private RegistryServer registry = null!;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sessions_and_programs_are_refused_a_minute_after_a_deletion_or_a_new_password(bool isDeleted)
    {
        using Browser alice = await LogInAsync();
        string token = (await alice.PageAsync("topics")).Split("name=\"token\" value=\"")[1].Split('"')[0];
        await kafka.AdvanceAsync(Minute);
        // A check keeps the session, and with it the forms that are open.
        Assert.Equal(HttpStatusCode.OK, (await alice.SendAsync("create-topic", ("token", token), ("name", "kept"))).Status);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), await SendAsProgramAsync());

        await RevokeAsync(isDeleted);
        await kafka.AdvanceAsync(Minute);

        (string, string)[] deletion = [("token", token), ("name", "orders"), ("topic", "orders"), ("confirmed", "orders")];
        Assert.Equal(HttpStatusCode.Forbidden, (await alice.SendAsync("delete-topic", deletion)).Status);
        Assert.Contains(await node.Client.Admin.Topics.ListAsync(Cancellation), static topic => topic.Name == "orders");
        Assert.Contains(LoginPage, await alice.PageAsync("tail?topic=orders"), StringComparison.Ordinal);
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.Forbidden), await SendAsProgramAsync());
    }

    [Fact]
    public async Task A_download_ends_with_its_login()
    {
        // More than the sockets hold.
        const int Records = 30;
        byte[] value = Encoding.ASCII.GetBytes(new string('x', 900_000));
        await Application.WriteAsync(node.Client, Records, _ => new ProducerRecord("orders", value));
        using Browser alice = await LogInAsync();
        await using Stream download = await alice.DownloadAsync("export?topic=orders");

        await RevokeAsync(isDeleted: true);
        await kafka.AdvanceAsync(Minute);

        using var received = new MemoryStream();
        await Assert.ThrowsAnyAsync<IOException>(() => download.CopyToAsync(received, Cancellation));
        Assert.InRange(received.Length, 0, (Records - 1L) * value.Length);
    }

    [Fact]
    public async Task Records_that_arrive_after_the_end_of_their_login_are_not_written()
    {
        // Enough to keep the minimum rate of a body for minutes.
        string blanks = new(' ', 2_000_000);
        using RawHttp slow = await RawHttp.SendAsync(
            new Uri(console.Url).Port,
            $"POST /topics/orders HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic {Basic}\r\nContent-Type: {RecordType}\r\n"
                + $"Content-Length: {blanks.Length + Record.Length}\r\nExpect: 100-continue\r\n\r\n"
        );
        Assert.Equal(100, (await slow.ReadAsync()).Status);
        await slow.SendAsync(blanks);

        await RevokeAsync(isDeleted: true);
        await kafka.AdvanceAsync(Minute);

        await slow.SendAsync(Record);
        Assert.Equal(403, (await slow.ReadAsync()).Status);
    }

    [Fact]
    public async Task A_session_waits_while_its_identity_provider_is_down_and_ends_when_that_refuses_the_user()
    {
        using var alice = new Browser(console.Url);
        Assert.Contains(TopicsPage, await alice.PageAsync("open-id?next=topics"), StringComparison.Ordinal);

        provider.IsDown = true;
        await kafka.AdvanceAsync(Minute);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await alice.OpenAsync("topics")).Status);
        provider.IsDown = false;
        Assert.Contains(TopicsPage, await alice.PageAsync("topics"), StringComparison.Ordinal);
        Assert.True(provider.Granted > 1, "the check has not used the refresh token");

        provider.IsUserDisabled = true;
        await kafka.AdvanceAsync(Minute);
        Assert.Contains(LoginPage, await alice.PageAsync("topics"), StringComparison.Ordinal);
    }

    private static string Basic => Convert.ToBase64String(Encoding.UTF8.GetBytes($"alice:{Password}"));

    public async ValueTask InitializeAsync()
    {
        const string Prefix = "listener.name.sasl_plaintext.",
            Modules = "org.apache.kafka.common.security";
        int port = FreePorts.NextPair();
        kafka = await TestKafka.StartAsync();
        node = await Ward.StartAsync(1, (ward, _) =>
            [
                $"listeners=PLAINTEXT://{ward.Bootstrap},SASL_PLAINTEXT://127.0.0.1:{port},CONTROLLER://{ward.Controller}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                $"{Prefix}sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER",
                $"{Prefix}scram-sha-512.sasl.jaas.config={Modules}.scram.ScramLoginModule required;",
                $"{Prefix}oauthbearer.sasl.jaas.config={Modules}.oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName=\"sub\";",
            ]
        );
        await node.CreateAsync(
            "orders",
            [
                [1],
            ]
        );
        await node.Client.Admin.ScramUsers.SetAsync("alice", Password);
        ClientOptions users = ClientOptions.For($"127.0.0.1:{port}") with
        {
            // Moving the clock must not end a request in progress.
            ConnectTimeout = 10 * Minute,
            RequestTimeout = 10 * Minute,
            OperationTimeout = 10 * Minute,
            Security = new ClientSecurity
            {
                Protocol = SecurityProtocol.SaslPlaintext,
                Sasl = new SaslOptions { Mechanism = "SCRAM-SHA-512" },
            },
        };
        var address = new WebAddress(WebAddress.Listen("127.0.0.1", 0));
        var openId = new OpenIdOptions(
            new Uri(provider.Url),
            IdentityProvider.ClientId,
            IdentityProvider.ClientSecret,
            "openid",
            new Uri($"{address.Url}/")
        );
        console = new WebConsole(address with { Logins = new OpenIdLogins(openId) }, users, kafka.Clock, NullLogger.Instance);
        registry = new RegistryServer(
            new WebAddress(WebAddress.Listen("127.0.0.1", 0)) { Logins = new WebLogins() },
            ClientOptions.For(kafka.BootstrapServers),
            kafka.Clock,
            NullLogger.Instance,
            users
        );
    }

    public async ValueTask DisposeAsync()
    {
        program.Dispose();
        provider.Dispose();
        await console.DisposeAsync();
        await registry.DisposeAsync();
        await node.DisposeAsync();
        await kafka.DisposeAsync();
    }

    private async Task<Browser> LogInAsync()
    {
        var alice = new Browser(console.Url, "alice");
        Assert.Equal(HttpStatusCode.OK, (await alice.LogInAsync(Password, "topics")).Status);
        return alice;
    }

    private async Task RevokeAsync(bool isDeleted)
    {
        if (isDeleted)
            await node.Client.Admin.ScramUsers.DeleteAsync("alice", "SCRAM-SHA-512");
        else
            await node.Client.Admin.ScramUsers.SetAsync("alice", "another password");
    }

    private async Task<(HttpStatusCode Registry, HttpStatusCode Records)> SendAsProgramAsync()
    {
        program.DefaultRequestHeaders.Authorization = new("Basic", Basic);
        using var record = new StringContent(Record, null, RecordType);
        using HttpResponseMessage subjects = await program.GetAsync($"{registry.Url}/subjects", Cancellation),
            written = await program.PostAsync($"{console.Url}topics/orders", record, Cancellation);
        return (subjects.StatusCode, written.StatusCode);
    }
}
