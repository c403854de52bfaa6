using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Represents <c>moldau connect</c> as a process, which can be killed and frozen.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(6);

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-worker-").FullName;

    /// <param name="executable">The program, if it is not the one that was built.</param>
    public WorkerProcess(string bootstrap, string? executable = null)
    {
        NodeSetup setup = new(folder, FreePorts.NextRange(1));
        http.BaseAddress = new($"http://{setup.Bootstrap}/");
        File.WriteAllLines(
            setup.PropertiesFile,
            [
                $"bootstrap.servers={bootstrap}",
                "group.id=sinks",
                $"listeners=http://{setup.Bootstrap}",
                $"session.timeout.ms={SessionTimeout.TotalMilliseconds}",
                "consumer.metadata.max.age.ms=3000",
                "consumer.allow.auto.create.topics=false",
                "key.converter=org.apache.kafka.connect.storage.StringConverter",
                "value.converter=org.apache.kafka.connect.json.JsonConverter",
                .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.topic=sinks-{kind}",
                .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.replication.factor=-1",
            ]
        );
        Process = new(new Launcher(executable ?? MoldauProgram.BuiltExecutable()), setup);
        Process.Start();
    }

    public NodeProcess Process { get; }

    /// <summary>Repeats a request until it succeeds, and returns its answer.</summary>
    public async Task<JsonNode?> CallAsync(HttpMethod method, string path, object? body = null)
    {
        PollPace pace = new(TimeSpan.FromMilliseconds(200));
        string last = "";
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalMinutes < 3; await pace.PauseAsync(default))
        {
            try
            {
                using HttpRequestMessage request = new(method, path) { Content = body is null ? null : JsonContent.Create(body) };
                using HttpResponseMessage response = await http.SendAsync(request);
                last = await response.Content.ReadAsStringAsync();
                if (response.IsSuccessStatusCode)
                    return last.Length == 0 ? null : JsonNode.Parse(last);
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                last = failure.Message;
            }
        }
        throw new ProgramFailedException($"{method} {path}: {last}\n{Process.Log}");
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await Process.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private sealed class Launcher(string executable) : NodeProgram
    {
        public override string Name => "moldau connect";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(executable, ["connect", setup.PropertiesFile], StoreServer.Variables);
    }
}
