using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Tasks;

/// <summary>The buffered records of one input partition. The first one is deserialized ahead, because its time decides when it is processed.</summary>
internal abstract class SourceQueue(Node node, string topic)
{
    private PartitionEnd existed;

    public TopicPartition Partition { get; } = new(topic, node.Task.Id.Partition);

    public int Count => Records.Count;

    public bool IsAtEnd { get; set; }

    /// <summary>Gets the highest time of the records that were processed.</summary>
    public long TimeMs { get; protected set; } = node.Task.Memory.Of(topic).PartitionTimeMs;

    public InputLag Lag { get; } = new(node.Task, topic);

    /// <summary>Gets or sets the offset behind the buffered records; null if the partition was never read.</summary>
    public long? Position { get; set; }

    /// <summary>Gets the offset of the first buffered record, or else the position.</summary>
    public long? HeadOffset => Records.TryPeek(out ConsumedRecord first) ? first.Offset : Position;

    /// <summary>Gets the offset of the first record that is not processed; null if the partition was never read.</summary>
    public long? NextOffset => Repair is { IsActive: true } ? Repair.NextOffset : HeadOffset;

    /// <summary>Gets or sets the last answer of <see cref="IStreamTask.ConfirmEnd"/>.</summary>
    public PartitionEnd Confirmed { get; set; }

    /// <summary>Gets or sets the offset to which the consumer has to move.</summary>
    public long? SeekOffset { get; set; }

    public InputGaps Gaps { get; } = new(node, topic);

    /// <summary>Gets what rebuilds the tables of this topic after compaction; null if it has none.</summary>
    public abstract ITableRepair? Repair { get; }

    /// <summary>Gets whether its records are joined with a table.</summary>
    public bool FeedsLookups { get; } = node.Step.Downstream().Any(static step => step.Reads.Count > 0);

    public abstract bool IsInternal { get; }

    /// <summary>Gets whether this is a table, whose rows go before records of the same time that are joined with them.</summary>
    public abstract bool IsTable { get; }

    /// <summary>Gets whether the place of the first record depends on records that are not buffered yet.</summary>
    public abstract bool NeedsRecords { get; }

    protected Queue<ConsumedRecord> Records { get; } = new();

    public void Add(in ConsumedRecord record)
    {
        Records.Enqueue(record);
        Position = record.Offset + 1;
    }

    /// <summary>Returns a wall time at which the first record had been written, once <see cref="Confirmed"/> covers it.</summary>
    public long WrittenByMs()
    {
        ConsumedRecord first = Records.Peek();
        if (first.Offset >= existed.Known)
            existed = Confirmed;
        return first.TimestampMs < 0 ? existed.AsOfMs : Math.Min(first.TimestampMs, existed.AsOfMs);
    }

    /// <summary>Returns the place of the first record among those of other partitions, as a time; null while that is unknown.</summary>
    public abstract long? PeekTime();

    /// <summary>Processes the first record, after <see cref="PeekTime"/> has returned its time.</summary>
    public abstract void ProcessFirst(ITaskHost host);

    /// <summary>Drops the buffered records, and has the consumer continue at an offset.</summary>
    public abstract void Seek(long offset);

    /// <summary>Goes back to an offset, before which the partition had no time.</summary>
    public abstract void Rewind(long offset);
}

/// <summary>How a source topic is read.</summary>
internal sealed record SourceDefinition<TKey, TValue>(BoundSerde<TKey> Keys, BoundSerde<TValue> Values)
{
    public string Topic => Keys.Place.Topic;

    public Func<TValue, DateTimeOffset>? Time { get; init; }

    public bool IsTable { get; init; }

    public bool IsInternal { get; init; }
}

/// <summary>
/// Gives each record its time. A record has its own, unless it is a tombstone whose time would be in the value, or is ahead of the moment at which
/// it was written. Then it has the time of its partition.
/// </summary>
internal sealed class SourceQueue<TKey, TValue> : SourceQueue
{
    // Bounds the buffer while a tombstone waits for the next record with a time.
    private const int LookAheadMax = 1000;

    private readonly Node node;
    private readonly TaskContext task;
    private readonly SourceDefinition<TKey, TValue> source;
    private readonly Outlet<Message<TKey, TValue>> output;
    private readonly SerializationContext keyContext;
    private readonly SerializationContext valueContext;
    private readonly KeyPlacement<TKey>? placement;
    private readonly HashSet<long>? skipped;
    private Head state;
    private Message<TKey, TValue> first;
    private TimeKind kind;
    private long placeMs;
    private Exception? failure;
    private (long Offset, long? TimeMs) lookedAhead;

    // The highest timestamp of the records from the future since the last record with a time of its own; null if there is none.
    private long? futureTimestampMs;

