using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Records what has become of each record, outside of the processes that handle them. Each record has a value of its own.</summary>
internal sealed class Ledger(TimeProvider time)
{
    private readonly List<string> notes = [];
    private readonly List<string> violations = [];

    /// <summary>Gets the records that the group has to account for.</summary>
    public List<(string Value, TopicPartition Partition, long Offset, DateTimeOffset Time)> Written { get; } = [];

    /// <summary>Gets the records whose handler has run to its end, and the dead letters.</summary>
    public HashSet<string> Handled { get; } = [];

    /// <summary>Gets the records whose handler always fails.</summary>
    public HashSet<string> Poisoned { get; } = [];

    public List<LostRecords> Lost { get; } = [];

    public DateTimeOffset DispatchedAt { get; set; }

    /// <summary>Gets the records that are neither handled, dead letters, nor reported as lost.</summary>
    public IEnumerable<(string Value, TopicPartition Partition, long Offset, DateTimeOffset Time)> Open =>
        Written.Where(record =>
            !Handled.Contains(record.Value)
            && !Lost.Exists(lost => lost.Partition == record.Partition && lost.Offset <= record.Offset && record.Offset < lost.NextOffset)
        );

    public void Note(string text) => notes.Add($"{time.GetUtcNow():HH:mm:ss.fff} {text}");

    public ILoggerFactory LogOf(string name) => new LogCollector { Written = line => Note($"{name}: {line}") };

    public void Violate(string what)
    {
        violations.Add(what);
        Note(what);
    }

    public void ThrowIfViolated() => Assert.True(violations.Count == 0, $"{violations.FirstOrDefault()}\n{string.Join('\n', notes)}");
}
