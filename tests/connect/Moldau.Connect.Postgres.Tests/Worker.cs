using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Represents a Connect worker as a process: <c>moldau connect</c>, or Java's with a version of Debezium.</summary>
internal sealed class Worker : IAsyncDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };

    public Worker(string folder, string bootstrap, bool isExactlyOnce, string? debezium = null, params string[] settings)
    {
        NodeSetup setup = new(Directory.CreateDirectory(folder).FullName, FreePorts.NextRange(1));
        string group = debezium is null ? "moldau" : "java";
        http.BaseAddress = new($"http://{setup.Bootstrap}/");
        File.WriteAllLines(
            setup.PropertiesFile,
            [
                $"bootstrap.servers={bootstrap}",
                $"group.id={group}",
                $"listeners=http://{setup.Bootstrap}",
                $"exactly.once.source.support={(isExactlyOnce ? "enabled" : "disabled")}",
                "offset.flush.interval.ms=1000",
                "offset.storage.partitions=1",
                "status.storage.partitions=1",
                .. from part in (string[])["key", "value"] select $"{part}.converter=org.apache.kafka.connect.json.JsonConverter",
                .. from part in (string[])["key", "value"] select $"{part}.converter.schemas.enable=false",
                .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.topic={group}-{kind}",
                .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.replication.factor=-1",
                .. settings,
            ]
        );
        Process = new(new Launcher(debezium), setup);
    }

    public NodeProcess Process { get; }

    public string Url => $"http://{Process.Setup.Bootstrap}";

    /// <summary>Repeats a request until it succeeds, and returns its answer.</summary>
    public async Task<JsonNode?> CallAsync(HttpMethod method, string path, object? body = null)
    {
        PollPace pace = new(TimeSpan.FromMilliseconds(100));
        string last = "";
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalMinutes < 3; await pace.PauseAsync(Token))
        {
            try
            {
                using HttpRequestMessage request = new(method, path) { Content = body is null ? null : JsonContent.Create(body) };
                using HttpResponseMessage response = await http.SendAsync(request, Token);
                last = await response.Content.ReadAsStringAsync(Token);
                if (response.IsSuccessStatusCode)
                    return last.Length == 0 ? null : JsonNode.Parse(last);
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException && !Token.IsCancellationRequested)
            {
                last = failure.Message;
            }
        }
        throw new ProgramFailedException($"{method} {path}: {last}\n{Process.Log}");
    }

    public async Task StopConnectorAsync(string name)
    {
        await CallAsync(HttpMethod.Put, $"connectors/{name}/stop");
        PollPace pace = new(TimeSpan.FromMilliseconds(100));
        while (
            await CallAsync(HttpMethod.Get, $"connectors/{name}/status") is { } status
            && ((string?)status["connector"]!["state"], status["tasks"]!.AsArray().Count) != ("STOPPED", 0)
        )
            await pace.PauseAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await Process.DisposeAsync();
    }

    private sealed class Launcher(string? debezium) : NodeProgram
    {
        public override string Name => debezium is null ? "moldau connect" : "Debezium";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) =>
            debezium is null
                ? ChildProcess.Describe(MoldauProgram.BuiltExecutable(), ["connect", setup.PropertiesFile])
                : ChildProcess.Describe(
                    PeerLocator.InShared("connect/java-worker.sh")!,
                    [setup.PropertiesFile],
                    new Dictionary<string, string> { ["DEBEZIUM"] = debezium }
                );
    }
}
