using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Output;

namespace Moldau.Starting;

/// <summary>Writes one line per log event, synchronously: the last events before a crash are never lost in a queue.</summary>
internal sealed class LineLogger(LogLevel minimumLevel, TimeProvider time, TextWriter target, LogFormat format = LogFormat.Text)
    : ILoggerFactory
{
    // Nodes have a level of their own, which administrators can change.
    public ILogger CreateLogger(string categoryName) =>
        new Category(this, categoryName, categoryName == typeof(BrokerNode).Namespace ? LogLevel.Trace : minimumLevel);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("the log has a single target");

    public void Dispose() { }

    private void Write(in LogLine line)
    {
        string text = format == LogFormat.Json ? LogFormatter.Json(line) : LogFormatter.Text(line);
        lock (target)
        {
            try
            {
                target.WriteLine(JournalPriority.Mark(line.Level, text));
            }
            catch (IOException)
            {
                // The terminal was closed or the disk is full. The node must keep running without its log.
            }
        }
    }

    private sealed class Category(LineLogger lines, string name, LogLevel minimumLevel) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= minimumLevel && logLevel != LogLevel.None;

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
            IReadOnlyList<KeyValuePair<string, object?>> values = state as IReadOnlyList<KeyValuePair<string, object?>> ?? [];
            lines.Write(new LogLine(lines.Now, logLevel, name, eventId, formatter(state, exception), values, exception));
        }
    }

    private DateTimeOffset Now => time.GetUtcNow();
}
