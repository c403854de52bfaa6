using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>Holds back work until the task is flushed.</summary>
internal interface ICache
{
    void Flush();

    /// <summary>Frees the memory, after all caches were flushed.</summary>
    void Clear();
}

/// <summary>A call that knows how its operator continues.</summary>
internal abstract class OperatorCall : AsyncCall
{
    public abstract void Finish();
}

/// <summary>What the operators of a task share: the current record, the clocks, the host, and the handling of failures.</summary>
internal sealed class TaskContext(Topology topology, TaskStart start, ITaskHost host, TaskMemory memory)
{
    private const int WaitingRecordsMax = 16;

    // Saves the lookup of the limit for records that every usable topic takes.
    private const int SmallRecordBytes = 512;

    private readonly Dictionary<object, object> shared = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<StoreDefinition, IOrderedStore> stores = [];
    private ConsumedRecord record;
    private bool hasRecord;
    private Origin? captured;
    private int spent;

    public TaskId Id => start.Id;

    public GuardedHost Host { get; } = new(host);

    public TaskMemory Memory => memory;

    public TaskCounters Counters { get; } = new();

    public List<SourceQueue> Sources { get; } = [];

    /// <summary>Gets the caches in the order of their operators, so that one pass flushes all of them.</summary>
    public List<ICache> Caches { get; } = [];

    public List<IAlarm> Alarms { get; } = [];

    /// <summary>Gets the operators that can pause, in the order of their steps.</summary>
    public List<IPausable> Pausables { get; } = [];

    public List<EventClock> Clocks { get; } = [];

    /// <summary>Gets what returns the earliest time of the results that each step has in flight.</summary>
    public List<(Step Step, Func<long> EarliestMs)> Holds { get; } = [];

    /// <summary>Gets the close time of each aggregate in windows. A window that ends before it has passed on its last change.</summary>
    public Dictionary<Step, Mark> CloseTimes { get; } = [];

    public List<CallPause> CallPauses { get; } = [];

    public TimePlan Time => topology.Time;

    /// <inheritdoc cref="TaskStart.IgnoresWatermarks"/>
    public bool IgnoresWatermarks => start.IgnoresWatermarks;

    /// <inheritdoc cref="TaskStart.Skipped"/>
    public IReadOnlyCollection<RecordPosition> Skipped => start.Skipped;

    public bool HasDeadLetters { get; } = topology.DeadLetterTopic is not null;

    /// <summary>Gets or sets the time of the record that is being joined with a table.</summary>
    public long LookupTimeMs { get; set; }

    /// <summary>Gets or sets the time of the first row of that record's key, if it has had none up to the record; otherwise -1.</summary>
    public long LaterRowMs { get; set; }

    /// <summary>Gets or sets when the current record deletes its row, if it is a tombstone with the time of its partition; otherwise 0.</summary>
    public long DeletionMs { get; set; }

    public List<Backlog> Backlogs { get; } = [];

    /// <inheritdoc cref="Topology.IdlePartitionMs"/>
    public long? IdlePartitionMs => topology.IdlePartitionMs;

    /// <inheritdoc cref="TaskStart.AwaitsLaggingInput"/>
    public bool AwaitsLaggingInput => start.AwaitsLaggingInput && Sources.Count > 1;

    /// <inheritdoc cref="TaskStart.ReadLosses"/>
    public ReadLossLog? ReadLosses { get; } = start.ReadLosses;

    /// <summary>Gets the time up to which records may need windows that a store lacks; -1 if the stores are complete.</summary>
    public long GapMs { get; } = start.Gap?.UntilMs ?? -1;

    public bool HasUnreadRecords =>
        !Sources.TrueForAll(static source => source is { IsAtEnd: true, Count: 0, Repair: not { IsActive: true } });

    public bool IsPaused => Pausables.Count > 0 && Pausables.Exists(static each => each.IsPaused);

    /// <summary>Gets whether more records wait at a paused operator than a commit should save.</summary>
    public bool IsCrowded => Backlogs.Exists(static backlog => backlog.Count > WaitingRecordsMax);

    public bool IsCaching { get; } = start.CacheBytes > 0;

    /// <inheritdoc cref="TaskStart.IsTransactional"/>
    public bool IsTransactional => start.IsTransactional;

    public long CachedBytes { get; set; }

    public long WallTimeMs { get; set; } = start.WallTimeMs;

    /// <summary>Gets how far the time of a record may be ahead of the wall time.</summary>
    public long FutureToleranceMs { get; } = start.ChecksFutureTimes ? topology.FutureToleranceMs : EpochTime.MaxMs;

    public bool NeedsCommit { get; set; }

