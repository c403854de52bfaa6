using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Connect.Fixtures;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Hosting;
using Moldau.Processes;
using Moldau.Security;

namespace Moldau.Connect.Hosting.Tests;

public sealed class AccessTests : IDisposable
{
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-connect-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Over_TLS_a_user_may_do_what_the_brokers_allow_with_the_config_topic()
    {
        int port = FreePorts.NextRange(3);
        await using KafkaServer server = await StartServerAsync(port);
        await using (var admin = KafkaClient.Create($"127.0.0.1:{port}"))
            await admin.Admin.Acls.CreateAsync(
                [new AclEntry(ResourceType.Topic, "g-configs", "User:viewer", AclOperation.Describe)],
                cancellation: Scene.Cancellation
            );
        using X509Certificate2 certificate = WriteCertificate(out string keystore);
        Dictionary<string, string> properties = Scene.Pairs(
            "group.id=g",
            $"bootstrap.servers=127.0.0.1:{port + 2}",
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            $"sasl.jaas.config={Plain} username=\"admin\" password=\"a\";",
            "offset.storage.partitions=1",
            "listeners=https://127.0.0.1:0",
            $"listeners.https.ssl.keystore.location={keystore}",
            "moldau.rest.login=true"
        );
        await using ConnectWorker worker = await ConnectWorker.StartAsync(
            new() { Properties = properties, Plugins = TestablePlugins.Create() },
            Scene.Cancellation
        );
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown) },
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri(worker.Url) };
        const string Body = """{"name":"k","config":{"connector.class":"TestableSink","topics":"t"},"initial_state":"STOPPED"}""";

        Assert.Equal(200, (await Scene.SendAsync(http, "GET", "/health")).Status);
        Assert.Equal(401, (await Scene.SendAsync(http, "GET", "/connectors")).Status);
        Assert.Equal(401, (await Scene.SendAsync(http, "GET", "/connectors", null, As("admin:wrong"))).Status);
        Assert.Equal(403, (await Scene.SendAsync(http, "POST", "/connectors", Body, As("viewer:v"))).Status);
        Assert.Equal(
            403,
            (await Scene.SendAsync(http, "POST", "/connectors", Body, As("admin:a"), ("Origin", "https://page.example"))).Status
        );
        Assert.Equal(201, (await Scene.SendAsync(http, "POST", "/connectors", Body, As("admin:a"))).Status);
        Assert.Equal(200, (await Scene.SendAsync(http, "GET", "/connectors/k/status", null, As("viewer:v"))).Status);
        foreach (string path in (string[])["/connectors/k", "/connectors/k/config", "/connectors/k/tasks", "/connectors?expand=info"])
            Assert.Equal(403, (await Scene.SendAsync(http, "GET", path, null, As("viewer:v"))).Status);
    }

    [Theory]
    [InlineData("", "connect:8083", null, 403)]
    [InlineData("CONNECT_REST_ADVERTISED_HOST_NAME=connect", "connect:8083", null, 200)]
    [InlineData("ADVERTISED_HOST_NAME=connect", "connect:8083", null, 200)]
    [InlineData("CONNECT_MOLDAU_REST_HOST_NAMES=connect.example", "connect.example", null, 200)]
    [InlineData("MOLDAU_DROP_IN=true", "connect:8083", null, 200)]
    [InlineData("MOLDAU_DROP_IN=true", "connect:8083", "http://connect:8083", 200)]
    [InlineData("MOLDAU_DROP_IN=true", "connect:8083", "http://other:8080", 403)]
    [InlineData("MOLDAU_DROP_IN=true", "connect.example", null, 403)]
    [InlineData("MOLDAU_DROP_IN=true", "example.", null, 403)]
    public async Task The_variables_of_an_image_admit_the_name_of_its_service(string variable, string host, string? origin, int status)
    {
        Dictionary<string, string> variables = variable.Length == 0 ? [] : Scene.Pairs(variable);
        variables["CONNECT_LISTENERS"] = "http://127.0.0.1:0";
        await using Scene scene = await Scene.StartAsync([
            .. WorkerProperties.Merge(null, variables).Select(static pair => $"{pair.Key}={pair.Value}"),
        ]);

        Answer answer = await Scene.SendAsync(
            scene.Worker.Http,
            "GET",
            "/connectors",
            null,
            origin is null ? [("Host", host)] : [("Host", host), ("Origin", origin)]
        );

        Assert.Equal(status, answer.Status);
        Assert.Equal(status == 403 && origin is null, answer.Text.Contains("CONNECT_MOLDAU_REST_HOST_NAMES", StringComparison.Ordinal));
    }

    private static (string, string) As(string credentials) =>
        ("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}");

    private Task<KafkaServer> StartServerAsync(int port) =>
        KafkaServer.StartAsync(
            new()
            {
                DataDirectory = Path.Join(folder, "data"),
                Listen = $"127.0.0.1:{port}",
                Configuration = Scene.Pairs(
                    $"listeners=PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{port + 2}",
                    "sasl.enabled.mechanisms=PLAIN",
                    $"listener.name.sasl_plaintext.plain.sasl.jaas.config={Plain} user_admin=\"a\" user_viewer=\"v\";",
                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users=User:ANONYMOUS;User:admin"
                ),
            },
            Scene.Cancellation
        );

    private X509Certificate2 WriteCertificate(out string keystore)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=connect", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        File.WriteAllText(
            keystore = Path.Join(folder, "connect.pem"),
            $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n"
        );
        return certificate;
    }
}
