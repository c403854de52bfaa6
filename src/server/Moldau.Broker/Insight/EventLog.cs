using Microsoft.Extensions.Logging;
using Moldau.Insight;

namespace Moldau.Broker.Insight;

/// <summary>Keeps the events of a node and writes them to its log. Has no timer of its own for <see cref="Flush"/>. Thread-safe.</summary>
internal sealed class EventLog(int node, TimeProvider time, ILogger logger)
{
    private readonly Lock gate = new();
    private readonly EventStore store = new(node);

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Adds something that has just happened.</summary>
    public void Add(Occurrence occurrence)
    {
        EventLine? line;
        lock (gate)
            line = store.Add(occurrence, NowMs);
        if (line is { } due)
            Write(due);
    }

    /// <summary>Logs the repeats that were counted for a period, and how many events had no room.</summary>
    /// <param name="isLast">Whether the node stops, so that the period ends now.</param>
    public void Flush(bool isLast = false)
    {
        IReadOnlyList<EventLine> lines;
        IReadOnlyList<(EventKind, long)> lost;
        lock (gate)
            (lines, lost) = (store.TakeDueLines(NowMs, endsPeriod: isLast), store.TakeLost());
        foreach (EventLine line in lines)
            Write(line);
        foreach ((EventKind kind, long times) in lost)
            logger.EventsLost(times, kind.Name);
    }

    /// <summary>Returns the latest events.</summary>
    public IReadOnlyList<ClusterEvent> Read()
    {
        IEnumerable<ClusterEvent> events;
        lock (gate)
            events = store.Snapshot();
        return [.. events];
    }

    // Not a [LoggerMessage]: ids, levels and the names of the values come from the catalog.
    private void Write(EventLine line)
    {
        (Occurrence occurrence, long times, long ageMs) = line;
        EventKind kind = occurrence.Kind;
        LogLevel level = kind.IsWarning ? LogLevel.Warning : LogLevel.Information;
        if (!logger.IsEnabled(level))
            return;
        KeyValuePair<string, object?>[] values =
        [
            new(kind.SubjectType, occurrence.Subject),
            .. occurrence.Fields.Select(static field => new KeyValuePair<string, object?>(field.Key, field.Value)),
            new("times", times),
        ];
        string message = (times, ageMs) switch
        {
            (> 1, _) => $"{occurrence} ({times} times since the last such line)",
            (_, >= 1000) => $"{occurrence} ({ageMs / 1000} s ago)",
            _ => occurrence.ToString(),
        };
        logger.Log(level, new EventId(kind.Id, kind.Name), values, null, (_, _) => message);
    }
}
