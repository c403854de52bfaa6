using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Connect;
using Moldau.Connect.Hosting;

namespace Moldau.Testing;

/// <summary>Represents a Connect worker for a <see cref="TestKafka"/>, with its REST API on a free port. Dispose it before the cluster.</summary>
public sealed class TestConnect : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly ConnectWorker worker;
    private readonly TestKafka kafka;

    internal TestConnect(ConnectWorker worker, TestKafka kafka)
    {
        (this.worker, this.kafka) = (worker, kafka);
        Http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(worker.Url) };
    }

    /// <summary>Gets the address of the REST API.</summary>
    public string Url => worker.Url;

    /// <summary>Gets a client for the REST API, which takes paths such as <c>/connectors</c>.</summary>
    public HttpClient Http { get; }

    /// <summary>Gets or sets how long to wait for a state. Default 60 s.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Creates a connector or replaces its configuration, and waits until it and its tasks run.</summary>
    /// <exception cref="ConnectException">The configuration is refused, or the connector or a task has failed.</exception>
    /// <exception cref="TimeoutException">They do not run in time. The message has their status.</exception>
    public async Task RunAsync(string name, IReadOnlyDictionary<string, string> config)
    {
        JsonObject body = new(config.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        using var content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await Http.PutAsync(PathOf(name, "config"), content);
        await ReadAsync(response);
        await WaitForAsync(name, "RUNNING");
    }

    /// <summary>Returns the status of a connector, as the REST API has it.</summary>
    /// <exception cref="ConnectException">There is no such connector.</exception>
    public async Task<JsonNode> StatusAsync(string name)
    {
        using HttpResponseMessage response = await Http.GetAsync(PathOf(name, "status"));
        return await ReadAsync(response);
    }

    /// <summary>Waits until a connector and all its tasks have a state, and returns the status.</summary>
    /// <param name="name">The connector.</param>
    /// <param name="state">
    /// <c>RUNNING</c>, <c>PAUSED</c> or <c>STOPPED</c>. For <c>FAILED</c> and <c>RESTARTING</c>, the connector or one task is enough.
    /// </param>
    /// <exception cref="ConnectException">The connector or a task has failed instead.</exception>
    /// <exception cref="TimeoutException">The state is not reached in time. The message has the status.</exception>
    public async Task<JsonNode> WaitForAsync(string name, string state)
    {
        TimeProvider time = kafka.Client.Scheduler.Time;
        for (long begun = time.GetTimestamp(); ; await kafka.Client.Scheduler.Delay(Pause))
        {
            JsonNode status = await StatusAsync(name);
            string?[] states = [.. status["tasks"]!.AsArray().Prepend(status["connector"]).Select(static each => (string?)each!["state"])];
            bool isReached = state is "FAILED" or "RESTARTING"
                ? states.Contains(state)
                : Array.TrueForAll(states, each => each == state) && (state != "RUNNING" || states.Length > 1);
            if (isReached)
                return status;
            if (state == "RUNNING" && states.Contains("FAILED"))
                throw new ConnectException($"the connector has failed: {status.ToJsonString()}");
            if (time.GetElapsedTime(begun) > Timeout)
                throw new TimeoutException($"the connector is not {state} after {Timeout.TotalSeconds:0} s: {status.ToJsonString()}");
        }
    }

    /// <summary>Stops the worker. Its tasks commit their offsets.</summary>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await worker.DisposeAsync();
    }

    private static Uri PathOf(string name, string part) => new($"/connectors/{Uri.EscapeDataString(name)}/{part}", UriKind.Relative);

    private static async Task<JsonNode> ReadAsync(HttpResponseMessage response)
    {
        JsonNode body = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        return response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created
            ? body
            : throw new ConnectException((string)body["message"]!);
    }
}
