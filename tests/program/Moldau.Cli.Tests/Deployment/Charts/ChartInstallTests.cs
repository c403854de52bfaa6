using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Installs the chart with Helm in a Kubernetes whose pods are local processes.</summary>
public sealed class ChartInstallTests : IAsyncLifetime
{
    /// <summary>A password that YAML, JAAS, a properties file, a shell and the variables of Kubernetes would each misread.</summary>
    internal const string Password = "p\"a's\\s, $(NODE) ${x}=:#ž";

    /// <summary>Turns on everything that runs without other controllers.</summary>
    internal const string Values = """
        tls:
          extraNames: [127.0.0.1]
        external: {enabled: true, host: "prod-moldau-{id}.example"}
        console: {enabled: true}
        registry: {enabled: true}
        store: {url: /store/prod}
        extraVolumes: [{name: store, persistentVolumeClaim: {claimName: store}}]
        extraVolumeMounts: [{name: store, mountPath: /store}]
        config:
          offsets.topic.num.partitions: 6
          transaction.state.log.num.partitions: 3
          moldau.auto.balance.delay.ms: 10000
          group.initial.rebalance.delay.ms: 0 # replaces a setting of the chart
        apply:
          secrets: [billing]
          prune: ["user:*"]
          resources:
            topics:
              orders: {partitions: 6, configs: {retention.ms: 604800000}}
              visits: {}
            users:
              billing: {password: {file: /secrets/billing/password}}
            acls:
              - {principal: billing, allow: [read, write], resource: "topic:orders"}
              - {principal: billing, allow: read, resource: "group:billing"}
              - {principal: CN=stats, allow: read, resource: "topic:visits"}
          files:
            schemas.yaml: "schemas: {orders-value: {versions: [order.avsc]}}"
            order.avsc: '"long"'
        """;

    private readonly ChartRelease release = new();

    [Fact]
    [Trait("category", "long")]
    public async Task Three_restricted_pods_serve_only_what_the_values_allow()
    {
        await release.Plane.WriteAsync("secrets", "billing", ("password", Password));
        using X509Certificate2 clientCa = TestCertificates.Issue("CN=client CA", null);
        await release.Plane.WriteAsync("configmaps", "clients", ("ca.crt", clientCa.ExportCertificatePem()));
        await release.InstallAsync($"{Values}\nmtls: {{enabled: true, trustConfigMap: clients}}");
        await release.TrustAsync();

        foreach (string port in (string[])["kafka", "external"])
        {
            await using KafkaClient billing = release.Connect("billing", Password, port);
            await using var producer = new Producer(billing);
            await producer.ProduceAsync(new ProducerRecord("orders", "allowed"u8.ToArray()));
            KafkaException denied = await Assert.ThrowsAnyAsync<KafkaException>(() =>
                producer.ProduceAsync(new ProducerRecord("visits", "denied"u8.ToArray()))
            );
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Code);
            Assert.Equal(
                Enumerable.Range(1, 3).Select(node => $"{node} zone-{node % 3} {release.Pod(node).AddressOf(port)}"),
                (await billing.Admin.Cluster.DescribeAsync()).Brokers.Select(static b => $"{b.Id} {b.Rack} {b.Host}:{b.Port}").Order()
            );
        }

