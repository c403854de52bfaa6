using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Stands for the scheduler and the kubelets: runs each pod of the control plane as local processes. Thread-safe.</summary>
internal sealed class Kubelet(ControlPlane plane, string folder) : IAsyncDisposable
{
    private readonly CancellationTokenSource stopping = new();
    private readonly ConcurrentDictionary<string, RunningPod> pods = [];
    private readonly Dictionary<string, Task> runs = [];
    private readonly ConcurrentDictionary<string, int> failures = [];
    private Task loop = Task.CompletedTask;

    public ControlPlane Plane => plane;

    /// <summary>Gets the folder with the files of the pods and their persistent volumes.</summary>
    public string Folder => folder;

    public LoopbackNetwork Network { get; } = new();

    /// <summary>Gets what the containers have written and what has happened to the pods, as <c>POD: TEXT</c>.</summary>
    public ConcurrentQueue<string> History { get; } = new();

    /// <summary>Gets what must not have happened, such as a crash of a node.</summary>
    public ConcurrentQueue<string> Problems { get; } = new();

    /// <summary>Gets the names of the pods that do not start for now, as if they had no machine.</summary>
    public ConcurrentDictionary<string, bool> Held { get; } = [];

    public void Start() => loop = WatchAsync();

    /// <summary>Counts a failed pod of a job, and returns their number.</summary>
    public int CountFailure(string job) => failures.AddOrUpdate(job, 1, static (_, count) => count + 1);

    /// <summary>Returns the latest pod with a name.</summary>
    public RunningPod PodOf(string name) => pods[name];

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await loop;
        await Task.WhenAll(runs.Values);
        stopping.Dispose();
    }

    private async Task WatchAsync()
    {
        using var pace = new PeriodicTimer(RunningPod.Tick);
        while (await pace.WaitForNextTickAsync() && !stopping.IsCancellationRequested)
        {
            foreach (JsonNode pod in (await plane.GetAsync($"{ControlPlane.Core}/pods")).Items("items"))
            {
                string name = pod.Text("metadata", "name"),
                    id = pod.Text("metadata", "uid");
                if (!runs.ContainsKey(id) && !Held.ContainsKey(name))
                    runs.Add(id, RunAsync(pods[name] = new RunningPod(this, pod)));
                if (runs.ContainsKey(id) && pod.At("metadata", "deletionTimestamp") is not null)
                    pods[name].IsDeleted = true;
            }
        }
    }

    private async Task RunAsync(RunningPod pod)
    {
        try
        {
            await pod.RunAsync(stopping.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The test has ended.
        }
        catch (Exception e)
        {
            Problems.Enqueue($"{pod.Name}: {e}");
        }
    }
}
