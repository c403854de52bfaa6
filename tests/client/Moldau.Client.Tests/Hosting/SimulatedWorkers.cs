using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Hosting;

/// <summary>Starts workers on a simulated cluster, all of whose tasks run on the scheduler of the simulation.</summary>
internal sealed class SimulatedWorkers(SimulatedCluster cluster, ILoggerFactory? loggers = null) : IAsyncDisposable
{
    private readonly List<KafkaSource> sources = [];

    public IReadOnlyList<KafkaSource> Sources => sources;

    public static SerdeSet Serdes { get; } = SerdeSet.Default.WithJson(Serialization.ShopJson.Default);

    /// <summary>Gets further properties of the clients, such as <c>Kafka:acks</c>.</summary>
    public Dictionary<string, string?> Properties { get; init; } = [];

    /// <summary>Gets the serializers of the workers.</summary>
    public SerdeSet WorkerSerdes { get; init; } = Serdes;

    /// <summary>Gets whether the groups are share groups.</summary>
    public bool AreShared { get; init; }

    /// <summary>Returns the result of the health check of the first worker's client.</summary>
    public Task<HealthCheckResult> HealthAsync(bool isReadiness = false)
    {
        var check = new KafkaHealthCheck(sources[0], isReadiness);
        return check.CheckHealthAsync(
            new HealthCheckContext { Registration = new HealthCheckRegistration("simulated", check, null, null) }
        );
    }

    /// <summary>Waits until a condition holds, for ten simulated minutes at most.</summary>
    public async Task UntilAsync(Func<bool> condition)
    {
        for (int i = 0; i < 6000 && !condition(); i++)
            await cluster.Delay(TimeSpan.FromMilliseconds(100));
        Assert.True(condition());
    }

    /// <summary>Starts a worker with a client of its own, as another process would. It runs until the token is cancelled.</summary>
    public Task Start<TKey, TValue>(
        string topic,
        string group,
        RecordCall<TKey, TValue> call,
        CancellationToken stopping,
        Action<WorkerBuilder>? configure = null,
        int batchMax = 1
    ) => Create(topic, group, call, configure, batchMax).RunAsync(stopping);

    /// <summary>Creates a worker with a client of its own.</summary>
    public WorkerService<TKey, TValue> Create<TKey, TValue>(
        string topic,
        string group,
        RecordCall<TKey, TValue> call,
        Action<WorkerBuilder>? configure = null,
        int batchMax = 1
    )
    {
        var builder = new WorkerBuilder(topic, group, AreShared);
        configure?.Invoke(builder);
        ILoggerFactory log = loggers ?? NullLoggerFactory.Instance;
        var registration = new KafkaRegistration("simulated") { Serdes = WorkerSerdes, CreateClient = _ => cluster.Client(log) };
        IConfiguration configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(Properties)
            .AddInMemoryCollection(new Dictionary<string, string?> { ["ConnectionStrings:simulated"] = "front:9092" })
            .Build();
        ServiceProvider services = new ServiceCollection().BuildServiceProvider();
        var source = new KafkaSource(registration, configuration, log, services);
        sources.Add(source);
        return new WorkerService<TKey, TValue>(
            builder.Settings with
            {
                BatchMax = batchMax,
                HandsOutLists = batchMax > 1,
            },
            source,
            new HandlerServices(services.GetRequiredService<IServiceScopeFactory>()),
            call,
            log.CreateLogger("worker")
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (KafkaSource source in sources)
            await source.DisposeAsync();
    }
}
