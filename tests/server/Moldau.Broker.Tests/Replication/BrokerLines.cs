using Microsoft.Extensions.Logging;

namespace Moldau.Broker.Tests.Replication;

/// <summary>Collects the messages of all brokers of a test.</summary>
internal sealed class BrokerLines(List<string> lines, string broker) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => lines.Add($"{broker} {eventId.Id}: {formatter(state, exception)} {exception}");
}
