using System.Diagnostics;
using System.Text.Json.Nodes;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Takes a pod through its life as a kubelet does: containers, probes, preStop and SIGTERM, with the status of each step.</summary>
internal sealed class RunningPod(Kubelet kubelet, JsonNode created)
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private const int TicksPerSync = 4,
        RetriesMax = 2;

    private static readonly HttpClient Probes = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });

    private PodSandbox? sandbox;
    private volatile bool isDeleted;

    public string Name { get; } = created.Text("metadata", "name");

    /// <summary>Gets or sets whether the pod has been told to stop.</summary>
    public bool IsDeleted
    {
        get => isDeleted;
        set => isDeleted = value;
    }

    private string ApiPath => $"{ControlPlane.Core}/pods/{Name}";

    private JsonNode Container => created.Items("spec", "containers").Single();

    /// <summary>Returns the address on loopback of a named port.</summary>
    public string AddressOf(string port) =>
        kubelet.Network.Translate(
            Name,
            $"0.0.0.0:{Container.Items("ports").Single(each => each.Text("name") == port).Text("containerPort")}"
        );

    /// <summary>Runs <c>moldau</c> like <c>kubectl exec</c>.</summary>
    public async Task<Finished> ExecAsync(params string[] arguments) =>
        await ChildProcess.RunAsync(await sandbox!.DescribeAsync(Container, ["/app/moldau", .. arguments]));

    /// <summary>Runs the pod until it has ended or is deleted.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        int ordinal = int.TryParse(created.Text("metadata", "labels", "apps.kubernetes.io/pod-index"), out int index) ? index : 0;
        var binding = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = Name },
            ["target"] = new JsonObject { ["kind"] = "Node", ["name"] = ControlPlane.MachineOf(ordinal) },
        };
        await kubelet.Plane.CreateAsync($"{ApiPath}/binding", binding);
        if (await kubelet.Plane.GetAsync(ApiPath) is not { } bound)
            return;
        sandbox = new PodSandbox(kubelet, bound);
        using var pace = new PeriodicTimer(Tick);
        while (!IsDeleted && !await sandbox.MountAsync())
            await pace.WaitForNextTickAsync(cancellation);
        if (!IsDeleted)
            await (bound.Text("spec", "restartPolicy") == "Never" ? CompleteAsync(pace, cancellation) : ServeAsync(pace, cancellation));
        if (IsDeleted)
            await kubelet.Plane.SendAsync(HttpMethod.Delete, $"{ApiPath}?gracePeriodSeconds=0");
    }

    private async Task CompleteAsync(PeriodicTimer pace, CancellationToken cancellation)
    {
        var status = new JsonObject { ["phase"] = "Succeeded" };
        foreach (
            (string list, string statuses) in new[] { ("initContainers", "initContainerStatuses"), ("containers", "containerStatuses") }
        )
        {
            status[statuses] = new JsonArray();
            foreach (JsonNode container in created.Items("spec", list).TakeWhile(_ => status.Text("phase") == "Succeeded"))
            {
                await using NodeProcess process = Start(await sandbox!.DescribeAsync(container));
                while (process.IsRunning && !IsDeleted)
                    await pace.WaitForNextTickAsync(cancellation);
                int code = await process.StopAsync();
                Record($"{container["name"]} exited with {code}");
                if (code != 0 && kubelet.CountFailure(created.Text("metadata", "labels", "job-name")) > RetriesMax)
                    kubelet.Problems.Enqueue($"{Name}: its job keeps failing");
                var state = new JsonObject { ["terminated"] = new JsonObject { ["exitCode"] = code } };
                status[statuses]!.AsArray().Add(new JsonObject { ["name"] = container.Text("name"), ["state"] = state });
                if (code != 0)
                    status["phase"] = "Failed";
            }
        }

        await ReportAsync(status);
    }

    private async Task ServeAsync(PeriodicTimer pace, CancellationToken cancellation)
    {
        Record("started");
        await using NodeProcess process = Start(await sandbox!.DescribeAsync(Container));
        await ReportAsync(isReady: false);
        bool isReady = false,
            wasReady = false;
        for (int tick = 1; !IsDeleted; tick++)
        {
            await pace.WaitForNextTickAsync(cancellation);
            Assert.True(process.IsRunning, $"the node has exited:\n{process.Log}");
            bool isDue = tick % TicksPerSync == 0;
            if (isDue)
                await sandbox.MountAsync();
            if ((isReady && !isDue) || await ProbeAsync("readinessProbe") == isReady)
                continue;
            isReady = !isReady;
            Assert.True(!isReady || await ProbeAsync("livenessProbe"), "the node is ready, but not alive");
            Record(wasReady ? $"readiness is {isReady}" : "ready");
            wasReady = true;
            await ReportAsync(isReady);
        }

        if (Container.Items("lifecycle", "preStop", "exec", "command") is { Length: > 0 } hook)
        {
            await using NodeProcess preStop = Start(await sandbox.DescribeAsync(Container, [.. hook.Select(static word => word.Text())]));
            Record($"preStop exited with {await preStop.EndedAsync(cancellation)}");
        }

        Record("stopping");
        Assert.Equal(0, await process.StopAsync());
    }

    private async Task<bool> ProbeAsync(string name)
    {
        JsonNode? probe = Container[name];
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds((int)probe.At("timeoutSeconds")!));
        try
        {
            var address = new Uri($"http://{AddressOf(probe.Text("httpGet", "port"))}{probe.Text("httpGet", "path")}");
            using HttpResponseMessage answer = await Probes.GetAsync(address, deadline.Token);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    private Task<JsonNode?> ReportAsync(bool isReady) =>
        ReportAsync(
            new JsonObject
            {
                ["phase"] = "Running",
                ["conditions"] = new JsonArray(
                    new JsonObject
                    {
                        ["type"] = "Ready",
                        ["status"] = $"{isReady}",
                        ["lastTransitionTime"] = DateTime.UtcNow.AddSeconds(-1),
                    }
                ),
            }
        );

    private Task<JsonNode?> ReportAsync(JsonObject status) =>
        kubelet.Plane.SendAsync(
            HttpMethod.Patch,
            $"{ApiPath}/status",
            new JsonObject { ["status"] = status }.ToJsonString(),
            "application/merge-patch+json"
        );

    private NodeProcess Start(ProcessStartInfo start) => DescribedProgram.Run(Name, start, Record);

    private void Record(string text) => kubelet.History.Enqueue($"{Name}: {text}");
}
