using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Connect.Fixtures;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

/// <summary>Runs a cluster with workers, whose plug-ins are those of Connect's tests, <see cref="Source"/> and <see cref="Sink"/>.</summary>
internal sealed class Scene : IAsyncDisposable, ILoggerFactory, ILogger
{
    private readonly List<TestConnect> workers = [];

    private Scene(TestKafka kafka)
    {
        Kafka = kafka;
        Plugins = TestablePlugins
            .Create()
            .AddConnector("test.Source", () => new ScriptedSource(Source))
            .AddConnector("test.Sink", () => new ScriptedSink(Sink));
    }

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public TestKafka Kafka { get; }

    public ConnectPlugins Plugins { get; }

    public SourceScript Source { get; } = new();

    public SinkScript Sink { get; } = new();

    public ConcurrentQueue<string> Log { get; } = [];

    /// <summary>Gets the worker that was started last.</summary>
    public TestConnect Worker => workers[^1];

    public static async Task<Scene> WithoutWorkerAsync(params string[] brokerSettings) =>
        new(await TestKafka.StartAsync(new TestKafkaOptions { Configuration = Pairs(brokerSettings) }));

    public static async Task<Scene> StartAsync(params string[] properties)
    {
        Scene scene = await WithoutWorkerAsync();
        await scene.AddWorkerAsync(properties);
        return scene;
    }

    public static Dictionary<string, string> Pairs(params string[] pairs)
    {
        Dictionary<string, string> all = [];
        foreach (string[] parts in pairs.Select(static pair => pair.Split('=', 2)))
            all[parts[0]] = parts[1];
        return all;
    }

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        limit.CancelAfter(TimeSpan.FromSeconds(90));
        while (!await condition())
            await Task.Delay(20, limit.Token);
    }

    public static Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public static async Task<Answer> SendAsync(
        HttpClient http,
        string method,
        string path,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = body is null ? null : new StringContent(body),
        };
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
        string text = await response.Content.ReadAsStringAsync(Cancellation);
        return new Answer((int)response.StatusCode, text, [.. response.Headers.Warning.Select(static each => each.Text)]);
    }

    public static string Json(params string[] pairs) =>
        new JsonObject(Pairs(pairs).Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value))).ToJsonString();

    public async Task<TestConnect> AddWorkerAsync(params string[] properties)
    {
        workers.Add(
            await Kafka.StartConnectAsync(
                Plugins,
                Pairs(["key.converter=StringConverter", "value.converter=StringConverter", .. properties]),
                this
            )
        );
        return Worker;
    }

    public Task RunAsync(string name, params string[] config) => Worker.RunAsync(name, Pairs(config));

    public Task<Answer> SendAsync(string method, string path, string? body = null) => SendAsync(Worker.Http, method, path, body);

    public Task<Answer> PutAsync(string name, params string[] config) => SendAsync("PUT", $"/connectors/{name}/config", Json(config));

    public async Task StopAsync(string name)
    {
        Assert.Equal(204, (await SendAsync("PUT", $"/connectors/{name}/stop")).Status);
        await Worker.WaitForAsync(name, "STOPPED");
    }

    public Task UntilOffsetsAsync(string name, string part) =>
        UntilAsync(async () => (await SendAsync("GET", $"/connectors/{name}/offsets")).Text.Contains(part, StringComparison.Ordinal));

    public async Task<string> TraceAsync(string name, string state) =>
        (string)(await Worker.WaitForAsync(name, state))["tasks"]!.AsArray().First(task => (string?)task!["state"] == state)!["trace"]!;

    /// <summary>Returns the committed values of a topic's first partition.</summary>
    public async Task<List<string>> ValuesAsync(string topic)
    {
        TopicPartition partition = new(topic, 0);
        long end = (await Kafka.Client.Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest, cancellation: Cancellation))[
            0
        ].Offset;
        await using var consumer = new Consumer(
            Kafka.Client,
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest }
        );
        consumer.Assign([partition]);
        List<string> values = [];
        while ((consumer.Position(partition) ?? 0) < end)
            values.AddRange(
                (await consumer.PollAsync(TimeSpan.FromMilliseconds(20), Cancellation)).Select(static each =>
                    Encoding.UTF8.GetString(each.Value.Span)
                )
            );
        return values;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TestConnect worker in workers)
            await worker.DisposeAsync();
        await Kafka.DisposeAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Log.TakeLast(60)));
    }

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Log.Enqueue($"{logLevel} {formatter(state, exception)} {exception}");
}

/// <summary>Represents a response of the REST API.</summary>
internal sealed record Answer(int Status, string Text, string[] Warnings)
{
    public JsonNode Json => JsonNode.Parse(Text)!;
}
