using System.Text;
using Moldau.Protocol.Batches;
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
    /// <summary>The name of a number that is committed while an input partition lags, so that it gets its longer idle time after a restart too.</summary>
    public const string LagKey = "l:";

    private readonly Dictionary<string, OffsetMetadata> committed;
    private readonly Dictionary<string, Mark> marks = [];
    private readonly Dictionary<string, Func<long?>> notes = [];

    /// <param name="offsets">The committed offsets.</param>
    /// <param name="rebuilds">Whether stores may be rebuilt, whose clocks must begin with their input.</param>
    public TaskMemory(IEnumerable<TaskOffset> offsets, bool rebuilds)
    {
        committed = offsets.ToDictionary(static offset => offset.Partition.Topic, static offset => OffsetMetadata.Parse(offset.Metadata));
        bool isOurs = rebuilds || committed.Values.Any(StateCheck.HasNames);
        InheritedTimeMs = isOurs ? -1 : committed.Values.Select(static metadata => metadata.PartitionTimeMs).Append(-1).Max();
    }

    /// <summary>Gets the stream time that Kafka Streams has left, which does not keep the clocks of operators; otherwise -1.</summary>
    public long InheritedTimeMs { get; }

    /// <summary>Returns the name of a number. It is short, because brokers limit the metadata to 4 KiB.</summary>
    public static string ShortKey(char kind, string name) => $"{kind}:{Crc32C.Compute(Encoding.UTF8.GetBytes(name)):x8}";

    /// <summary>Returns the name of the earliest time of the results that a task has yet to write to a repartition topic.</summary>
    public static string PendingKey(string topic) => ShortKey('p', topic);

    public OffsetMetadata Of(string topic) => committed.GetValueOrDefault(topic) ?? OffsetMetadata.Parse(null);

    /// <summary>Returns a clock of an operator.</summary>
    public Mark Clock(string name) => Open($"t:{name}", InheritedTimeMs);

    /// <summary>Returns a mark with its highest committed value, or else with an initial one.</summary>
    public Mark Open(string name, long initial) => marks[name] = new Mark(Find(name) ?? initial);

    /// <summary>Commits a number while it is not null, and returns its committed value.</summary>
    public long? Note(string name, Func<long?> value)
    {
        notes[name] = value;
        return Find(name);
    }

    public string Encode(long partitionTimeMs, IReadOnlyDictionary<string, long> state)
    {
        Dictionary<string, long> entries = new(state);
        foreach ((string name, Mark mark) in marks)
            entries[name] = mark.Value;
        foreach ((string name, Func<long?> note) in notes)
        {
            if (note() is { } value)
                entries[name] = value;
        }

        return new OffsetMetadata(partitionTimeMs, entries).ToString();
    }

    private long? Find(string name) =>
        committed.Values.Max(metadata => metadata.Entries.TryGetValue(name, out long found) ? found : default(long?));
}
