using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>The buffered records of one input partition. The first one is deserialized ahead, because its time decides when it is processed.</summary>
internal abstract class SourceQueue(TopicPartition partition)
{
    private long? position;

    public TopicPartition Partition => partition;

    public int Count => Records.Count;

    public bool IsAtEnd { get; set; }

    /// <summary>Gets the highest time of the records that were processed.</summary>
    public long TimeMs { get; protected set; }

    /// <summary>Gets the offset of the first record that is not processed; null if the partition was never read.</summary>
    public long? NextOffset => Records.TryPeek(out ConsumedRecord first) ? first.Offset : position;

    /// <summary>Gets or sets the offsets of the last <see cref="IStreamTask.ConfirmEnds"/>.</summary>
    public (long Known, long End) Confirmed { get; set; }

    public abstract bool IsInternal { get; }

    /// <summary>Gets whether this is a table, whose rows go before records of the same time that are joined with them.</summary>
    public abstract bool IsTable { get; }

    protected Queue<ConsumedRecord> Records { get; } = new();

    public void Add(in ConsumedRecord record)
    {
        Records.Enqueue(record);
        position = record.Offset + 1;
    }

    public void MoveTo(long offset) => position = offset;

    /// <summary>Returns the time of the first record, or null while its deserializer is not ready.</summary>
    public abstract long? PeekTime();

    /// <summary>Processes the first record, after <see cref="PeekTime"/> has returned its time.</summary>
    public abstract void ProcessFirst(ITaskHost host);
}

/// <summary>How a source topic is read.</summary>
internal sealed record SourceDefinition<TKey, TValue>(BoundSerde<TKey> Keys, BoundSerde<TValue> Values)
{
    public string Topic => Keys.Place.Topic;

    public Func<TValue, DateTimeOffset>? Time { get; init; }

    public bool IsTable { get; init; }

    public bool IsInternal { get; init; }
}

internal sealed class SourceQueue<TKey, TValue> : SourceQueue
{
    // Only records from the future, so many and for so long, are no accident, but a producer whose clock is ahead. Time must pass for them.
    private const int FutureRecordsMax = 10;
    private const long FutureRunMs = 60_000;

    private readonly Node node;
    private readonly TaskContext task;
    private readonly SourceDefinition<TKey, TValue> source;
    private readonly Outlet<Message<TKey, TValue>> output;
    private readonly int checkedPartitions;
    private readonly HashSet<long>? skipped;
    private Head state;
    private Message<TKey, TValue> first;
    private Exception? failure;
    private int futureRecords;
    private long futureSinceMs;

    /// <summary>Initializes the queue of the task's partition.</summary>
    /// <param name="node">The step.</param>
    /// <param name="source">The topic.</param>
    /// <param name="output">Where the records go.</param>
    public SourceQueue(Node node, SourceDefinition<TKey, TValue> source, Outlet<Message<TKey, TValue>> output)
        : base(new TopicPartition(source.Topic, node.Task.Id.Partition))
    {
        (this.node, task, this.source, this.output) = (node, node.Task, source, output);
        bool needsJavaPartitions =
            node.Step.IsCopartitioned
            || node.Step.Downstream().Any(static step => step.Stores.Exists(static store => store.Query is not null));
        checkedPartitions = needsJavaPartitions && !source.IsInternal ? task.Host.PartitionCount(source.Topic) : 0;
        HashSet<long> offsets = [.. task.Skipped.Where(each => each.Partition == Partition).Select(static each => each.Offset)];
        skipped = offsets.Count > 0 ? offsets : null;
        TimeMs = task.Memory.Of(source.Topic).PartitionTimeMs;
    }

    private enum Head
    {
        Raw,
        Preparing,
        Prepared,
        Decoded,
    }

    public override bool IsTable => source.IsTable;

    public override bool IsInternal => source.IsInternal;

    public override long? PeekTime()
    {
        if (skipped?.Contains(Records.Peek().Offset) == true)
            return TimeMs;
        if (state is Head.Raw or Head.Prepared)
            Decode(Records.Peek());
        if (state != Head.Decoded)
            return null;
        return failure is not null || IsFuture ? TimeMs : first.TimeMs;
    }

