using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Represents the worker as a plug-in sees it. What is logged here names the job, and has no secret. Thread-safe.</summary>
internal sealed class JobContext(Worker worker, JobId job) : ITaskContext, ILogger
{
    private readonly ILogger log = worker.Loggers.CreateLogger("Moldau.Connect.Tasks");

    /// <summary>Gets or sets the secrets of the connector's configuration.</summary>
    public Secrets Secrets { get; set; } = worker.Config.Secrets;

    /// <summary>Gets the figures that the task has set.</summary>
    public ConcurrentDictionary<string, long> Gauges { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the states of a source's tables as a JSON array, the worst first; null if the task has reported none.</summary>
    public string? Tables { get; private set; }

    /// <inheritdoc/>
    public string ConnectorName => job.Connector;

    /// <inheritdoc/>
    public int TaskId => job.Task;

    /// <inheritdoc/>
    public ILogger Logger => this;

    /// <inheritdoc/>
    public TimeProvider Time => worker.Time;

    /// <inheritdoc/>
    public string AllowedPath(string path) => worker.Config.AllowedPath(path);

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, object?>? PeekOffset(IReadOnlyDictionary<string, object?> partition) =>
        SourceOffsets.Peek(worker, job.Connector, partition);

    /// <inheritdoc/>
    public void SetGauge(string name, long value)
    {
        if (Gauges.ContainsKey(name) || Gauges.Count < Limits.Names)
            Gauges[name] = value;
    }

    /// <summary>Sets <see cref="Tables"/>, as far as they fit into a status, and counts all of them in gauges.</summary>
    public void SetTables(IReadOnlyList<TableStatus> tables)
    {
        foreach (TableState state in Enum.GetValues<TableState>())
            SetGauge($"{state.ToString().ToLowerInvariant()}_tables", tables.Count(table => table.State == state));
        JsonArray list = [];
        int length = 0;
        foreach (TableStatus table in tables.OrderByDescending(static table => table.State).Take(Limits.Tables))
        {
            JsonNode entry = new JsonObject { ["name"] = table.Name, ["state"] = table.State.ToString().ToUpperInvariant() };
            if (table.Cause is { } cause)
                entry["cause"] = Shorten(cause);
            length += entry.ToJsonString().Length;
            if (length > Limits.TablesLength)
                break;
            list.Add(entry);
        }

        Tables = list.ToJsonString();
    }

    /// <summary>Returns the cause of a failure: the message of one that is expected, and the stack trace of any other.</summary>
    public string Describe(Exception failure) =>
        Shorten(failure is ConnectException or KafkaException ? failure.Message : failure.ToString());

    /// <summary>Returns a text without secrets, and short enough for a record.</summary>
    public string Shorten(string text) =>
        Secrets.Hide(text) is var hidden && hidden.Length > Limits.TraceLength ? hidden[..Limits.TraceLength] : hidden;

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => log.IsEnabled(logLevel);

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
            return;
        // Only the text is passed on, because the fields and the exception could have a secret too.
        string text = Secrets.Hide(formatter(state, exception) + (exception is null ? "" : $": {exception}"));
        log.Log(logLevel, eventId, $"[{job.Connector}|{(job.IsTask ? $"task-{job.Task}" : "connector")}] {text}", null, static (line, _) =>
            line
        );
    }
}
