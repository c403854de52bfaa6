using Moldau.Client;
using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Testing;

/// <summary>Runs a task of a source connector, with its transformations, and keeps its offsets in memory.</summary>
/// <param name="plugins">The classes.</param>
/// <param name="config">The connector's configuration, as it would be posted.</param>
public sealed class SourceTaskDriver(ConnectPlugins plugins, IReadOnlyDictionary<string, string> config)
    : TaskDriver(plugins, config),
        ISourceTaskContext
{
    private readonly Dictionary<object, SourcePosition> polled = new(ValueComparer.Instance);
    private readonly Dictionary<object, SourcePosition> committed = new(ValueComparer.Instance);
    private SourceTask? task;

    /// <summary>Gets the committed offsets.</summary>
    public IReadOnlyCollection<SourcePosition> Offsets => committed.Values;

    /// <inheritdoc/>
    public long? ConfigRevision { get; init; }

    /// <summary>Gets the number of partitions that each topic is said to have. The default is 1.</summary>
    public int TopicPartitions { get; init; } = 1;

    /// <summary>Gets the states of the tables, as the task has last reported them.</summary>
    public IReadOnlyList<TableStatus> Tables { get; private set; } = [];

    /// <summary>Gets what the task has said that it is waiting for, or null.</summary>
    public string? Wait { get; private set; }

    /// <summary>Gets what creates the clients of a task that reads Kafka; null if there is no cluster.</summary>
    public Func<KafkaClient>? ClientFactory { get; init; }

    /// <summary>Gets the task that runs.</summary>
    internal SourceTask Running => Started(task);

    /// <inheritdoc/>
    public KafkaClient CreateClient() =>
        ClientFactory?.Invoke() ?? throw new NotSupportedException($"the task reads Kafka: give the driver a {nameof(ClientFactory)}");

    /// <summary>Sets or removes a committed offset, as an earlier run or another worker would have left it.</summary>
    public void SetOffset(IReadOnlyDictionary<string, object?> partition, IReadOnlyDictionary<string, object?>? offset)
    {
        if (offset is null)
            committed.Remove(Stored(partition));
        else
            committed[Stored(partition)] = new(Stored(partition), Stored(offset));
    }

    /// <summary>Polls once, and returns the records that would be sent.</summary>
    public async Task<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation = default)
    {
        List<SourceRecord> sent = [];
        foreach (SourceRecord record in await Started(task).PollAsync(cancellation))
        {
            if (!record.IsOffsetOnly && Transformations.Apply(record) is { } transformed)
                sent.Add(transformed);
            if (record.SourceOffset is not null)
                polled[record.SourcePartition] = new(record.SourcePartition, record.SourceOffset);
        }
        return sent;
    }

    /// <summary>Polls until at least a number of records have come.</summary>
    public async Task<IReadOnlyList<SourceRecord>> PollAsync(int count, CancellationToken cancellation = default)
    {
        List<SourceRecord> sent = [];
        while (sent.Count < count)
        {
            cancellation.ThrowIfCancellationRequested();
            sent.AddRange(await PollAsync(cancellation));
        }
        return sent;
    }

    /// <summary>Commits the offsets of all polled records, and tells the task.</summary>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        SourcePosition[] positions = [.. polled.Values];
        polled.Clear();
        foreach (SourcePosition position in positions)
            SetOffset(position.Partition, position.Offset);
        await Started(task).CommitAsync(positions, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, object?>?> ReadOffsetAsync(
        IReadOnlyDictionary<string, object?> partition,
        CancellationToken cancellation
    ) => new(PeekOffset(partition));

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, object?>? PeekOffset(IReadOnlyDictionary<string, object?> partition) =>
        committed.GetValueOrDefault(Stored(partition)).Offset;

    /// <summary>Asks the task to read tables again.</summary>
    /// <exception cref="ConfigException">The task refuses the request.</exception>
    public ValueTask RequestSnapshotAsync(SnapshotRequest request, CancellationToken cancellation = default) =>
        Started(task).RequestSnapshotAsync(request, cancellation);

    /// <inheritdoc/>
    public void ReportTables(IReadOnlyList<TableStatus> tables) => Tables = tables;

    /// <inheritdoc/>
    public void ReportWait(string? cause) => Wait = cause;

    /// <summary>Returns what the transformations make of a record. A driver has no compacted topics.</summary>
    public ValueTask<RecordDestination> FindDestinationAsync(SourceRecord record, CancellationToken cancellation) =>
        new(new RecordDestination { Obstacle = Transformations.WhyLost(record, out _), Partitions = TopicPartitions });

    private protected override ValueTask StartTaskAsync(ConnectConfig taskConfig, CancellationToken cancellation)
    {
        task = (Connector as SourceConnector ?? throw new ConfigException("connector.class", "is not a source")).CreateTask();
        return task.StartAsync(taskConfig, this, cancellation);
    }

    private protected override ValueTask StopTaskAsync()
    {
        polled.Clear();
        return Interlocked.Exchange(ref task, null)?.DisposeAsync() ?? default;
    }

    // Gives the values the types that they have after a round trip through JSON.
    private static Dictionary<string, object?> Stored(IReadOnlyDictionary<string, object?> entries) =>
        entries.ToDictionary(
            static entry => entry.Key,
            static entry =>
                entry.Value switch
                {
                    sbyte or short or int => Convert.ToInt64(entry.Value, null),
                    float number => (double)number,
                    null or string or long or double or bool => entry.Value,
                    _ => throw new DataException($"'{entry.Key}' of a source's partition or offset is no string, number or boolean"),
                }
        );
}
