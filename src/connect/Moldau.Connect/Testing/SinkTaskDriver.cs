using Moldau.Connect.Configuration;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Testing;

/// <summary>Runs a task of a sink connector, with its transformations, and keeps its offsets and dead letters in memory.</summary>
/// <param name="plugins">The classes.</param>
/// <param name="config">The connector's configuration, as it would be posted. It decides by <c>errors.tolerance</c> about bad records.</param>
public sealed class SinkTaskDriver(ConnectPlugins plugins, IReadOnlyDictionary<string, string> config)
    : TaskDriver(plugins, config),
        ISinkTaskContext
{
    private readonly bool isTolerant = "all".Equals(
        config.GetValueOrDefault("errors.tolerance")?.Trim(),
        StringComparison.OrdinalIgnoreCase
    );
    private readonly HashSet<TopicPartition> open = [];
    private readonly Dictionary<TopicPartition, long> positions = [];
    private readonly Dictionary<TopicPartition, long> committed = [];
    private readonly Dictionary<TopicPartition, long> seeks = [];
    private readonly List<(SinkRecord, DataException)> deadLetters = [];
    private SinkTask? task;
    private bool isCommitRequested;

    /// <summary>Gets the committed offsets.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Offsets => committed;

    /// <summary>Gets the records that a transformation or the task has rejected, if errors are tolerated.</summary>
    public IReadOnlyList<(SinkRecord Record, DataException Fault)> DeadLetters => deadLetters;

    /// <summary>
    /// Transforms records and passes them to the task as one batch, after opening their partitions. Records before an offset that the task has
    /// sought are left out. A commit follows if the task requests one.
    /// </summary>
    public async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation = default)
    {
        if (records.Select(static record => record.Origin).Where(open.Add).ToArray() is [_, ..] assigned)
            await Started(task).OpenAsync(assigned, cancellation);
        SinkRecord[] read = [.. records.Where(record => record.Offset >= seeks.GetValueOrDefault(record.Origin))];
        List<SinkRecord> batch = [];
        foreach (SinkRecord record in read)
        {
            try
            {
                if (Transformations.Apply(record) is { } transformed)
                    batch.Add(transformed);
            }
            catch (DataException fault)
            {
                await ReportAsync(record, fault, cancellation);
            }
        }
        await Started(task).PutAsync(batch, cancellation);
        foreach (SinkRecord record in read)
            positions[record.Origin] = record.Offset + 1;
        if (isCommitRequested)
            await CommitAsync(cancellation);
    }

    /// <summary>Commits the offsets that the task allows.</summary>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        isCommitRequested = false;
        foreach ((TopicPartition partition, long offset) in await Started(task).PreCommitAsync(positions.ToDictionary(), cancellation))
            committed[partition] = offset;
    }

    /// <summary>Commits, and then takes a partition from the task, as a rebalance does.</summary>
    public async Task RevokeAsync(TopicPartition partition, CancellationToken cancellation = default)
    {
        await CommitAsync(cancellation);
        await Started(task).CloseAsync([partition], cancellation);
        open.Remove(partition);
        positions.Remove(partition);
        seeks.Remove(partition);
    }

    /// <inheritdoc/>
    public ValueTask ReportAsync(SinkRecord record, DataException fault, CancellationToken cancellation)
    {
        if (!isTolerant)
            throw new ConnectException($"the record at offset {record.Offset} of {record.Origin} has failed: {fault.Message}", fault);
        deadLetters.Add((record, fault));
        return default;
    }

    /// <inheritdoc/>
    public void RequestCommit() => isCommitRequested = true;

    /// <inheritdoc/>
    public void Seek(TopicPartition partition, long offset) => seeks[partition] = positions[partition] = offset;

    private protected override ValueTask StartTaskAsync(ConnectConfig taskConfig, CancellationToken cancellation)
    {
        task = (Connector as SinkConnector ?? throw new ConfigException("connector.class", "is not a sink")).CreateTask();
        return task.StartAsync(taskConfig, this, cancellation);
    }

    private protected override ValueTask StopTaskAsync()
    {
        open.Clear();
        positions.Clear();
        seeks.Clear();
        return Interlocked.Exchange(ref task, null)?.DisposeAsync() ?? default;
    }
}
