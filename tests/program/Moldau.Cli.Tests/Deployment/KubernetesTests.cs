using System.Globalization;
using Moldau.Processes;
using YamlDotNet.RepresentationModel;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Runs the pods of deploy/kubernetes/moldau.yaml as processes, with the arguments and probes of the file.</summary>
public sealed class KubernetesTests : IAsyncLifetime
{
    // What Kubernetes grants a probe by default.
    private static readonly TimeSpan ProbeTime = TimeSpan.FromSeconds(1);

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-kubernetes-").FullName;
    private readonly HttpClient http = new();
    private readonly LoopbackNetwork network = new();
    private readonly List<NodeProcess> pods = [];
    private readonly YamlNode set,
        container;

    public KubernetesTests()
    {
        set = YamlFile.Read("kubernetes", "moldau.yaml").Single(static document => $"{document["kind"]}" == "StatefulSet")["spec"];
        container = set["template"]["spec"]["containers"][0];
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string ClientSettings => Path.Combine(folder, "client.properties");

    [Fact]
    public async Task The_first_pod_is_ready_only_when_a_quorum_runs_so_that_all_must_start_together()
    {
        Assert.Equal("Parallel", $"{set["podManagementPolicy"]}");
        pods[0].Start();
        await UntilAsync(() => ProbeAsync(pods[0], "livenessProbe"));
        for (int i = 0; i < 10; i++)
            Assert.False(await ProbeAsync(pods[0], "readinessProbe"));
        pods[1].Start();
        pods[2].Start();
        foreach (NodeProcess pod in pods)
        {
            await UntilAsync(() => ProbeAsync(pod, "readinessProbe"));
            Assert.True(await ProbeAsync(pod, "livenessProbe"));
        }
    }

    [Fact]
    [Trait("category", "long")]
    public async Task An_update_that_waits_for_readiness_never_refuses_a_write()
    {
        foreach (NodeProcess pod in pods)
            pod.Start();
        foreach (NodeProcess pod in pods)
            await UntilAsync(() => ProbeAsync(pod, "readinessProbe"));
        await RunAsync(null, "topic", "create", "orders", "--partitions", "6");

        // Kubernetes begins with the last pod.
        foreach (NodeProcess pod in Enumerable.Reverse(pods))
        {
            Assert.Equal(0, await pod.StopAsync());
            await RunAsync("while a pod is missing", "produce", "orders");
            pod.Start();
            await UntilAsync(() => ProbeAsync(pod, "readinessProbe"));
            Assert.DoesNotContain("under-replicated", (await RunAsync(null, "cluster", "status")).Output, StringComparison.Ordinal);
        }

        Assert.Equal(pods.Count, (await RunAsync(null, "consume", "orders", "--from", "beginning", "--exit-at-end")).Lines.Length);
    }

    public async ValueTask InitializeAsync()
    {
        int replicas = int.Parse($"{set["replicas"]}", CultureInfo.InvariantCulture),
            first = int.Parse($"{set["ordinals"]["start"]}", CultureInfo.InvariantCulture);
        for (int ordinal = first; ordinal < first + replicas; ordinal++)
            pods.Add(PodOf(ordinal));
        await WriteSecretAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess pod in pods)
            await pod.DisposeAsync();
        http.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private NodeProcess PodOf(int ordinal)
    {
        string name = $"moldau-{ordinal}";
        Dictionary<string, string> fields = new()
        {
            ["metadata.labels['apps.kubernetes.io/pod-index']"] = $"{ordinal}",
            ["metadata.namespace"] = "default",
        };
        string[] arguments =
        [
            .. container["args"]
                .Texts()
                .Select(argument =>
                    ((YamlSequenceNode)container["env"]).Aggregate(argument, (text, variable) =>
                        text.Replace(
                            $"$({variable["name"]})",
                            fields[$"{variable["valueFrom"]["fieldRef"]["fieldPath"]}"],
                            StringComparison.Ordinal
                        )
                    )
                ),
        ];
        Dictionary<string, string> volumes = ((YamlSequenceNode)container["volumeMounts"]).ToDictionary(
            static mount => $"{mount["mountPath"]}",
            mount => $"{mount["name"]}" == "tls" ? Path.Combine(folder, "tls") : Path.Combine(folder, name)
        );
        return new NodeProcess(
            new ContainerProgram(name, arguments, network, volumes),
            new NodeSetup(Path.Combine(folder, name), network.PortOf(name, 9092))
        );
    }

    // One certificate for all nodes, as in the documentation; here it is valid for 127.0.0.1.
    private async Task WriteSecretAsync()
    {
        string issued = Path.Combine(folder, "issued"),
            tls = Path.Combine(folder, "tls"),
            authority = Path.Combine(tls, "ca.crt");
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["security", "init", issued, "--cluster", pods[0].Setup.Bootstrap],
                token: Cancellation
            )
        ).Succeeded();
        Directory.CreateDirectory(tls);
        File.Copy(Path.Combine(issued, "ca.crt"), authority);
        File.Copy(Path.Combine(issued, "node1", "node.pem"), Path.Combine(tls, "tls-combined.pem"));
        await File.WriteAllLinesAsync(
            ClientSettings,
            [
                $"bootstrap.servers={string.Join(',', pods.Select(static pod => pod.Setup.Bootstrap))}",
                "security.protocol=SSL",
                "ssl.truststore.type=PEM",
                $"ssl.truststore.location={authority}",
            ],
            Cancellation
        );
    }

    private async Task<Finished> RunAsync(string? input, params string[] arguments)
    {
        try
        {
            // The command gives up before it is killed, so that it reports what it has waited for.
            string[] all = [.. arguments, "--command-config", ClientSettings, "--timeout", "100"];
            return (
                await ChildProcess.RunAsync(MoldauCli.Executable, all, input, timeout: TimeSpan.FromMinutes(2), token: Cancellation)
            ).Succeeded();
        }
        catch (ProgramFailedException failure)
        {
            throw new ProgramFailedException($"{failure.Message}\n{string.Join('\n', pods.Select(static pod => pod.Log))}");
        }
    }

    private async Task<bool> ProbeAsync(NodeProcess pod, string name)
    {
        YamlNode probe = container[name]["httpGet"],
            port = ((YamlSequenceNode)container["ports"]).Single(each => $"{each["name"]}" == $"{probe["port"]}")["containerPort"];
        int open = network.PortOf(pod.Program.Name, int.Parse($"{port}", CultureInfo.InvariantCulture));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(ProbeTime);
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://127.0.0.1:{open}{probe["path"]}"), deadline.Token);
            return (int)answer.StatusCode is >= 200 and < 400;
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !Cancellation.IsCancellationRequested))
        {
            return false;
        }
    }

    private static async Task UntilAsync(Func<Task<bool>> succeeds)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await succeeds())
            await pace.WaitForNextTickAsync(deadline.Token);
    }
}
