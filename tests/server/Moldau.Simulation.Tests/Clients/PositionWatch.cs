using Microsoft.Extensions.Logging;

namespace Moldau.Simulation.Tests.Clients;

/// <summary>
/// Fails the scenario when a consumer loses its position: it reads records again, or skips some. The log of the client tells, in the call
/// of its user. Only for topics that keep their records.
/// </summary>
internal sealed class PositionWatch : ILoggerFactory, ILogger
{
    // TopicRecreated, PositionReset, PositionTruncated
    private static readonly int[] Losses = [2005, 2209, 2210];

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) { }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (Losses.Contains(eventId.Id))
            throw new BrokenPromiseException($"a consumer has lost its position: {formatter(state, exception)}");
    }

    public void Dispose() { }
}