        await AssertStrangersAreRefusedAsync();
        await AssertCertificatesAuthenticateAsync(clientCa);
        await AssertServicesServeAdminAsync(await release.AdminPasswordAsync());
        await AssertCertificateCoversAllAddressesAsync();
        Assert.True(release.HasSaid("+ schema orders-value"));
        Assert.NotEmpty(
            Directory.GetFiles(Path.Combine(release.Kubelet.Folder, "claims", "store", "prod"), "*", SearchOption.AllDirectories)
        );
        await AssertNamespaceIsRestrictedAsync();
    }

    [Fact]
    [Trait("category", "long")]
    public async Task An_existing_certificate_and_its_CA_are_replaced_without_a_restart()
    {
        // The longest name that Helm allows, and one that a Service cannot have.
        (release.Release, release.Name) = ("1.prod" + new string('x', 47), "m1-prod" + new string('x', 31) + "-5673ec6c");
        using X509Certificate2 first = TestCertificates.Issue("CN=first CA", null),
            second = TestCertificates.Issue("CN=second CA", null);
        await TrustAsync(first);
        await IssueAsync(first);
        await release.Plane.WriteAsync("secrets", "own-admin", ("password", Password));
        await release.InstallAsync(
            """
            tls: {mode: existing, trustConfigMap: trust, existing: {secret: own, subject: 'CN=kafka,O=Example\, Inc.'}}
            auth: {adminSecret: own-admin}
            console: {enabled: true}
            registry: {enabled: true}
            apply:
              resources:
                topics: {orders: {partitions: 3}, visits: {}}
                schemas: {orders-value: {versions: [{type: avro, schema: '"long"'}]}}
            """
        );
        await AssertServicesServeAdminAsync(Password);
        release.TakeLifecycle();
        await using KafkaClient client = release.Connect("admin", Password);
        await using var load = new SteadyLoad(client, "orders", "readers");

        await TrustAsync(first, second);
        await UntilReloadedAsync();
        await IssueAsync(second);
        await UntilReloadedAsync();
        await TrustAsync(second);
        await UntilReloadedAsync();

        await load.VerifyAsync();
        await AssertServicesServeAdminAsync(Password);
        await release.ExecAsync("cluster", "status");
        Assert.Empty(release.TakeLifecycle());
    }

    [Fact]
    [Trait("category", "long")]
    public async Task The_TLS_mode_changes_only_with_the_same_subject_and_CAs_or_by_a_reinstallation()
    {
        const string Own =
                @"{mode: existing, extraNames: [], trustConfigMap: trust, existing: {secret: own, subject: 'CN=kafka,O=Example\, Inc.'}}",
            Kept = "mode: existing, extraNames: [], existing: {secret: prod-moldau-tls, subject: CN=prod-moldau.kafka}",
            Rest =
                """
                    config: {offsets.topic.num.partitions: 6}
                    shutdown: {waitSeconds: 5}
                    apply: {resources: {topics: {orders: {partitions: 3}}}}
                    """;
        using X509Certificate2 other = TestCertificates.Issue("CN=other CA", null);
        await TrustAsync(other);
        await IssueAsync(other);
        await release.InstallAsync($"tls: {{extraNames: [127.0.0.1]}}\n{Rest}");
        await release.TrustAsync();
        string password = await release.AdminPasswordAsync();
        release.TakeLifecycle();

        await AssertRefusedAsync(Own, "the subject would change from CN=prod-moldau.kafka to CN=kafka");
        await AssertRefusedAsync($"{{{Kept}, trustConfigMap: trust}}", "the ConfigMap trust does not have the ca.crt");
        await AssertRefusedAsync("{mode: certManager, certManager: {issuerRef: {name: ca}}}", "the CA of the issuer");
        Assert.Empty(release.TakeLifecycle());

        await using (KafkaClient client = release.Connect("admin", password))
        {
            await using var load = new SteadyLoad(client, "orders", "readers");
            await release.UpgradeAsync($"tls: {{{Kept}}}");
            await load.VerifyAsync();
        }

        await release.UninstallAsync();
        await release.InstallAsync($"tls: {Own}\n{Rest}");
        Assert.NotEmpty((await release.ExecAsync("consume", "orders", "--from=beginning", "--exit-at-end")).Lines);
        // The generated CA is still there.
        await AssertRefusedAsync("{mode: generated, trustConfigMap: '', existing: {secret: '', subject: ''}}", "Keep tls.mode=existing");

        async Task AssertRefusedAsync(string tls, string reason) =>
            Assert.Contains(reason, (await release.TryUpgradeAsync($"tls: {tls}", waits: false)).Errors, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("category", "long")]
    public async Task The_backup_reaches_S3_with_the_credentials_of_a_Secret()
    {
        Assert.SkipUnless(ForeignProgramFinder.Minio.IsHere, ForeignProgramFinder.Minio.Absence);
        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, TestContext.Current.CancellationToken);
        string url = minio.UrlOf("prod");
        await release.Plane.WriteAsync("secrets", "s3", [.. StoreServer.Variables.Select(static each => (each.Key, each.Value))]);
        await release.Plane.WriteAsync("secrets", "passwords", ("BILLING", Password));
        await release.InstallAsync(
            $$"""
            tls: {extraNames: [127.0.0.1]}
            store: {url: "{{url}}", credentialsSecret: s3}
            config: {moldau.backup.age.ms: 6000}
            auth: {superUsers: ["User:billing"]}
            apply:
              envSecrets: [passwords]
              resources:
                topics:
                  orders:
                    configs: {remote.storage.enable: true}
                users:
                  billing:
                    password: {env: BILLING}
            """
        );
        await release.TrustAsync();
        await using KafkaClient client = release.Connect("billing", Password);
        await using var producer = new Producer(client);
        await producer.ProduceAsync(new ProducerRecord("orders", "saved"u8.ToArray()));

        await release.UntilAsync(async () =>
            await release.Pod(1).ExecAsync("backup", "verify", $"--from={url}", "--json") is { ExitCode: 0 } verified
            && JsonNode.Parse(verified.Output).Text("readBytes") != "0"
        );
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_second_rendering_without_lookups_cannot_replace_the_generated_secrets()
    {
        string[] first = await RenderGeneratedAsync(),
            second = await RenderGeneratedAsync();
        Assert.Equal(5, first.Length);
        foreach ((string before, string after) in first.Zip(second))
        {
            var found = YamlFile.Parse(before)[0];
            string path = $"{ControlPlane.Core}/{found["kind"].ToString().ToLowerInvariant()}s/{found["metadata"]["name"]}";
            await release.Plane.ApplyAsync(path, before);
            HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => release.Plane.ApplyAsync(path, after));
            Assert.Contains("immutable", refusal.Message, StringComparison.Ordinal);
        }

        async Task<string[]> RenderGeneratedAsync() =>
            [
                .. release
                    .Require(
                        await release.Plane.Helm.RunAsync(["template", "prod", Helm.Chart, Helm.Image, "--set=store.url=s3://bucket/prod"])
                    )
                    .Output.Split("\n---\n")
                    .Where(static document => document.Contains("resource-policy: keep", StringComparison.Ordinal)),
            ];
    }

    public async ValueTask InitializeAsync() => await release.StartAsync();

    public ValueTask DisposeAsync() => release.DisposeAsync();

    private async Task AssertStrangersAreRefusedAsync()
    {
        await using KafkaClient guesser = release.Connect("admin", "admin");
        KafkaException refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => guesser.Admin.Cluster.DescribeAsync());
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, refusal.Code);
        foreach (string port in (string[])["nodes", "mtls"])
            Assert.Contains("requires a certificate", (await ListTopicsAsync(port)).Errors, StringComparison.Ordinal);
    }

    private async Task AssertCertificatesAuthenticateAsync(X509Certificate2 clientCa)
    {
        using X509Certificate2 issued = TestCertificates.Issue("CN=stats", clientCa);
        string file = Path.Combine(release.Kubelet.Folder, "stats.pem");
        await File.WriteAllTextAsync(file, $"{TestCertificates.KeyOf(issued)}\n{issued.ExportCertificatePem()}");
        string[] keystore = ["-X", "ssl.keystore.type=PEM", "-X", $"ssl.keystore.location={file}"];
        Assert.StartsWith("visits", Assert.Single((await ListTopicsAsync("mtls", keystore)).Succeeded().Lines), StringComparison.Ordinal);
        Assert.NotEqual(0, (await ListTopicsAsync("nodes", keystore)).ExitCode);
    }

    private Task<Finished> ListTopicsAsync(string port, params string[] more) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            [
                "topic",
                "list",
                "-b",
                release.Pod(1).AddressOf(port),
                "-X",
                "security.protocol=SSL",
                "-X",
                $"ssl.truststore.location={release.TrustStore}",
                .. more,
            ]
        );

    private async Task AssertServicesServeAdminAsync(string password)
    {
        using HttpClient http = ControlPlane.Trusting(await File.ReadAllTextAsync(release.TrustStore));
        await WebVisit.CheckRegistryAsync(http, $"https://{release.Pod(1).AddressOf("registry")}", "admin", password);
        await WebVisit.CheckConsoleAsync(http, $"https://{release.Pod(1).AddressOf("console")}", "admin", password, "visits");
    }

    // The processes connect to 127.0.0.1 instead of these names.
    private async Task AssertCertificateCoversAllAddressesAsync()
    {
        using var certificate = X509Certificate2.CreateFromPem(
            (await release.Plane.ReadAsync("secrets", "prod-moldau-tls"))!["tls-combined.pem"]
        );
        string[] advertised =
        [
            .. from line in (await release.Plane.ReadAsync("configmaps", "prod-moldau-config"))!["nodes.properties"].Split('\n')
            where line.StartsWith("advertised.", StringComparison.Ordinal)
            from listener in line.Split(',')
            select listener.Split("://")[1].Split(':')[0],
        ];
        Assert.Equal(12, advertised.Length);
        Assert.All(
            [.. advertised, "prod-moldau.kafka.svc", "prod-moldau-registry.kafka.svc.cluster.local", "prod-moldau-console", "localhost"],
            host => Assert.True(certificate.MatchesHostname(host, allowCommonName: false), host)
        );
        JsonNode? external = await release.Plane.GetAsync($"{ControlPlane.Core}/services/prod-moldau-external-2");
        string selector = string.Join(',', external.Map("spec", "selector").Select(static label => $"{label.Key}={label.Value}"));
        JsonNode selected = Assert.Single(
            (await release.Plane.GetAsync($"{ControlPlane.Core}/pods?labelSelector={selector}")).Items("items")
        );
        Assert.Equal("prod-moldau-2.prod-moldau-nodes", $"{selected.Text("spec", "hostname")}.{selected.Text("spec", "subdomain")}");
    }

    // The pods of the chart were admitted, and this one, which differs in one field, is not.
    private async Task AssertNamespaceIsRestrictedAsync()
    {
        JsonNode pod = (await release.Plane.GetAsync($"{ControlPlane.Core}/pods/prod-moldau-1"))!;
        pod["metadata"] = new JsonObject { ["name"] = "other" };
        pod.At("spec", "securityContext")!["seccompProfile"] = null;
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() =>
            release.Plane.CreateAsync($"{ControlPlane.Core}/pods?dryRun=All", pod)
        );
        Assert.Equal(HttpStatusCode.Forbidden, refusal.StatusCode);
        Assert.Contains("restricted", refusal.Message, StringComparison.Ordinal);
    }

    private Task TrustAsync(params X509Certificate2[] authorities)
    {
        string bundle = string.Join('\n', authorities.Select(static each => each.ExportCertificatePem()));
        release.Trust(bundle);
        return release.Plane.WriteAsync("configmaps", "trust", ("ca.crt", bundle));
    }

    private async Task IssueAsync(X509Certificate2 authority)
    {
        using X509Certificate2 issued = TestCertificates.Issue("CN=kafka, O=\"Example, Inc.\"", authority);
        await release.Plane.WriteAsync(
            "secrets",
            "own",
            ("tls-combined.pem", $"{TestCertificates.KeyOf(issued)}\n{issued.ExportCertificatePem()}")
        );
    }

    // Each node has three listeners and two web services, which each log the certificate that they load.
    private async Task UntilReloadedAsync()
    {
        await release.UntilAsync(() =>
            Task.FromResult(release.Kubelet.History.Count(static line => line.Contains("CN=kafka", StringComparison.Ordinal)) >= 3 * 5)
        );
        Assert.Empty(release.TakeLifecycle());
    }
}