    /// <summary>Initializes the queue of the task's partition.</summary>
    /// <param name="node">The step.</param>
    /// <param name="source">The topic.</param>
    /// <param name="output">Where the records go.</param>
    public SourceQueue(Node node, SourceDefinition<TKey, TValue> source, Outlet<Message<TKey, TValue>> output)
        : base(node, source.Topic)
    {
        (this.node, task, this.source, this.output) = (node, node.Task, source, output);
        keyContext = source.Keys.Place with { Losses = task.ReadLosses };
        valueContext = source.Values.Place with { Losses = task.ReadLosses };
        placement = source.IsInternal ? null : KeyPlacement<TKey>.IfNeeded(node, source.Keys);
        HashSet<long> offsets = [.. task.Skipped.Where(each => each.Partition == Partition).Select(static each => each.Offset)];
        skipped = offsets.Count > 0 ? offsets : null;
        futureTimestampMs = task.Memory.Note(TaskMemory.ShortKey('f', source.Topic), () => futureTimestampMs);
        if (source.Time is not null || node.Step.Graph.TableTopics.Contains(source.Topic))
            TimestampMs = task.Memory.Note(TaskMemory.ShortKey('w', source.Topic), () => TimestampMs < 0 ? null : TimestampMs) ?? -1;
    }

    private enum Head
    {
        Raw,
        Preparing,
        Prepared,
        Decoded,
    }

    private enum TimeKind
    {
        Own,
        Tombstone,
        Future,
    }

    public override ITableRepair? Repair => TypedRepair;

    /// <inheritdoc cref="Repair"/>
    public TableRepair<TKey, TValue>? TypedRepair { get; set; }

    public override bool IsTable => source.IsTable;

    public override bool IsInternal => source.IsInternal;

    public override bool NeedsRecords =>
        state == Head.Decoded && kind == TimeKind.Tombstone && lookedAhead == (Position, null) && !IsAtEnd && Count < LookAheadMax;

    /// <summary>Gets the timestamp of the last processed record with a time of its own; -1 if it is unknown.</summary>
    public long TimestampMs { get; private set; } = -1;

