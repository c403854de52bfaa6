using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Fixtures.Certificates;
using Moldau.Mirroring;
using Moldau.Processes;
using Moldau.Registry;

namespace Moldau.Cli.Tests;

/// <summary>Copies schemas from a registry's URL. <c>Moldau.Mirroring.Tests</c> has the rules.</summary>
[Trait("category", "full")]
public sealed class MirroredRegistryTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Schemas_come_over_TLS_from_the_address_that_answers_with_a_password_that_is_rotated()
    {
        var authority = new TestAuthority();
        await using var hosted = new HostedRegistry(authority.Issue("CN=registry", ["127.0.0.1"]));
        await using TemporaryNode source = new(),
            here = new();
        string secrets = Directory.CreateDirectory(here.PathOf("secrets")).FullName,
            password = Path.Join(secrets, "password"),
            served = $"http://127.0.0.1:{FreePorts.NextPair()}";
        await File.WriteAllTextAsync(password, "expired", Cancellation);
        await Task.WhenAll(
            source.LaunchAsync(new Dictionary<string, string>()),
            here.LaunchAsync(new Dictionary<string, string> { ["moldau.mirror.secrets"] = secrets, ["moldau.registry.listener"] = served })
        );
        await using KafkaClient old = KafkaClient.Create(source.Node.Setup.Bootstrap),
            client = KafkaClient.Create(here.Node.Setup.Bootstrap);
        await old.Admin.Topics.CreateAsync([new NewTopic("orders")], cancellation: Cancellation);
        var mirrors = new MirrorAdmin(client);
        var definition = new MirrorDefinition("prod", source.Node.Setup.Bootstrap, ["orders"])
        {
            Schemas = new SchemaSource($"https://127.0.0.1:{FreePorts.NextPair()},https://127.0.0.1:{hosted.Port}/registry"),
            SourceConfig = new Dictionary<string, string>
            {
                ["basic.auth.user.info"] = $"mirror:${{file:{password}}}",
                ["schema.registry.ssl.truststore.certificates"] = authority.Pem,
            },
        };
        await mirrors.CreateAsync(definition, isDryRun: false, Cancellation);
        await Visit.UntilAsync(async () =>
            (await mirrors.DescribeAsync("prod", Cancellation)).Followers.Any(static each => each.Problem?.Contains("HTTP 401") == true)
        );

        await File.WriteAllTextAsync(password, "secret", Cancellation);
        var order = new MirrorOrder(MirrorAction.Promote, []);
        order = order with { Consent = (await mirrors.OrderAsync("prod", order, Cancellation)).Consent };
        MirrorPlan plan = await mirrors.CompleteAsync("prod", order, TimeSpan.FromMinutes(2), static _ => { }, Cancellation);

        Assert.True(plan.IsComplete, string.Join('\n', plan.Waits));
        using var http = new HttpClient();
        Assert.Equal(hosted.Handle("GET", "/schemas").Body, await http.GetStringAsync($"{served}/schemas", Cancellation));
    }

    [Fact]
    public async Task A_record_waits_for_a_schema_whose_id_is_not_the_next_one()
    {
        string theirs = $"http://127.0.0.1:{FreePorts.NextPair()}",
            ours = $"http://127.0.0.1:{FreePorts.NextPair()}";
        await using TemporaryNode source = new(),
            here = new();
        await Task.WhenAll(
            source.LaunchAsync(new Dictionary<string, string> { ["moldau.registry.listener"] = theirs }),
            here.LaunchAsync(new Dictionary<string, string> { ["moldau.registry.listener"] = ours })
        );
        await using KafkaClient old = KafkaClient.Create(source.Node.Setup.Bootstrap),
            client = KafkaClient.Create(here.Node.Setup.Bootstrap);
        using var http = new HttpClient();
        await old.Admin.Topics.CreateAsync([new NewTopic("orders")], cancellation: Cancellation);
        await SendAsync(HttpMethod.Put, "mode", """{"mode":"IMPORT"}""");
        var mirrors = new MirrorAdmin(client);
        var definition = new MirrorDefinition("prod", source.Node.Setup.Bootstrap, ["orders"]) { Schemas = new SchemaSource(theirs) };
        await mirrors.CreateAsync(definition, isDryRun: false, Cancellation);

        foreach ((int index, byte id) in ((byte[])[1, 2, 50]).Index())
        {
            await SendAsync(
                HttpMethod.Post,
                $"subjects/s{id}/versions",
                $$"""{"id":{{id}},"version":1,"schema":"{\"type\":\"fixed\",\"name\":\"f\",\"size\":{{id}}}"}"""
            );
            await Application.WriteAsync(old, 1, _ => new ProducerRecord("orders", new byte[] { 0, 0, 0, 0, id }));
            await Visit.UntilAsync(async () =>
                (await mirrors.DescribeAsync("prod", Cancellation)).Topics is [{ Partitions: [var copy] }] && copy.CopiedEnd > index
            );
            Assert.Contains("fixed", await http.GetStringAsync($"{ours}/schemas/ids/{id}", Cancellation), StringComparison.Ordinal);
        }

        async Task SendAsync(HttpMethod method, string path, string body)
        {
            using var request = new HttpRequestMessage(method, $"{theirs}/{path}")
            {
                Content = new StringContent(body, null, "application/json"),
            };
            using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancellation));
        }
    }

    // Has one subject, wants the password "secret", and throttles its first request with that.
    private sealed class HostedRegistry : IAsyncDisposable
    {
        private readonly SchemaRegistry registry = new(new RegistryOptions());
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource stopping = new();
        private readonly Task serving;
        private int accepted;

        public HostedRegistry(X509Certificate2 certificate)
        {
            Handle("POST", "/subjects/orders-value/versions", """{"schema":"\"string\""}""");
            listener.Start();
            serving = ServeAsync(certificate);
        }

        public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

        public RegistryResponse Handle(string method, string target, string body = "")
        {
            RegistryResult result = registry.Handle(new RegistryRequest(method, target, body));
            foreach (RegistryRecord record in result.Records)
                registry.Replay(record);
            return result.Response;
        }

        public async ValueTask DisposeAsync()
        {
            stopping.Cancel();
            await serving;
            listener.Dispose();
            stopping.Dispose();
        }

        private async Task ServeAsync(X509Certificate2 certificate)
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    using TcpClient connection = await listener.AcceptTcpClientAsync(stopping.Token);
                    await using var tls = new SslStream(connection.GetStream());
                    await tls.AuthenticateAsServerAsync(
                        new SslServerAuthenticationOptions { ServerCertificate = certificate },
                        stopping.Token
                    );
                    await AnswerAsync(tls);
                }
                catch (Exception e) when (e is OperationCanceledException or IOException or AuthenticationException)
                {
                    // The test has ended, or the node has.
                }
            }
        }

        private async Task AnswerAsync(Stream stream)
        {
            using var reader = new StreamReader(stream, leaveOpen: true);
            List<string> head = [];
            while (await reader.ReadLineAsync(stopping.Token) is { Length: > 0 } line)
                head.Add(line);
            (int status, string body) =
                !head.Contains($"Authorization: Basic {Convert.ToBase64String("mirror:secret"u8)}") ? new RegistryResponse(401, "")
                : accepted++ == 0 ? new RegistryResponse(429, "")
                : Handle("GET", head[0].Split(' ')[1]["/registry".Length..]);
            await stream.WriteAsync(
                Encoding.UTF8.GetBytes($"HTTP/1.1 {status} X\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}"),
                stopping.Token
            );
        }
    }
}
