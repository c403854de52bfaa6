using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Moldau.Connect.Hosting;

/// <summary>Represents the options of a <see cref="ConnectWorker"/>.</summary>
public sealed record ConnectWorkerOptions
{
    /// <summary>Gets Connect's worker properties, such as <c>bootstrap.servers</c>. Only <c>group.id</c> is required.</summary>
    public required IReadOnlyDictionary<string, string> Properties { get; init; }

    /// <summary>Gets the classes that configurations can name. Default: Kafka's converters and transformations, and no connector.</summary>
    public ConnectPlugins Plugins { get; init; } = new();

    /// <summary>Gets the log of the worker, its clients and its plug-ins. Default: none.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Gets the level from which lines are logged, until a request to <c>/admin/loggers</c> changes it. Default: information.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>Returns the properties of a file, with the variables of Confluent's and Debezium's images above them.</summary>
    /// <param name="path">The file; null for the variables alone.</param>
    /// <exception cref="Moldau.Connect.Configuration.ConfigException">The file cannot be read.</exception>
    public static IReadOnlyDictionary<string, string> ReadProperties(string? path) => Configuration.WorkerProperties.Read(path);
}
