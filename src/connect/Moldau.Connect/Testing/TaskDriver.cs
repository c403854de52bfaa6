using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Connect.Configuration;
using Moldau.Connect.Transforms;

namespace Moldau.Connect.Testing;

/// <summary>Plays the worker for one task, without a cluster. See <see cref="SourceTaskDriver"/> and <see cref="SinkTaskDriver"/>.</summary>
public abstract class TaskDriver : ITaskContext, IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, long> gauges = new(StringComparer.Ordinal);
    private readonly IReadOnlyDictionary<string, string> config;

    private protected TaskDriver(ConnectPlugins plugins, IReadOnlyDictionary<string, string> config)
    {
        this.config = config;
        Connector = plugins.CreateConnector(config.GetValueOrDefault("connector.class") ?? "");
        Transformations = TransformationChain.Create(plugins, config);
    }

    /// <inheritdoc/>
    public string ConnectorName => config.GetValueOrDefault("name") ?? "test";

    /// <inheritdoc/>
    public ILogger Logger { get; init; } = NullLogger.Instance;

#pragma warning disable RS0030 // A test without a clock of its own has that of the system.
    /// <inheritdoc/>
    public TimeProvider Time { get; init; } = TimeProvider.System;
#pragma warning restore RS0030

    /// <summary>Gets which of the connector's tasks runs. The default is the first.</summary>
    public int TaskId { get; init; }

    /// <summary>Gets the figures that the task has set.</summary>
    public IReadOnlyDictionary<string, long> Gauges => gauges;

    private protected Connector Connector { get; }

    private protected TransformationChain Transformations { get; }

    /// <summary>Returns the warnings and errors of the connector's own validation.</summary>
    /// <exception cref="ConfigException">The connector's keys do not accept the configuration.</exception>
    public ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(CancellationToken cancellation = default) =>
        Connector.ValidateAsync(Connector.Config.Parse(config), this, cancellation);

    /// <summary>Starts a new task from the committed offsets. A running task is first disposed without a commit, as after a crash.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        await StopTaskAsync();
        IReadOnlyList<IReadOnlyDictionary<string, string>> tasks = Connector.TaskConfigs(Connector.Config.Parse(config), TaskId + 1);
        await StartTaskAsync(Connector.Config.Parse(tasks[TaskId]), cancellation);
    }

    /// <summary>Disposes the task, without a commit.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopTaskAsync();
        await Connector.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the full path. A driver allows every path.</summary>
    public string AllowedPath(string path) => Path.GetFullPath(path);

    /// <inheritdoc/>
    public void SetGauge(string name, long value) => gauges[name] = value;

    private protected abstract ValueTask StartTaskAsync(ConnectConfig taskConfig, CancellationToken cancellation);

    private protected abstract ValueTask StopTaskAsync();

    private protected static T Started<T>(T? task)
        where T : class => task ?? throw new InvalidOperationException("Call StartAsync first.");
}
