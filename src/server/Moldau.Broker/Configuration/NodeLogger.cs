using Microsoft.Extensions.Logging;
using Moldau.Broker.Insight;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Represents the logger of a node. Its level can be changed at run time through the admin API (KIP-412), under its own name or, while it
/// has no own level, under the root logger.
/// Levels that the host's logging configuration disables stay disabled. The changes are lost at a restart, as in Kafka. Thread-safe.
/// </summary>
/// <param name="inner">The logger of the host.</param>
/// <param name="level">The first level of the root logger.</param>
internal sealed class NodeLogger(ILogger inner, LogLevel level = LogLevel.Information) : ILogger
{
    /// <summary>Category of the node's messages.</summary>
    public const string Name = "Moldau.Broker";

    /// <summary>Name of the root logger.</summary>
    public const string Root = "root";

    private static readonly (string Name, LogLevel Level)[] KnownLevels =
    [
        ("TRACE", LogLevel.Trace),
        ("DEBUG", LogLevel.Debug),
        ("INFO", LogLevel.Information),
        ("WARN", LogLevel.Warning),
        ("ERROR", LogLevel.Error),
        ("FATAL", LogLevel.Critical),
    ];

    private volatile LogLevel root = level;
    private volatile LogLevel own = LogLevel.None;

    /// <summary>Gets what keeps failures for the report of the node, whatever the levels are; null: nothing does.</summary>
    public FailureLog? Failures { get; init; }

    /// <summary>Gets the level names of Kafka's tools.</summary>
    public static IEnumerable<string> LevelNames => KnownLevels.Select(known => known.Name);

    /// <summary>Gets the loggers with their levels.</summary>
    public IReadOnlyList<(string Name, string Level)> Levels => [(Name, NameOf(Minimum)), (Root, NameOf(root))];

    private LogLevel Minimum => own == LogLevel.None ? root : own;

    public static bool Exists(string name) => name is Name or Root;

    /// <summary>Sets the level of a logger.</summary>
    /// <param name="name">The name of an existing logger.</param>
    /// <param name="level">One of <see cref="LevelNames"/>; null to inherit the level of the root logger. The level of the root logger
    /// itself cannot be removed.</param>
    public void SetLevel(string name, string? level)
    {
        LogLevel value = level is null ? LogLevel.None : Array.Find(KnownLevels, known => known.Name == level).Level;
        if (name == Name)
            own = value;
        else if (value != LogLevel.None)
            root = value;
        this.LoggerLevelChanged(name, level ?? NameOf(root));
    }

    public bool IsEnabled(LogLevel logLevel) => IsWritten(logLevel) || (Failures is not null && logLevel >= LogLevel.Warning);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (Failures is not null && logLevel >= LogLevel.Warning && FailureLog.Keeps(eventId.Id))
            Failures.Add(eventId.Id, formatter(state, exception) + (exception is IOException ? $" ({exception.Message})" : ""));
        if (IsWritten(logLevel))
            inner.Log(logLevel, eventId, state, exception, formatter);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    private bool IsWritten(LogLevel level) => level >= Minimum && inner.IsEnabled(level);

    private static string NameOf(LogLevel level) =>
        level == LogLevel.None ? "OFF" : Array.Find(KnownLevels, known => known.Level == level).Name;
}
