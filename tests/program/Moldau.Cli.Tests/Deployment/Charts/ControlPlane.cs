using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>
/// Runs etcd, the API server of Kubernetes, and its controllers of StatefulSets and Jobs on loopback. It has one namespace, which enforces
/// the restricted pod security standard, and machines in three zones. Pods need a <see cref="Kubelet"/>.
/// </summary>
internal sealed class ControlPlane(string folder) : IAsyncDisposable
{
    public const string Namespace = "kafka",
        Core = $"/api/v1/namespaces/{Namespace}";

    private const int Zones = 3;

    private readonly List<NodeProcess> servers = [];
    private readonly int port = FreePorts.NextRange(3);
    private readonly string token = Guid.NewGuid().ToString("N");
    private HttpClient? http;

    public Helm Helm { get; } = new(folder);

    private string Address => $"https://127.0.0.1:{port}";

    private string CertificateFile => Path.Combine(folder, "server.crt");

    private string KeyFile => Path.Combine(folder, "server.key");

    /// <summary>Returns the machine in the zone of a pod's number.</summary>
    public static string MachineOf(int ordinal) => $"machine-{ordinal % Zones}";

    /// <summary>Returns a client that trusts only the CAs in a PEM text.</summary>
    public static HttpClient Trusting(string certificates)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPem(certificates);
        return new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy } });
    }

    public async Task StartAsync()
    {
        WriteCredentials();
        http = Trusting(await File.ReadAllTextAsync(CertificateFile));
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {token}");
        StartApiServer();
        await Waiting.UntilAsync(IsReadyAsync, () => string.Join('\n', servers.Select(static server => server.Log)));
        Start(
            "kube-controller-manager",
            $"--kubeconfig={Helm.KubeConfig}",
            "--secure-port=0",
            "--leader-elect=false",
            "--controllers=statefulset-controller,job-controller,garbage-collector-controller"
        );
        await CreateAsync("/api/v1/namespaces", Labelled(Namespace, "pod-security.kubernetes.io/enforce", "restricted"));
        for (int zone = 0; zone < Zones; zone++)
            await CreateAsync("/api/v1/nodes", Labelled(MachineOf(zone), "topology.kubernetes.io/zone", $"zone-{zone}"));

        static JsonObject Labelled(string name, string label, string value) =>
            new()
            {
                ["metadata"] = new JsonObject
                {
                    ["name"] = name,
                    ["labels"] = new JsonObject { [label] = value },
                },
            };
    }

    /// <summary>Returns an object or a list; null if it does not exist.</summary>
    public Task<JsonNode?> GetAsync(string path) => SendAsync(HttpMethod.Get, path);

    /// <summary>Creates an object.</summary>
    public Task CreateAsync(string path, JsonNode body) => SendAsync(HttpMethod.Post, path, body.ToJsonString());

    /// <summary>Returns the texts of a Secret or a ConfigMap; null if it does not exist.</summary>
    /// <param name="kind"><c>secrets</c> or <c>configmaps</c>.</param>
    /// <param name="name">The name.</param>
    public async Task<Dictionary<string, string>?> ReadAsync(string kind, string name) =>
        (await GetAsync($"{Core}/{kind}/{name}"))
            ?.Map("data")
            .ToDictionary(
                static pair => pair.Key,
                pair => kind == "secrets" ? Encoding.UTF8.GetString(Convert.FromBase64String(pair.Value)) : pair.Value
            );

    /// <summary>Creates or changes a Secret or a ConfigMap, as a user would.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public Task WriteAsync(string kind, string name, params (string Key, string Text)[] data)
    {
        var body = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = kind == "secrets" ? "Secret" : "ConfigMap",
            ["metadata"] = new JsonObject { ["name"] = name },
            [kind == "secrets" ? "stringData" : "data"] = new JsonObject(
                data.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Text))
            ),
        };
        return ApplyAsync($"{Core}/{kind}/{name}", body.ToJsonString());
    }

    /// <summary>Applies an object in YAML, like <c>kubectl apply --server-side</c>.</summary>
    public Task ApplyAsync(string path, string yaml) =>
        SendAsync(HttpMethod.Patch, $"{path}?fieldManager=test", yaml, "application/apply-patch+yaml");

    /// <summary>Sends a request, and returns the response; null if the object does not exist.</summary>
    /// <exception cref="HttpRequestException">The server has refused it.</exception>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, string? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, Address + path)
        {
            Content = body is null ? null : new StringContent(body, null, type),
        };
        using HttpResponseMessage response = await http!.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(text)
            : response.StatusCode == HttpStatusCode.NotFound ? null
            : throw new HttpRequestException($"{method} {path}: {text}", null, response.StatusCode);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess server in Enumerable.Reverse(servers))
            await server.DisposeAsync();
        http?.Dispose();
    }

    private void Start(string name, params string[] arguments) =>
        servers.Add(DescribedProgram.Run(name, ChildProcess.Describe(Helm.Find(name), arguments)));

    private void StartApiServer()
    {
        string clients = $"http://127.0.0.1:{port + 1}",
            peers = $"http://127.0.0.1:{port + 2}";
        Start(
            "etcd",
            $"--data-dir={Path.Combine(folder, "etcd")}",
            "--unsafe-no-fsync",
            $"--listen-client-urls={clients}",
            $"--advertise-client-urls={clients}",
            $"--listen-peer-urls={peers}",
            $"--initial-advertise-peer-urls={peers}",
            $"--initial-cluster=default={peers}"
        );
        Start(
            "kube-apiserver",
            $"--etcd-servers={clients}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            $"--secure-port={port}",
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            $"--token-auth-file={Path.Combine(folder, "tokens")}",
            $"--tls-cert-file={CertificateFile}",
            $"--tls-private-key-file={KeyFile}",
            $"--service-account-issuer={Address}",
            $"--service-account-key-file={KeyFile}",
            $"--service-account-signing-key-file={KeyFile}",
            // The default from 1.35 on.
            "--feature-gates=PodTopologyLabelsAdmission=true"
        );
    }

    private async Task<bool> IsReadyAsync()
    {
        Assert.All(servers, static server => Assert.True(server.IsRunning, server.Log));
        try
        {
            using HttpResponseMessage response = await http!.GetAsync(new Uri($"{Address}/readyz"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private void WriteCredentials()
    {
        using X509Certificate2 certificate = TestCertificates.Issue("CN=kubernetes", issuer: null);
        File.WriteAllText(CertificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(KeyFile, TestCertificates.KeyOf(certificate));
        File.WriteAllText(Path.Combine(folder, "tokens"), $"{token},test,test,system:masters\n");
        File.WriteAllText(
            Helm.KubeConfig,
            $$$"""
            apiVersion: v1
            kind: Config
            clusters: [{name: test, cluster: {server: "{{{Address}}}", certificate-authority: server.crt}}]
            users: [{name: test, user: {token: "{{{token}}}"}}]
            contexts: [{name: test, context: {cluster: test, user: test, namespace: {{{Namespace}}} }}]
            current-context: test
            """
        );
    }
}
