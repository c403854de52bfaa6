using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Runs the file connectors beside Kafka's own, in Java's worker.</summary>
[Trait("category", "long")]
public sealed class KafkaFileConnectorTests
{
    private static readonly string[] Lines = ["Grüße 😀", "b", "", "c", "{\"x\": 1}"];

    [Fact]
    public async Task The_records_offsets_and_files_are_those_of_Kafka()
    {
        string? launcher = PeerLocator.InShared("connect/java-worker.sh");
        Assert.SkipWhen(launcher is null, PeerLocator.AbsenceOf("connect/java-worker.sh"));
        await using WorkerScene scene = await WorkerScene.StartAsync();
        NodeSetup setup = new(scene.Folder, FreePorts.NextRange(1));
        await File.WriteAllLinesAsync(setup.PropertiesFile, PropertiesOf(setup, scene.Kafka.BootstrapServers));
        await using NodeProcess worker = new(new JavaWorker(launcher!), setup);
        using HttpClient java = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{setup.Bootstrap}") };
        worker.Start();
        // Kafka's source counts characters as bytes, so the offsets agree only for ASCII.
        (string text, string ascii) = (Path.Join(scene.Folder, "text"), Path.Join(scene.Folder, "ascii"));
        await File.WriteAllTextAsync(text, "Grüße 😀\r\nb\n\nc\r{\"x\": 1}\nhalf");
        await File.WriteAllTextAsync(ascii, "a\r\nb\nhalf");

        foreach ((string name, HttpClient http) in new[] { ("java", java), ("moldau", scene.Worker.Http) })
        {
            string copy = Path.Join(scene.Folder, name);
            await CreateAsync(http, "text", "Source", $"file={text}", $"topic={name}");
            await CreateAsync(http, "ascii", "Source", $"file={ascii}", "topic=ascii");
            await CreateAsync(http, name, "Sink", $"file={copy}", $"topics={name}");

            await scene.AssertBecomesAsync(Lines, async () => await File.ReadAllLinesAsync(copy));
            await scene.AssertBecomesAsync(
                [$$$"""{"offsets":[{"partition":{"filename":"{{{ascii}}}"},"offset":{"position":5}}]}"""],
                async () => [(await http.GetFromJsonAsync<JsonNode>("connectors/ascii/offsets"))!.ToJsonString()]
            );
        }

        Assert.Equal(await RecordsAsync("java"), await RecordsAsync("moldau"));

        async Task<IEnumerable<(string?, string?)>> RecordsAsync(string topic) =>
            (await scene.Kafka.ReadAllAsync(topic)).Select(static record => (record.Key, record.Value));

        Task CreateAsync(HttpClient http, string name, string kind, params string[] settings) => scene.AssertBecomesAsync([], async () =>
            {
                Dictionary<string, string> config = Config([
                    $"connector.class=org.apache.kafka.connect.file.FileStream{kind}Connector",
                    .. settings,
                ]);
                using HttpResponseMessage response = await http.PutAsJsonAsync($"connectors/{name}/config", config);
                return response.IsSuccessStatusCode ? [] : [await response.Content.ReadAsStringAsync()];
            });
    }

    private static string[] PropertiesOf(NodeSetup setup, string bootstrap) =>
        [
            $"bootstrap.servers={bootstrap}",
            "group.id=java",
            $"listeners=http://{setup.Bootstrap}",
            "offset.flush.interval.ms=1000",
            "offset.storage.partitions=1",
            "plugin.discovery=service_load",
            .. from part in (string[])["key", "value"] select $"{part}.converter=org.apache.kafka.connect.json.JsonConverter",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.topic=java-{kind}",
            .. from kind in (string[])["config", "offset", "status"] select $"{kind}.storage.replication.factor=1",
        ];

    private sealed class JavaWorker(string launcher) : NodeProgram
    {
        public override string Name => "Java's worker";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) => ChildProcess.Describe(launcher, [setup.PropertiesFile]);
    }
}
