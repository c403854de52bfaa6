using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Moldau.Testing.Tests;

/// <summary>Shows what the nodes have logged if the test fails.</summary>
internal sealed class OutputLog(ITestOutputHelper output) : ILoggerFactory
{
    private readonly ConcurrentQueue<string> lines = new();

    public IEnumerable<string> Lines => lines;

    public ILogger CreateLogger(string categoryName) => new Category(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        foreach (string line in lines)
            output.WriteLine(line);
    }

    private sealed class Category(OutputLog log, string name) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => log.lines.Enqueue($"{DateTime.UtcNow:mm:ss.fff} {name} {logLevel}: {formatter(state, exception)} {exception}");
    }
}
