using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Represents a release of the chart in a Kubernetes of its own, whose pods are local processes.</summary>
internal sealed class ChartRelease : IAsyncDisposable
{
    private const int HistoryShown = 80;

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-chart-").FullName;

    public ChartRelease()
    {
        Plane = new ControlPlane(folder);
        Kubelet = new Kubelet(Plane, folder);
    }

    public ControlPlane Plane { get; }

    public Kubelet Kubelet { get; }

    /// <summary>Gets or sets the name of the release.</summary>
    public string Release { get; set; } = "prod";

    /// <summary>Gets or sets the name of its StatefulSet.</summary>
    public string Name { get; set; } = "prod-moldau";

    /// <summary>Gets the file with the CAs that clients trust.</summary>
    public string TrustStore => Path.Combine(folder, "ca.crt");

    public async Task StartAsync()
    {
        await Plane.StartAsync();
        Kubelet.Start();
    }

    public RunningPod Pod(int node) => Kubelet.PodOf($"{Name}-{node}");

    /// <summary>Installs the release, and waits for its pods and its job.</summary>
    public async Task InstallAsync(string values) =>
        Require(await HelmAsync(["install", Release, Helm.Chart, Helm.Image, "--values=-"], values));

    /// <summary>Changes values, and waits for the pods and the job.</summary>
    public async Task UpgradeAsync(string values) => Require(await TryUpgradeAsync(values));

    /// <inheritdoc cref="UpgradeAsync"/>
    public Task<Finished> TryUpgradeAsync(string values, bool waits = true) =>
        HelmAsync(["upgrade", Release, Helm.Chart, "--reuse-values", "--values=-"], values, waits);

    /// <summary>Runs a command of Helm that changes the release. A problem of a pod ends it, which Helm would wait out.</summary>
    public async Task<Finished> HelmAsync(string[] arguments, string? values = null, bool waits = true)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:T} helm {arguments[0]} {values?.Split('\n')[0]}");
        string[] waiting = waits ? ["--wait", "--wait-for-jobs"] : [];
        Task<Finished> helm = Plane.Helm.RunAsync([.. arguments, "--timeout=10m", .. waiting], values, abort.Token);
        using var pace = new PeriodicTimer(RunningPod.Tick);
        while (!helm.IsCompleted && Kubelet.Problems.IsEmpty)
            await pace.WaitForNextTickAsync();
        if (Kubelet.Problems.IsEmpty)
            return await helm;
        await abort.CancelAsync();
        await Task.WhenAny(helm);
        throw new InvalidOperationException(Explain());
    }

    /// <summary>Fails with the history of the pods unless a command has succeeded and no pod has had a problem.</summary>
    public Finished Require(Finished run)
    {
        if (run.ExitCode != 0 || !Kubelet.Problems.IsEmpty)
            Assert.Fail($"exit code {run.ExitCode}\n{run.Errors}\n{run.Output}\n{Explain()}");
        return run;
    }

    /// <summary>Runs a command in the first pod that must succeed.</summary>
    public async Task<Finished> ExecAsync(params string[] arguments) => Require(await Pod(1).ExecAsync(arguments));

    public Task UntilAsync(Func<Task<bool>> condition) => Waiting.UntilAsync(condition, Explain);

    /// <summary>Waits until a pod has written a text.</summary>
    public Task UntilSaidAsync(string text) => UntilAsync(() => Task.FromResult(HasSaid(text)));

    public bool HasSaid(string text) => Kubelet.History.Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Returns when the nodes started, became ready and stopped since the last call, such as <c>3 stopping</c>.</summary>
    public string[] TakeLifecycle()
    {
        List<string> steps = [];
        while (Kubelet.History.TryDequeue(out string? line))
        {
            if (line[(Name.Length + 1)..].Split(": ") is [var node, ("started" or "ready" or "stopping") and var step])
                steps.Add($"{node} {step}");
        }

        return [.. steps];
    }

    /// <summary>Replaces the CAs that clients trust with those that the chart publishes.</summary>
    public async Task TrustAsync() => Trust((await Plane.ReadAsync("configmaps", $"{Name}-ca"))!["ca.crt"]);

    /// <summary>Replaces the CAs that clients trust.</summary>
    public void Trust(string certificates)
    {
        File.WriteAllText($"{TrustStore}.new", certificates);
        File.Move($"{TrustStore}.new", TrustStore, overwrite: true);
    }

    public async Task<string> AdminPasswordAsync() => (await Plane.ReadAsync("secrets", $"{Name}-admin"))!["password"];

    /// <summary>Returns a client of a user, at a named port of the voters.</summary>
    public KafkaClient Connect(string user, string password, string port = "kafka")
    {
        Dictionary<string, string> properties = new()
        {
            ["security.protocol"] = "SASL_SSL",
            ["sasl.mechanism"] = "SCRAM-SHA-512",
            ["ssl.truststore.location"] = TrustStore,
        };
        string servers = string.Join(',', Enumerable.Range(1, 3).Select(node => Pod(node).AddressOf(port)));
        ClientSecurity security = new KafkaProperties(properties).ToSecurity();
        security = security with { Sasl = security.Sasl with { UserName = user, Password = password } };
        return KafkaClient.Create(ClientOptions.For(servers) with { Security = security });
    }

    /// <summary>Uninstalls the release, and waits until its pods have ended.</summary>
    public async Task UninstallAsync()
    {
        Require(await Plane.Helm.RunAsync(["uninstall", Release]));
        await UntilAsync(async () => (await Plane.GetAsync($"{ControlPlane.Core}/pods")).Items("items").Length == 0);
    }

    public async ValueTask DisposeAsync()
    {
        await Kubelet.DisposeAsync();
        await Plane.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private string Explain() => string.Join('\n', [.. Kubelet.Problems, .. Kubelet.History.TakeLast(HistoryShown)]);
}
