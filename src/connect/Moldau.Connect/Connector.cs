using Moldau.Connect.Configuration;

namespace Moldau.Connect;

/// <summary>
/// Represents what sources and sinks share: the keys of their configuration, and how the work is divided into tasks. Derive from
/// <see cref="Sources.SourceConnector"/> or <see cref="Sinks.SinkConnector"/>.
/// </summary>
/// <remarks>
/// The worker creates instances freely, to read <see cref="Config"/>, to validate and to create tasks, so a constructor does no work. One
/// instance in the cluster is started, on the worker that owns the connector.
/// </remarks>
public abstract class Connector : IAsyncDisposable
{
    private protected Connector() { }

    /// <summary>Gets the keys of the connector, without those that the worker reads, such as <c>tasks.max</c> and <c>transforms</c>.</summary>
    public abstract ConfigDef Config { get; }

    /// <summary>Gets the version that the REST API shows. By default it is that of the assembly.</summary>
    public virtual string Version => GetType().Assembly.GetName() is { Version: { } version } ? version.ToString(3) : "undefined";

    /// <summary>Returns what is wrong with a configuration that <see cref="Config"/> accepts. It may ask the other system, but changes nothing.</summary>
    public virtual ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) => new([]);

    /// <summary>Starts the connector on its owner. Most connectors have nothing to start.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="context">The worker.</param>
    /// <param name="reconfigureTasks">Makes the worker call <see cref="TaskConfigs"/> again, for example after a new table has appeared.</param>
    /// <param name="cancellation">Cancels the start.</param>
    public virtual ValueTask StartAsync(
        ConnectConfig config,
        IConnectorContext context,
        Action reconfigureTasks,
        CancellationToken cancellation
    ) => default;

    /// <summary>
    /// Returns a configuration for each task, at most <paramref name="tasksMax"/>. By default a source has one task and a sink has the
    /// maximum, each with the connector's configuration. A task's configuration is parsed with <see cref="Config"/>, and may have more keys.
    /// </summary>
    public virtual IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(ConnectConfig config, int tasksMax) =>
        [.. Enumerable.Repeat(config.Originals, this is Sinks.SinkConnector ? tasksMax : 1)];

    /// <summary>Stops the connector, if it was started.</summary>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return default;
    }
}
