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
    private static readonly SinkTopic DefaultTopic = new(new Uuid(1, 1), Partitions: 1);

    private readonly bool isTolerant = "all".Equals(
        config.GetValueOrDefault("errors.tolerance")?.Trim(),
        StringComparison.OrdinalIgnoreCase
    );
    private readonly Dictionary<TopicPartition, SinkAssignment> open = [];
    private readonly Dictionary<TopicPartition, string?> notes = [];
    private readonly Dictionary<TopicPartition, long> positions = [];
    private readonly Dictionary<TopicPartition, long> seeks = [];
    private readonly Dictionary<(string Topic, Uuid Id), int> firstPartitions = [];
    private readonly HashSet<(TopicPartition, long)> skippedInBatch = [];
    private readonly List<(SinkRecord, DataException)> deadLetters = [];
    private SinkTask? task;
    private bool isCommitRequested;

    /// <inheritdoc/>
    public string GroupId => $"connect-{ConnectorName}";

    /// <summary>Gets the commits of the group. Two drivers may share them, and a test resets offsets by changing them.</summary>
    public IDictionary<TopicPartition, SinkCommit> Commits { get; init; } = new Dictionary<TopicPartition, SinkCommit>();

    /// <summary>Gets the topics by name. A topic that is missing here has one partition, and always the same id.</summary>
    public IDictionary<string, SinkTopic> Topics { get; } = new Dictionary<string, SinkTopic>();

    /// <summary>Gets the offset after the last record of each partition. A partition that is missing here has no end.</summary>
    public IDictionary<TopicPartition, long> EndOffsets { get; } = new Dictionary<TopicPartition, long>();

    /// <summary>Gets the records for <see cref="ISinkTaskContext.ReadAsync"/>, in order and as they are after the transformations.</summary>
    public IList<SinkRecord> History { get; } = [];

    /// <summary>Gets or sets whether the group refuses commits, as it does for a task whose partitions have moved.</summary>
    public bool IsFenced { get; set; }

    /// <summary>Gets the committed offsets.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Offsets =>
        Commits.ToDictionary(static each => each.Key, static each => each.Value.Offset);

    /// <summary>Gets the records that a transformation or the task has rejected, if errors are tolerated.</summary>
    public IReadOnlyList<(SinkRecord Record, DataException Fault)> DeadLetters => deadLetters;

    /// <summary>
    /// Transforms records and passes them to the task as one batch, after opening their partitions. Records before an offset that the task has
    /// sought are left out. A commit follows if the task requests one, and before a <see cref="MismatchException"/> is passed on.
    /// </summary>
    public async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation = default)
    {
        await OpenAsync([.. records.Select(static record => record.Origin).Except(open.Keys)], cancellation);
        SinkRecord[] read = [.. records.Where(record => record.Offset >= seeks.GetValueOrDefault(record.Origin))];
        skippedInBatch.Clear();
        try
        {
            List<SinkRecord> batch = [];
            MismatchException? untransformed = await TransformAsync(read, batch, cancellation);
            await Started(task).PutAsync(batch, cancellation);
            if (untransformed is not null)
                throw untransformed;
        }
        catch (MismatchException mismatch)
        {
            SinkRecord stray = mismatch.Record;
            Advance(Before(stray, read));
            positions[stray.Origin] = stray.Offset;
            await Started(task).FlushAsync(stray.Origin, cancellation);
            await CommitAsync(cancellation);
            throw;
        }
        catch (PostponedException postponed)
        {
            Advance(Before(postponed.Record, read));
            throw;
        }
        Advance(read);
        if (isCommitRequested)
            await CommitAsync(cancellation);
    }

    /// <summary>Commits the offsets that the task allows.</summary>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        isCommitRequested = false;
        IReadOnlyDictionary<TopicPartition, long> durable = await Started(task).PreCommitAsync(positions.ToDictionary(), cancellation);
        if (!IsFenced)
            Store(durable);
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
    public ValueTask ReportAsync(SinkRecord record, DataException fault, CancellationToken cancellation) =>
        isTolerant
            ? SkipAsync(record, fault, cancellation)
            : throw new ConnectException($"the record at offset {record.Offset} of {record.Origin} has failed: {fault.Message}", fault);

    /// <inheritdoc/>
    public ValueTask SkipAsync(SinkRecord record, DataException fault, CancellationToken cancellation)
    {
        if (skippedInBatch.Add((record.Origin, record.Offset)))
            deadLetters.Add((record, fault));
        return default;
    }

    /// <inheritdoc/>
    public void RequestCommit() => isCommitRequested = true;

    /// <inheritdoc/>
    public void Seek(TopicPartition partition, long offset)
    {
        seeks[partition] = offset;
        positions[partition] = offset;
    }

    ValueTask ISinkTaskContext.FlushDeadLettersAsync(CancellationToken cancellation) => default;

    ValueTask ISinkTaskContext.CommitAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation)
    {
        if (IsFenced)
            throw new RetriableException("the group refuses the commit");
        Store(offsets);
        return default;
    }

    void ISinkTaskContext.SetNote(TopicPartition partition, string? note) => notes[partition] = note;

    SinkAssignment ISinkTaskContext.AssignmentOf(TopicPartition partition) => open[partition];

    ValueTask<SinkTopic> ISinkTaskContext.DescribeTopicAsync(string topic, CancellationToken cancellation) => new(TopicOf(topic));

    ValueTask<long> ISinkTaskContext.FindEndOffsetAsync(TopicPartition partition, CancellationToken cancellation) =>
        new(EndOffsets.TryGetValue(partition, out long end) ? end : long.MaxValue);

    IAsyncEnumerable<SinkRecord> ISinkTaskContext.ReadAsync(TopicPartition partition, long offset, CancellationToken cancellation) =>
        History.Where(record => record.Origin == partition && record.Offset >= offset).ToAsyncEnumerable();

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

    private static IEnumerable<SinkRecord> Before(SinkRecord end, SinkRecord[] records) =>
        records.TakeWhile(record => record.Origin != end.Origin || record.Offset != end.Offset);

    private SinkTopic TopicOf(string name) => Topics.TryGetValue(name, out SinkTopic? topic) ? topic : DefaultTopic;

    private async Task OpenAsync(TopicPartition[] assigned, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in assigned)
        {
            SinkTopic topic = TopicOf(partition.Topic);
            if (!Commits.Keys.Any(committed => committed.Topic == partition.Topic))
                firstPartitions.Remove((partition.Topic, topic.Id));
            firstPartitions.TryAdd((partition.Topic, topic.Id), topic.Partitions);
            Commits.TryGetValue(partition, out SinkCommit? commit);
            open[partition] = new(topic, firstPartitions[(partition.Topic, topic.Id)], commit);
            notes[partition] = commit?.Note;
        }
        if (assigned.Length > 0)
            await Started(task).OpenAsync(assigned, cancellation);
    }

    // Fills the batch up to the first record whose schema a transformation refuses.
    private async Task<MismatchException?> TransformAsync(SinkRecord[] records, List<SinkRecord> batch, CancellationToken cancellation)
    {
        foreach (SinkRecord record in records)
        {
            try
            {
                if (Transformations.Apply(record) is { } transformed)
                    batch.Add(transformed);
            }
            catch (DataException fault) when (fault.BlamesSchema)
            {
                return new(record, $"{Transformations.CurrentClass} refuses its schema: {fault.Message}");
            }
            catch (DataException fault)
            {
                await ReportAsync(record, fault, cancellation);
            }
        }
        return null;
    }

    private void Advance(IEnumerable<SinkRecord> handled)
    {
        foreach (SinkRecord record in handled)
            positions[record.Origin] = record.Offset + 1;
    }

    private void Store(IReadOnlyDictionary<TopicPartition, long> offsets)
    {
        foreach ((TopicPartition partition, long offset) in offsets)
            Commits[partition] = new(offset, notes.GetValueOrDefault(partition));
    }
}
