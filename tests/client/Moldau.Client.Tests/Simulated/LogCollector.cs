using Microsoft.Extensions.Logging;

namespace Moldau.Client.Tests.Simulated;

/// <summary>Collects the warnings and errors that a client logs.</summary>
internal sealed class LogCollector : ILoggerFactory, ILogger
{
    public List<string> Lines { get; } = [];

    /// <summary>Gets or sets what is called before each message is added.</summary>
    public Action Logging { get; set; } = static () => { };

    /// <summary>Gets what is called with each line that is collected.</summary>
    public Action<string>? Written { get; init; }

    /// <summary>Gets the lowest level that is collected.</summary>
    public LogLevel Level { get; init; } = LogLevel.Warning;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Level;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        Logging();
        if (!IsEnabled(logLevel))
            return;
        Lines.Add(formatter(state, exception));
        Written?.Invoke(Lines[^1]);
    }

    public void Dispose() { }
}
