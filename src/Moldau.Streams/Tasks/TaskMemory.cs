using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>A number that only grows, and is committed with the offsets.</summary>
internal sealed class Mark(long value)
{
    public long Value { get; private set; } = value;

    public void Raise(long to) => Value = Math.Max(Value, to);
}

/// <summary>Keeps the clocks of a task in the metadata of its offsets, so that they are committed and aborted with its state.</summary>
internal sealed class TaskMemory
{
    private readonly Dictionary<string, OffsetMetadata> committed;
    private readonly Dictionary<string, Mark> marks = [];

    public TaskMemory(IEnumerable<TaskOffset> offsets)
    {
        committed = offsets.ToDictionary(static offset => offset.Partition.Topic, static offset => OffsetMetadata.Parse(offset.Metadata));
        bool isOurs = committed.Values.Any(static metadata => metadata.Entries.Keys.Any(StateCheck.IsEntry));
        InheritedTimeMs = isOurs ? -1 : committed.Values.Select(static metadata => metadata.PartitionTimeMs).Append(-1).Max();
    }

    /// <summary>Gets the stream time that Kafka Streams has left, which does not keep the clocks of operators; otherwise -1.</summary>
    public long InheritedTimeMs { get; }

    public OffsetMetadata Of(string topic) => committed.GetValueOrDefault(topic) ?? OffsetMetadata.Parse(null);

    /// <summary>Returns a clock of an operator.</summary>
    public Mark Clock(string name) => Open($"t:{name}", InheritedTimeMs);

    /// <summary>Returns a mark with its highest committed value, or else with an initial one.</summary>
    public Mark Open(string name, long initial)
    {
        long? value = committed.Values.Max(metadata => metadata.Entries.TryGetValue(name, out long found) ? found : default(long?));
        return marks[name] = new Mark(value ?? initial);
    }

    public string Encode(long partitionTimeMs, IReadOnlyDictionary<string, long> state)
    {
        Dictionary<string, long> entries = new(state);
        foreach ((string name, Mark mark) in marks)
            entries[name] = mark.Value;
        return new OffsetMetadata(partitionTimeMs, entries).ToString();
    }
}
