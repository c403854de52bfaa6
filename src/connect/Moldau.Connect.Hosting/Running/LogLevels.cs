using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Filters a log by levels that <c>/admin/loggers</c> changes while the worker runs (KIP-495). Thread-safe.</summary>
internal sealed class LogLevels : ILoggerFactory
{
    /// <summary>The name that stands for all loggers.</summary>
    public const string Root = "root";

    private readonly ILoggerFactory target;
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, Filter> loggers = new(StringComparer.Ordinal);

    public LogLevels(ILoggerFactory target, LogLevel level)
    {
        this.target = target;
        loggers[Root] = new Filter(target.CreateLogger(Root)) { Setting = new(level, null) };
    }

    /// <summary>Gets the level of each logger.</summary>
    public IEnumerable<KeyValuePair<string, LevelSetting>> All =>
        loggers
            .ToArray()
            .OrderBy(static each => each.Key, StringComparer.Ordinal)
            .Select(static each => KeyValuePair.Create(each.Key, each.Value.Setting));

    /// <summary>Sets the level of a logger and of those below it. Returns their names; null if there are too many loggers.</summary>
    public List<string>? Set(string name, LogLevel level, DateTimeOffset now)
    {
        lock (gate)
        {
            if (loggers.Count >= Limits.Names && !loggers.ContainsKey(name))
                return null;
            CreateLogger(name);
            List<string> changed = [.. loggers.Keys.Where(each => Covers(name, each)).Order(StringComparer.Ordinal)];
            changed.ForEach(each => loggers[each].Setting = new(level, now));
            return changed;
        }
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        lock (gate)
        {
            if (loggers.TryGetValue(categoryName, out Filter? known))
                return known;
            string parent = loggers.Keys.Where(name => Covers(name, categoryName)).MaxBy(static name => name == Root ? 0 : name.Length)!;
            Filter created = new(target.CreateLogger(categoryName)) { Setting = loggers[parent].Setting };
            loggers[categoryName] = created;
            return created;
        }
    }

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => target.AddProvider(provider);

    /// <inheritdoc/>
    public void Dispose() { }

    private static bool Covers(string parent, string name) =>
        parent == Root || name == parent || name.StartsWith(parent + ".", StringComparison.Ordinal);

    private sealed class Filter(ILogger inner) : ILogger
    {
        public required LevelSetting Setting { get; set; }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= Setting.Level && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}

/// <summary>Represents the level of a logger, and when a request has set it.</summary>
internal sealed record LevelSetting(LogLevel Level, DateTimeOffset? ModifiedAt);
