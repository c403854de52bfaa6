using Microsoft.Extensions.Logging;

namespace Moldau.Connect;

/// <summary>Represents the worker, as a connector or task sees it.</summary>
public interface IConnectorContext
{
    /// <summary>Gets the name of the connector.</summary>
    string ConnectorName { get; }

    /// <summary>Gets the log. Its lines name the connector and the task.</summary>
    ILogger Logger { get; }

    /// <summary>Gets the clock, which a test may control.</summary>
    TimeProvider Time { get; }

    /// <summary>Returns the full path of a file that a configuration names. Call it for each such file, because anyone with access to the REST API writes configurations.</summary>
    /// <exception cref="ConnectException">The file lies outside the worker's allowed paths.</exception>
    string AllowedPath(string path);

    /// <summary>
    /// Returns a recent offset that a source has committed for a partition, or null. It does not wait, and is meant for validation: a task
    /// continues from <see cref="Sources.ISourceTaskContext.ReadOffsetAsync"/>.
    /// </summary>
    /// <exception cref="ConnectException">The offset is damaged.</exception>
    IReadOnlyDictionary<string, object?>? PeekOffset(IReadOnlyDictionary<string, object?> partition) => null;
}

/// <summary>Represents the worker, as a task sees it. Its members are thread-safe.</summary>
public interface ITaskContext : IConnectorContext
{
    /// <summary>Gets the number of the task within its connector, from 0.</summary>
    int TaskId { get; }

    /// <summary>Sets a figure of this task, such as <c>retained_wal_bytes</c>. The worker serves it as a metric and in the task's status, until the task ends.</summary>
    void SetGauge(string name, long value);
}
