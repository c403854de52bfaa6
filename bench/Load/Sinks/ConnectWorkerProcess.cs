using System.Diagnostics;
using System.Net.Http.Json;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Tables;
using Moldau.Processes;

namespace Moldau.Load.Sinks;

/// <summary>Runs <c>moldau connect</c> with its defaults, and measures sinks that read an <see cref="OrderTopic"/> in Avro.</summary>
internal sealed class ConnectWorkerProcess : IAsyncDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly OrderNode node;
    private readonly Process worker;

    /// <param name="group">The name of the worker's cluster, with which the names of its topics and connectors begin.</param>
    public ConnectWorkerProcess(OrderNode node, string executable, string group)
    {
        this.node = node;
        Group = group;
        http.BaseAddress = new($"http://127.0.0.1:{FreePorts.NextRange(1)}");
        string[] settings =
        [
            $"bootstrap.servers={node.Bootstrap}",
            $"group.id={group}",
            $"rest.port={http.BaseAddress.Port}",
            $"config.storage.topic={group}-configs",
            $"offset.storage.topic={group}-offsets",
            $"status.storage.topic={group}-status",
        ];
        string[] arguments = ["connect", "--log-level", "warning", .. settings.SelectMany(static setting => new[] { "--set", setting })];
        worker = Process.Start(new ProcessStartInfo(executable, arguments) { Environment = { ["AWS_EC2_METADATA_DISABLED"] = "true" } })!;
    }

    public string Group { get; }

    /// <summary>Measures from the creation of a connector until it has committed the offsets of all records.</summary>
    public async Task<Ingest> IngestAsync(OrderTopic topic, string run, Dictionary<string, string> sink)
    {
        string name = $"{Group}-{run}";
        Dictionary<string, string> config = new(sink)
        {
            ["topics"] = topic.Name,
            ["key.converter"] = "StringConverter",
            ["value.converter"] = "io.confluent.connect.avro.AvroConverter",
            ["value.converter.schema.registry.url"] = node.Registry,
        };
        await WaitUntilReadyAsync();
        long began = Stopwatch.GetTimestamp();
        TimeSpan usedBefore = Machine.ProcessorTime(worker.Id);
        using HttpResponseMessage created = await http.PutAsJsonAsync($"connectors/{name}/config", config);
        if (!created.IsSuccessStatusCode)
            throw new InvalidOperationException($"the sink {name} is refused: {await created.Content.ReadAsStringAsync()}");
        for (int polls = 1; await CommittedAsync(name) < topic.Records; polls++)
        {
            string status = polls % 20 == 0 ? await http.GetStringAsync($"connectors/{name}/status") : "";
            if (status.Contains("\"trace\"", StringComparison.Ordinal) || Stopwatch.GetElapsedTime(began) > Ingest.LongestWait)
                throw new InvalidOperationException($"the sink {name} does not write its rows: {status}");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }

        TimeSpan time = Stopwatch.GetElapsedTime(began);
        TimeSpan used = Machine.ProcessorTime(worker.Id) - usedBefore;
        (await http.DeleteAsync($"connectors/{name}")).EnsureSuccessStatusCode();
        return new Ingest(topic.Records, time.TotalSeconds, used.TotalSeconds, ProcessTree.PeakBytes(worker.Id));
    }

    public async ValueTask DisposeAsync()
    {
        UnixSignal.Terminate(worker);
        await worker.WaitForExitAsync();
        worker.Dispose();
        http.Dispose();
    }

    private async Task<long> CommittedAsync(string name) =>
        (await node.Client.Admin.Groups.OffsetsAsync($"connect-{name}")).Sum(static committed => committed.Offset);

    private async Task WaitUntilReadyAsync()
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(TimeSpan.FromMilliseconds(100)))
        {
            try
            {
                await http.GetStringAsync("health");
                return;
            }
            catch (HttpRequestException) when (!worker.HasExited && Stopwatch.GetElapsedTime(began) < Ingest.LongestWait)
            {
                // The worker is starting.
            }
        }
    }
}