    /// <summary>Gets or sets whether a cache has to be flushed after the current record.</summary>
    public bool NeedsFlush { get; set; }

    public int RunningCalls { get; set; }

    /// <summary>Gets or sets the number of operators that can take no more records until a call has ended.</summary>
    public int FullOperators { get; set; }

    /// <summary>Gets whether all records that the consumer knows of are processed.</summary>
    public bool IsCaughtUp => RunningCalls == 0 && !IsPaused && !HasUnreadRecords;

    /// <summary>Gets or sets the wall time up to which the brokers have confirmed that the task has got all its records.</summary>
    public long ReadUntilMs { get; set; } = -1;

    /// <summary>Gets or sets the wall time at which the last outage of the brokers has ended.</summary>
    public long ReconnectedMs { get; set; }

    public ReadOnlyMemory<RecordHeader> Headers { get; private set; }

    /// <summary>Gets or sets where the current record or row goes, if it only fills new stores; otherwise null.</summary>
    public FillPlan? Fill { get; set; }

    /// <exception cref="TopologyException">The types of the store do not fit its content.</exception>
    public IOrderedStore OpenStore(StoreDefinition definition)
    {
        IOrderedStore store = stores[definition] = Host.OpenStore(definition);
        definition.Types?.ReadFirst(store);
        return store;
    }

    public bool HasEntries(StoreDefinition definition) =>
        stores.TryGetValue(definition, out IOrderedStore? store) && definition.Entries.First(store) is not null;

    /// <inheritdoc cref="IStoreTypes.FindChangedKey"/>
    public string? FindChangedKey(StoreDefinition definition) =>
        stores.TryGetValue(definition, out IOrderedStore? store) ? definition.Types?.FindChangedKey(store) : null;

    /// <summary>Returns whether a step has to take back what it has done for a record that fails.</summary>
    public bool Undoes(Step? step) => HasDeadLetters && !(step is not null && start.SkipsUndo?.Invoke(step.Name) == true);

    /// <summary>Returns this task's instance of something that the topology defines once.</summary>
    public T Shared<T>(object definition, Func<T> create)
        where T : class
    {
        if (!shared.TryGetValue(definition, out object? instance))
            shared[definition] = instance = create();
        return (T)instance;
    }

    public Outlet<T> Outlet<T>(Port<T> port) => Shared(port, () => new Outlet<T>(this, port.Step));

    /// <summary>Returns the partition of a topic; null if the topic has fewer partitions than there are tasks.</summary>
    public SourceQueue? SourceOf(string topic) => Sources.Find(source => source.Partition.Topic == topic);

    /// <summary>Returns the offset at which the task has begun in a topic; 0 if none was committed.</summary>
    public long CommittedOffsetOf(string topic) => start.Committed.FirstOrDefault(offset => offset.Partition.Topic == topic).Offset;

    public bool Lacks(StoreDescription store) => start.MissingStores.Contains(store);

    /// <inheritdoc cref="TaskStart.TombstoneMs"/>
    public long TombstoneMs(string topic) => start.TombstoneMs(topic);

    /// <summary>Checks a record whose time is up to <see cref="GapMs"/>.</summary>
    /// <exception cref="TopologyException">The windows that a store lacks have not closed yet.</exception>
    public void CheckGap()
    {
        if (Sources.TrueForAll(source => source.TimeMs <= GapMs) || Clocks.Exists(clock => clock.Value <= GapMs && clock.SeenMs > GapMs))
            throw new TopologyException(start.Gap!.Loss);
    }

    /// <summary>Makes a record the current one.</summary>
    public void Begin(in ConsumedRecord next)
    {
        (record, hasRecord, captured) = (next, true, null);
        Headers = default;
        if (next.Headers.Count == 0)
            return;
        var headers = new RecordHeader[next.Headers.Count];
        int index = 0;
        foreach (RecordHeader header in next.Headers)
            headers[index++] = header;
        Headers = headers;
    }

    public IEnumerable<Func<long>> HoldsOf(IEnumerable<Step> steps) =>
        Holds.Where(hold => steps.Contains(hold.Step)).Select(static hold => hold.EarliestMs);

    public Origin? Capture() =>
        captured ??= hasRecord ? new Origin(record.Partition, record.Offset, record.TimestampMs, record.Key, record.Value, Headers) : null;

    /// <summary>Returns the origin of a result that comes from a store, if a dead letter may need it.</summary>
    public Origin? OriginInStore(string changelog, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long timeMs) =>
        HasDeadLetters
            ? new Origin(new TopicPartition(changelog, Id.Partition), -1, timeMs, key.ToArray(), value.ToArray(), default)
            : null;

