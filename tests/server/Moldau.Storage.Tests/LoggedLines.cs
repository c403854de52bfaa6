using Microsoft.Extensions.Logging;

namespace Moldau.Storage.Tests;

/// <summary>Collects the messages that an operator sees by default.</summary>
internal sealed class LoggedLines : ILogger
{
    public List<string> Text { get; } = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel))
            Text.Add(formatter(state, exception));
    }
}