    public override void ProcessFirst(ITaskHost host)
    {
        ConsumedRecord record = Records.Dequeue();
        using IDisposable? trace = host.BeginRecord(record);
        task.Begin(record);
        if (skipped?.Contains(record.Offset) == true)
            node.Report(IncidentKind.Skipped);
        else if (failure is not null)
            task.Fail(node.Name, failure);
        else if (first.TimeMs < 0)
            node.Report(IncidentKind.InvalidTime);
        else
            Send(record);
        (state, first, failure) = (Head.Raw, default, null);
    }

    private long FutureMs => Math.Min(task.WallTimeMs + task.FutureToleranceMs, EpochTime.MaxMs);

    private bool IsFuture => !source.IsInternal && first.TimeMs > FutureMs;

    private void Send(in ConsumedRecord record)
    {
        futureRecords = IsFuture ? Math.Min(futureRecords, FutureRecordsMax) + 1 : 0;
        if (futureRecords > 0)
        {
            first = first with { TimeMs = ReplaceFutureTime(record) };
            node.Report(IncidentKind.FutureTime);
        }

        if (checkedPartitions > 1 && record.Key.HasValue)
        {
            int expected = source.Keys.PartitionOf(record.Key.Span, checkedPartitions);
            if (expected != Partition.Partition)
                task.Report(IncidentKind.WrongPartition, node.Name, expected);
        }

        if (first.TimeMs <= task.GapMs)
            task.CheckGap();
        TimeMs = Math.Max(TimeMs, first.TimeMs);
        output.Send(first);
    }

    // The wall time would close all windows of a backlog, so it is the last resort.
    private long ReplaceFutureTime(in ConsumedRecord record)
    {
        if (futureRecords == 1)
            futureSinceMs = task.WallTimeMs;
        if (TimeMs < 0)
            return NextPlausibleTime() ?? Math.Clamp(record.TimestampMs, 0, task.WallTimeMs);
        bool hasNoOthers = futureRecords > FutureRecordsMax && task.WallTimeMs - futureSinceMs >= FutureRunMs && IsAtEnd;
        return hasNoOthers && NextPlausibleTime() is null ? task.WallTimeMs : TimeMs;
    }

    private long? NextPlausibleTime()
    {
        foreach (ConsumedRecord next in Records.Take(TimeMs < 0 ? Records.Count : FutureRecordsMax))
        {
            try
            {
                bool needsValue = source.Time is not null && next.Value.HasValue;
                long timeMs = TimeOf(
                    next,
                    needsValue ? new(source.Values.Serde.Deserialize(next.Value.Memory, source.Values.Place)) : default
                );
                if (timeMs >= 0 && timeMs <= FutureMs)
                    return timeMs;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The record reports its failure when it is processed.
            }
        }

        return null;
    }

    private void Decode(in ConsumedRecord record)
    {
        (IDeserializer<TKey> keys, SerializationContext keyPlace) = (source.Keys.Serde, source.Keys.Place);
        (IDeserializer<TValue> values, SerializationContext valuePlace) = (source.Values.Serde, source.Values.Place);
        Task? pending = null;
        try
        {
            if (state == Head.Raw)
            {
                pending = SchemaCall.Pending(
                    record.Key.HasValue ? keys.PrepareAsync(record.Key.Memory, keyPlace, CancellationToken.None) : default,
                    record.Value.HasValue ? values.PrepareAsync(record.Value.Memory, valuePlace, CancellationToken.None) : default
                );
            }

            if (pending is null)
            {
                Maybe<TKey> key = record.Key.HasValue ? new(keys.Deserialize(record.Key.Memory, keyPlace)) : default;
                Maybe<TValue> value = record.Value.HasValue ? new(values.Deserialize(record.Value.Memory, valuePlace)) : default;
                first = new Message<TKey, TValue>(key, value, TimeOf(record, value));
            }
        }
        catch (Exception e)
        {
            failure = e;
        }

        state = pending is null ? Head.Decoded : Head.Preparing;
        if (pending is not null)
            task.Start(new SchemaCall(node.Name, source.Topic, pending, reads: true, Prepared));
    }

    private void Prepared(Exception? refusal) => (state, failure) = (refusal is null ? Head.Prepared : Head.Decoded, refusal);

    private long TimeOf(in ConsumedRecord record, Maybe<TValue> value)
    {
        if (source.Time is not null && value.HasValue)
            return source.Time(value.Value).ToUnixTimeMilliseconds();
        return record.TimestampMs >= 0
            ? record.TimestampMs
            : throw new FormatException(
                "the record has no timestamp: take its time from the value, with the parameter 'time' of the source"
            );
    }
}
