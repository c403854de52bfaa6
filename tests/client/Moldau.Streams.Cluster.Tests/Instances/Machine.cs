using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Serialization;
using Moldau.Streams.Cluster.Tests.Disk;
using Moldau.Testing;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Runs one instance after the other on a simulated machine, whose disk and log they share.</summary>
internal sealed class Machine(SimulatedKafka kafka, string name, Action<TopologyBuilder> build) : ILoggerFactory, ILogger
{
    private CancellationTokenSource stopping = new();

    public string Application { get; init; } = "app";

    public Action<TopologyBuilder> Build { get; set; } = build;

    public StreamsOptions Options { get; set; } = new();

    public SerdeSet? Serdes { get; set; }

    public Func<SimulatedService, IServiceProvider?> Services { get; init; } = static _ => null;

    public SimulatedStorage Storage { get; set; } = new(kafka.Random.Next());

    public List<(int Id, string Text)> Entries { get; } = [];

    public SimulatedService Service { get; private set; } = null!;

    public StreamsInstance Instance { get; private set; } = null!;

    /// <summary>Gets or sets whether a failure of the instance is kept for <see cref="FailsAsync"/>. Otherwise it fails the test.</summary>
    public bool MayFail { get; set; }

    public Exception? Failure { get; private set; }

    public bool IsUp => Service is { Ended.IsCompleted: false };

    public StreamsStatus? Status => Instance?.Status;

    public int Count(TaskRole role) => Status?.Tasks.Count(task => task.Role == role) ?? 0;

    public Topology Topology()
    {
        var builder = new TopologyBuilder(Application, Serdes);
        Build(builder);
        return builder.Build();
    }

    public Machine Start()
    {
        (stopping, Instance, Failure) = (new CancellationTokenSource(), null!, null);
        Service = kafka.StartService(name, async service =>
        {
            await using KafkaClient client = service.CreateClient(
                new ClientOptions
                {
                    BootstrapServers = [],
                    ClientId = name,
                    LoggerFactory = this,
                }
            );
            StreamsOptions options = Options with { Storage = Storage, LoggerFactory = this, Endpoint = $"http://{name}" };
            Instance = new StreamsInstance(client, Topology(), options, Services(service));
            try
            {
                await Instance.RunAsync(stopping.Token);
            }
            catch (Exception e) when (MayFail)
            {
                Failure = e;
            }
        });
        return this;
    }

    public async Task<Machine> RunAsync()
    {
        Start();
        await UntilAsync(() => Status?.Phase == StreamsPhase.Running);
        return this;
    }

    public async Task StopAsync()
    {
        stopping.Cancel();
        await Service.Ended;
    }

    public async Task KillAsync(bool losesPower = false)
    {
        Service.Kill();
        if (losesPower)
            Storage.Disk.PowerCut();
        else
            Storage.Disk.Kill();
        await Service.Ended;
    }

    /// <summary>Waits for the end of the instance, and returns the message of its failure.</summary>
    public async Task<string> FailsAsync<T>()
        where T : Exception
    {
        MayFail = true;
        await UntilAsync(() => !IsUp);
        return Assert.IsType<T>(Failure).Message;
    }

    public Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        long began = kafka.Time.GetTimestamp();
        while (!await condition())
        {
            TimeSpan waited = kafka.Time.GetElapsedTime(began);
            Assert.True(waited < TimeSpan.FromMinutes(5), $"waited in vain. {this}");
            await kafka.AdvanceAsync(TimeSpan.FromMilliseconds(50) + (waited / 10));
        }
    }

    public Task UntilProblemAsync(string text) =>
        UntilAsync(() => Status?.Problems.Any(problem => problem.Contains(text, StringComparison.Ordinal)) == true);

    /// <summary>Waits for so many committed records of a topic, and returns all as <c>key=value</c>.</summary>
    public async Task<string[]> OutputAsync(string topic, int count)
    {
        IReadOnlyList<TestRecord> records = [];
        await UntilAsync(async () => (records = await kafka.ReadAllAsync(topic)).Count >= count);
        return [.. records.Select(static record => $"{record.Key}={record.Value}")];
    }

    public bool HasLogged(int id) => Entries.Exists(entry => entry.Id == id);

    /// <summary>Begins to add up the measurements of the application, by instrument. Other tests must use other applications.</summary>
    public MeterListener Measure(Dictionary<string, long> sums)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, self) =>
            {
                if (instrument.Meter.Name == StreamsTelemetry.Name)
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
            {
                if (Application.Equals(tags[0].Value))
                    sums[instrument.Name] = sums.GetValueOrDefault(instrument.Name) + value;
            }
        );
        listener.Start();
        return listener;
    }

    public override string ToString() => $"{name}: {Status}\n{string.Join('\n', Entries.TakeLast(12).Select(static entry => entry.Text))}";

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) { }

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Entries.Add((eventId.Id, $"{kafka.Time.GetUtcNow():mm:ss.f} {formatter(state, exception)}"));
}