    public override long? PeekTime()
    {
        if (skipped?.Contains(Records.Peek().Offset) == true)
            return TimeMs;
        if (state is Head.Raw or Head.Prepared)
            Decode(Records.Peek());
        return state != Head.Decoded ? null
            : failure is not null ? TimeMs
            : kind == TimeKind.Tombstone ? PlaceTombstone()
            : placeMs;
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

    /// <summary>Removes the first record without processing it, after <see cref="PeekTime"/> has returned its time.</summary>
    /// <returns>The record, its key if that can be read, and whether it has a value that would be processed.</returns>
    public (ConsumedRecord Record, Maybe<TKey> Key, bool HasValue) TakeFirst()
    {
        ConsumedRecord record = Records.Dequeue();
        bool isDecoded = state == Head.Decoded && failure is null;
        var taken = (record, isDecoded ? first.Key : KeyOrNone(record), first is { TimeMs: >= 0, Value.HasValue: true });
        (state, first, failure) = (Head.Raw, default, null);
        return taken;
    }

    public override void Rewind(long offset)
    {
        Seek(offset);
        (TimeMs, TimestampMs, futureTimestampMs) = (-1, -1, null);
    }

    public override void Seek(long offset)
    {
        Invariant.That(state != Head.Preparing);
        Records.Clear();
        (Position, SeekOffset, IsAtEnd, lookedAhead) = (offset, offset, false, default);
        (state, first, failure) = (Head.Raw, default, null);
    }

    public StateCodec<TValue> NewValueCodec() => new(source.Values, node.Name);

    /// <summary>Sends a tombstone that the topic no longer has.</summary>
    public void SendTombstone(TKey key) => output.Send(new(new(key), default, Math.Max(TimeMs, 0)));

    private static SerializationContext WithHeaders(in SerializationContext context, in ConsumedRecord record) =>
        context with
        {
            Headers = new SerializationHeaders(record.Headers),
        };

    private void Send(in ConsumedRecord record)
    {
        if (kind == TimeKind.Own)
            (TimestampMs, futureTimestampMs) = (record.TimestampMs, null);
        if (kind == TimeKind.Future)
        {
            futureTimestampMs = Math.Max(futureTimestampMs ?? -1, record.TimestampMs);
            node.Report(IncidentKind.FutureTime);
        }

        if (first.Key.HasValue && placement?.PartitionOf(first.Key.Value, record.Key.Span) is { } own && own != Partition.Partition)
            Gaps.ReportMisplaced(own);
        if (first.TimeMs <= task.GapMs && task.Fill is null)
            task.CheckGap();
        if (TypedRepair is { IsWithinGap: true })
            TypedRepair.Pass(first);
        Lag.Deliver(first.TimeMs, isInOrder: kind == TimeKind.Own && first.TimeMs >= TimeMs, hasMore: Count > 0);
        if (kind == TimeKind.Tombstone)
            task.DeletionMs = placeMs;
        else
            TimeMs = Math.Max(TimeMs, first.TimeMs);
        output.Send(first);
    }

    private void Decode(in ConsumedRecord record)
    {
        // Few records have headers, and the contexts are large.
        if (record.Headers.Count == 0)
            Decode(record, keyContext, valueContext);
        else
            Decode(record, WithHeaders(keyContext, record), WithHeaders(valueContext, record));
    }

    private void Decode(in ConsumedRecord record, in SerializationContext keyPlace, in SerializationContext valuePlace)
    {
        (IDeserializer<TKey> keys, IDeserializer<TValue> values) = (source.Keys.Serde, source.Values.Serde);
        Task? pending = null;
        try
        {
            if (state == Head.Raw && (source.Keys.Prepares || source.Values.Prepares))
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
                first = new Message<TKey, TValue>(key, value, AssignTime(record, value));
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

    /// <summary>Returns the time of the first record, and sets its kind, and its place unless it is a tombstone.</summary>
    private long AssignTime(in ConsumedRecord record, Maybe<TValue> value)
    {
        if (source.Time is not null && !value.HasValue)
        {
            kind = TimeKind.Tombstone;
            return Math.Max(0, TimeMs);
        }

        long ownMs = OwnTime(record, value);
        if (IsFuture(record, ownMs))
            return AssignToFuture(record);
        kind = TimeKind.Own;
        return placeMs = ownMs;
    }

    // Its time moves no clock. But a row must stay for the records of other topics that were written before its deletion.
    private long? PlaceTombstone()
    {
        placeMs = Math.Max(0, TimestampMs < 0 || task.Sources.Count == 1 ? TimeMs : TimeAfter(WrittenMs(Records.Peek()) - TimestampMs));
        return NeedsRecords ? null : placeMs;
    }

    // Time must also pass in a partition whose only producer has a wrong clock, so the intervals between such records count.
    private long AssignToFuture(in ConsumedRecord record)
    {
        kind = TimeKind.Future;
        long elapsedMs = TimeMs < 0 ? EpochTime.MaxMs : (record.TimestampMs - futureTimestampMs) ?? 0;
        return placeMs = Math.Max(TimeMs, Math.Min(WrittenMs(record), TimeAfter(elapsedMs)));
    }

    private long OwnTime(in ConsumedRecord record, Maybe<TValue> value)
    {
        if (source.Time is not null && value.HasValue)
            return source.Time(value.Value).ToUnixTimeMilliseconds();
        return record.TimestampMs >= 0
            ? record.TimestampMs
            : throw new FormatException(
                "the record has no timestamp: take its time from the value, with the parameter 'time' of the source"
            );
    }

    private long WrittenMs(in ConsumedRecord record) =>
        record.TimestampMs < 0 ? task.WallTimeMs : Math.Min(record.TimestampMs, task.WallTimeMs);

    private bool IsFuture(in ConsumedRecord record, long timeMs) =>
        !source.IsInternal && timeMs > Math.Min(WrittenMs(record) + task.FutureToleranceMs, EpochTime.MaxMs);

    /// <summary>Returns the time of the partition after an interval, but not beyond its next record with a time of its own.</summary>
    private long TimeAfter(long elapsedMs)
    {
        if (elapsedMs <= 0)
            return TimeMs;
        if (lookedAhead.Offset <= HeadOffset || (lookedAhead.TimeMs is null && lookedAhead.Offset < Position))
            lookedAhead = FindOwnTime();
        return Math.Clamp(lookedAhead.TimeMs ?? long.MaxValue, TimeMs, TimeMs + elapsedMs);
    }

    private (long Offset, long? TimeMs) FindOwnTime()
    {
        foreach (
            ConsumedRecord next in Records.Where(next => next.Offset >= lookedAhead.Offset && (source.Time is null || next.Value.HasValue))
        )
        {
            try
            {
                Maybe<TValue> value = source.Time is null
                    ? default
                    : new(source.Values.Serde.Deserialize(next.Value.Memory, WithHeaders(valueContext, next)));
                if (OwnTime(next, value) is >= 0 and long timeMs && !IsFuture(next, timeMs))
                    return (next.Offset, timeMs);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The record reports its failure when it is processed.
            }
        }

        return (Position!.Value, null);
    }

    private Maybe<TKey> KeyOrNone(in ConsumedRecord record)
    {
        try
        {
            return record.Key.HasValue ? new(source.Keys.Serde.Deserialize(record.Key.Memory, WithHeaders(keyContext, record))) : default;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The record reports its failure when it is processed.
            return default;
        }
    }
}
