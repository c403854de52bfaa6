using Microsoft.Extensions.Logging;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>
/// Reads the log of a node, and fails the world if the node reports corruption that nobody has caused. A crash must never look like
/// corruption: operators would replace healthy disks, and learn to ignore the alert.
/// </summary>
internal sealed class DamageReports(SimulatedWorld world, SimulatedHost host, Func<bool> mayBeDamaged) : ILoggerFactory, ILogger
{
    private readonly TraceLoggers? trace = world.Trace.Lines is null ? null : new(world, host);

    // The first frame of the journal is overwritten in place, so a disk that fails amid that write has really damaged it.
    private bool hasJournalFailed;

    /// <summary>Gets how often the node has reported corruption.</summary>
    public int Count { get; private set; }

    /// <summary>Gets or sets what is called when the node starts without having compared the ends of its logs with all replicas.</summary>
    public Action? LeftUncompared { get; set; }

    /// <summary>Gets or sets what is called for each line of information, with its name and a look-up of its values.</summary>
    public Action<string, Func<string, object?>>? Logged { get; set; }

    /// <summary>Gets or sets what gets the text of each warning and error.</summary>
    public Action<string>? Warned { get; set; }

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) { }

    public void Dispose() => trace?.Dispose();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => trace is not null || logLevel >= (Logged is null ? LogLevel.Warning : LogLevel.Information);

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        trace?.Log(logLevel, eventId, state, exception, formatter);
        if (Logged is not null && state is IEnumerable<KeyValuePair<string, object?>> values)
            Read(Logged, eventId.Name ?? "", values);
        string text = logLevel >= LogLevel.Warning ? formatter(state, exception) : "";
        if (logLevel >= LogLevel.Warning)
            Warned?.Invoke(text);
        hasJournalFailed |=
            text.Contains("moldau.journal-", StringComparison.Ordinal) && text.Contains("Write fails", StringComparison.Ordinal);
        if (eventId.Name == "TailsNotCompared")
            LeftUncompared?.Invoke();
        if (logLevel < LogLevel.Warning || eventId.Name is not { } name || !IsReport(name))
            return;
        Count++;
        if (!mayBeDamaged() && !(hasJournalFailed && text.Contains("the first frame is damaged", StringComparison.Ordinal)))
            world.Fail(new BrokenPromiseException($"{host.Name} reports damage, and has none: {text}"));
    }

    private static void Read(
        Action<string, Func<string, object?>> reader,
        string name,
        IEnumerable<KeyValuePair<string, object?>> values
    ) => reader(name, key => values.FirstOrDefault(each => each.Key == key).Value);

    private static bool IsReport(string name) => name is "SegmentDamaged" or "FileDamaged" or "FileRepaired";
}
