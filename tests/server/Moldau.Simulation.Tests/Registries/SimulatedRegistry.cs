using System.Text.Json;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>A machine with a schema registry on it. Called from the driver, which stands for the HTTP clients.</summary>
/// <param name="world">The world.</param>
/// <param name="name">The name of the machine.</param>
/// <param name="servers">The addresses of the brokers.</param>
/// <param name="isCareless">Whether to run <see cref="CarelessRegistry"/> instead of the one that ships.</param>
internal sealed class SimulatedRegistry(SimulatedWorld world, string name, IReadOnlyList<string> servers, bool isCareless = false) : ILogger
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private Func<RegistryRequest, IRegistryAccess?, CancellationToken, Task<RegistryResponse>>? handle;

    public SimulatedHost Host { get; } = world.AddHost(name);

    /// <summary>Gets how long a request waits for the cluster.</summary>
    public TimeSpan Patience { get; init; } = Timeout;

    /// <summary>Gets what the registry has logged, from <see cref="LogLevel.Information"/> on.</summary>
    public List<string> Logged { get; } = [];

    /// <summary>Returns the text of a schema that differs from all with other names.</summary>
    public static string Schema(string name) => $$"""{"type":"fixed","name":"{{name}}","size":1}""";

    public static int NumberIn(RegistryResponse response, string property) =>
        JsonElement.Parse(response.Body).GetProperty(property).GetInt32();

    /// <summary>Starts the registry, and kills the one that runs.</summary>
    public SimulatedRegistry Start()
    {
        Host.Kill();
        SimulatedProcess process = Host.Start();
        ClientOptions options = new()
        {
            BootstrapServers = servers,
            ClientId = name,
            OperationTimeout = Patience,
        };
        KafkaClient client = new(options, process.Transport, process.Scheduler);
        if (isCareless)
        {
            CarelessRegistry careless = new(client, Patience, this);
            handle = (request, _, _) => careless.HandleAsync(request);
            return this;
        }

        SchemaTopic topic = new(client, Patience, new RegistryOptions(), process.Scheduler, this);
        topic.Start();
        handle = topic.HandleAsync;
        return this;
    }

    public Task<RegistryResponse> RegisterAsync(string subject, string schemaName) =>
        SendAsync("POST", $"/subjects/{subject}/versions", $$"""{"schema":"{{JsonEncodedText.Encode(Schema(schemaName))}}"}""");

    /// <summary>Returns the response; one with the status 500 if the outcome is unknown.</summary>
    public async Task<RegistryResponse> SendAsync(string method, string target, string body = "", IRegistryAccess? access = null)
    {
        RegistryResponse response = new(500, "the registry has ended");
        SimulatedProcess process = Host.Process!;
        var running = handle!;
        await Task.WhenAny(process.Scheduler.Start("request", AskAsync), process.Ended);
        world.Driver.Note($"{name} answers {method} {target}: {response.Status} {response.Body}");
        return response;

        async Task AskAsync()
        {
            try
            {
                response = await running(new RegistryRequest(method, target, body), access, CancellationToken.None);
            }
            catch (KafkaException e)
            {
                response = new RegistryResponse(500, e.Code.ToString());
                world.Trace.Lines?.Invoke($"{name} fails: {e.Message}");
            }
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        Logged.Add(formatter(state, exception));
        world.Trace.Lines?.Invoke($"{name} says {logLevel}: {Logged[^1]}");
    }
}