    /// <summary>Returns the current record if results need it, for their headers or for a dead letter.</summary>
    public Origin? CaptureIfUsed() => Headers.IsEmpty && !HasDeadLetters ? null : Capture();

    /// <summary>Makes a captured record the current one, or none.</summary>
    public void Resume(Origin? origin) => (record, hasRecord, captured, Headers) = (default, false, origin, origin?.Headers ?? default);

    /// <summary>Counts a result of an <see cref="IPausable"/>. Returns false if this step has had enough, or calls have to end first.</summary>
    public bool TrySpend()
    {
        if (spent >= start.ResultsPerStep || FullOperators > 0)
            return false;
        spent++;
        return true;
    }

    /// <summary>Ends the work for a record, a call, an alarm or a flush.</summary>
    public void EndStep()
    {
        Resume(null);
        (spent, DeletionMs) = (0, 0);
    }

    public void Start(OperatorCall call)
    {
        RunningCalls++;
        Host.Start(call);
    }

    /// <summary>Sends a record to a sink or repartition topic, by default with the current headers.</summary>
    /// <exception cref="RecordTooLargeException">The topic does not take it.</exception>
    public void Produce(string topic, int? partition, NullableBytes key, NullableBytes value, long timeMs, RecordHeader[]? headers = null)
    {
        var produced = new ProducerRecord(topic, key, value)
        {
            Partition = partition,
            Timestamp = EpochTime.ToTime(timeMs),
            Headers = headers is null ? Headers : headers,
        };
        if (RecordSize.Of(produced) is > SmallRecordBytes and long bytes && bytes > Host.RecordBytesMax(topic))
            throw RecordSize.TooLarge(topic, key, bytes, Host.RecordBytesMax(topic));
        Host.Send(produced, null);
        Counters.Produced++;
        NeedsCommit = true;
    }

    public void Report(IncidentKind kind, string name, int expectedPartition = -1, Exception? exception = null)
    {
        (TopicPartition partition, long offset) = hasRecord
            ? (record.Partition, record.Offset)
            : (captured?.Partition ?? default, captured?.Offset ?? -1);
        if (kind == IncidentKind.Late && offset >= 0 && SourceOf(partition.Topic) is { IsInternal: false } source)
            source.Lag.NoteLate();
        Report(new Incident(kind, name, partition, offset, expectedPartition, exception));
    }

    public void Report(in Incident incident)
    {
        Counters.Incidents[(int)incident.Kind]++;
        Host.Report(incident);
    }

    public bool IsFailureOfOperator(Exception e) =>
        !Host.HasFailed && e is not (ProcessingException or SerdeNotReadyException or TopologyException { StopsTask: true });

    /// <summary>Sends the current record to the dead letters, or throws.</summary>
    public void Fail(string name, Exception failure, int attempts = 1)
    {
        if (failure is TopologyException { StopsTask: true })
            throw failure;
        if (!Tolerates(failure) || Capture() is not { Partition: not null } origin)
            throw Fatal(
                name,
                failure,
                HasDeadLetters ? "" : " (to go on without such records, call DeadLetters, or name this one in StreamsOptions.Skip)"
            );
        if (Fill?.HasReported(name) == true)
            return;
        Host.Send(DeadLetter.Of(topology, origin, name, failure, attempts, Host.RecordBytesMax(topology.DeadLetterTopic!)), null);
        NeedsCommit = true;
        Report(IncidentKind.DeadLetter, name, exception: failure);
    }

    /// <summary>Returns the exception that stops the task at the current record.</summary>
    public ProcessingException Fatal(string name, Exception failure, string remedy = "") =>
        Capture() is { Offset: >= 0 } origin
            ? new ProcessingException(name, origin.Partition, origin.Offset, failure, remedy)
            : new ProcessingException(name, null, null, failure);

    /// <summary>Returns whether a failure costs only its record.</summary>
    public bool Tolerates(Exception e) =>
        HasDeadLetters && IsFailureOfOperator(e) && e is not (OutOfMemoryException or KafkaException { IsRetriable: true });

    /// <summary>Applies a delegate to a row, which counts as missing if that fails: see <see cref="Node.MapRow"/>.</summary>
    /// <param name="row">The row.</param>
    /// <param name="map">The delegate.</param>
    /// <param name="reporter">The operator that reports a failure; null if that has happened when the row was new.</param>
    public Maybe<TResult> MapRow<TRow, TResult>(TRow row, Func<TRow, Maybe<TResult>> map, string? reporter = null)
    {
        try
        {
            return map(row);
        }
        catch (Exception e) when (Tolerates(e))
        {
            if (reporter is not null)
                Fail(reporter, e);
            return default;
        }
    }
}
