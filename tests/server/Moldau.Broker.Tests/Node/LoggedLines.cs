using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Moldau.Broker.Tests.Node;

/// <summary>Collects the messages of a node, each after its event id.</summary>
internal sealed class LoggedLines : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> lines = new();

    /// <summary>Returns the messages of an event.</summary>
    public IEnumerable<string> Of(int eventId)
    {
        string start = $"{eventId}: ";
        return lines.Where(line => line.StartsWith(start, StringComparison.Ordinal)).Select(line => line[start.Length..]);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) { }

    public void Dispose() { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => lines.Enqueue($"{eventId.Id}: {formatter(state, exception)}");
}
