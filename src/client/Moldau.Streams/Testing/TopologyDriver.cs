using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Testing;

/// <summary>
/// Runs a topology in memory, without a broker, threads or a real clock. Each call returns when all that follows from it is processed and
/// committed, unless the driver is stopped or calls are paused. <see cref="TopologyDriverOptions"/> can make it batch and cache. Not thread-safe.
/// </summary>
/// <remarks>A failure is thrown as <see cref="ProcessingException"/>. Its record stays in its topic, as in a real application.</remarks>
public sealed class TopologyDriver
{
    // A topology that writes to its own source topic can go round for ever.
    private const int StepsMax = 1_000_000;

    // Failures in a row of an operator in a pause, after which the driver returns to the test. It does not wait between attempts.
    private const int FailuresMax = 100;

    private readonly Dictionary<string, int> read = [];
    private bool isStopped;

    /// <summary>Initializes a driver with empty topics.</summary>
    /// <exception cref="TopologyException">Inputs of a join have different numbers of partitions, or JSON would lose a part of the state.</exception>
    public TopologyDriver(Topology topology, TopologyDriverOptions? options = null)
    {
        options ??= new();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.TopicPartitions.Values.Append(options.Partitions).Min(), 1, nameof(options));
        ArgumentOutOfRangeException.ThrowIfLessThan(options.RecordsPerCommit, 1, nameof(options));
        ArgumentOutOfRangeException.ThrowIfNegative(options.CacheBytes, nameof(options));
        Application = new MemoryApplication(topology, options);
    }

    /// <summary>Gets the wall time.</summary>
    public DateTimeOffset Now => Application.Now;

    /// <summary>Gets a line for each record that was late, dropped, from the future, in the wrong partition, older than its row or a dead letter.</summary>
    public IReadOnlyList<string> Warnings =>
        [
            .. Application.Warnings,
            .. Application.Incidents.Select(static incident =>
                $"{incident.Kind} in '{incident.Operator}'{(incident.Offset < 0 ? "" : $": {incident.Partition}, offset {incident.Offset}")}"
            ),
        ];

    /// <summary>Gets why calls are paused or keep failing, as <see cref="StreamsStatus.Problems"/> would. Each call of the driver tries them again.</summary>
    public IReadOnlyList<string> Problems => [.. Application.Tasks.SelectMany(static task => task.Core.Problems).Distinct()];

    /// <summary>Gets the watermarks of all tasks, as <see cref="StreamsStatus.Watermarks"/> would.</summary>
    public IReadOnlyList<WatermarkReport> Watermarks => [.. Application.Tasks.SelectMany(static task => task.Core.Watermarks)];

    internal MemoryApplication Application { get; }

    /// <summary>Writes a record to a source topic, and processes it.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key; null for none.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <param name="time">The timestamp; by default <see cref="Now"/>.</param>
    /// <param name="cancellation">Ends the wait for asynchronous calls.</param>
    public async Task WriteAsync<TKey, TValue>(
        string topic,
        TKey? key,
        TValue? value,
        DateTimeOffset? time = null,
        CancellationToken cancellation = default
    )
    {
        CheckSource(topic);
        BoundSerde<TKey> keys = SerdeOf<TKey>(topic, RecordPart.Key);
        List<RecordHeader> headers = [];
        NullableBytes keyBytes = await SerializeAsync(keys, key, headers, cancellation);
        NullableBytes valueBytes = await SerializeAsync(SerdeOf<TValue>(topic, RecordPart.Value), value, headers, cancellation);
        int? partition = keyBytes.HasValue ? keys.PartitionOf(keyBytes.Span, Application.PartitionCount(topic)) : null;
        await WriteAsync(
            new ProducerRecord(topic, keyBytes, valueBytes)
            {
                Partition = partition,
                Timestamp = time,
                Headers = headers.ToArray(),
            },
            cancellation
        );
    }

    /// <summary>Writes a tombstone to a source topic, and processes it.</summary>
    /// <inheritdoc cref="WriteAsync{TKey, TValue}(string, TKey, TValue, DateTimeOffset?, CancellationToken)"/>
    public Task DeleteAsync<TKey>(string topic, TKey key, DateTimeOffset? time = null, CancellationToken cancellation = default) =>
        WriteAsync<TKey, byte[]>(topic, key, null, time, cancellation);

    /// <summary>Writes a record of bytes to a source topic, and processes it: for headers, chosen partitions and damaged values.</summary>
    public Task WriteAsync(ProducerRecord record, CancellationToken cancellation = default)
    {
        CheckSource(record.Topic);
        int partitions = Application.PartitionCount(record.Topic);
        int partition = record.Partition ?? (record.Key.HasValue ? Murmur2.Partition(record.Key.Span, partitions) : 0);
        if (partition < 0 || partition >= partitions)
            throw new ArgumentException(
                $"'{record.Topic}' has no partition {partition}: set TopologyDriverOptions.Partitions",
                nameof(record)
            );
        Application.Append(record with { Partition = partition });
        return SettleAsync(cancellation);
    }

    /// <summary>Returns the records that a topic has got since the last call for it, in the order in which they were written.</summary>
    public async Task<IReadOnlyList<ConsumedRecord<TKey, TValue>>> ReadAsync<TKey, TValue>(
        string topic,
        CancellationToken cancellation = default
    )
    {
        Topology topology = Application.Topology;
        IEnumerable<string> written = topology.SubTopologies.SelectMany(static sub =>
            sub.SinkTopics.Concat(sub.Stores.Select(static store => store.Topic))
        );
        if (!topology.Graph.ChoosesTopics)
            Check(topic, written.Append(topology.DeadLetterTopic).OfType<string>(), "write the topic");
        (BoundSerde<TKey> keys, BoundSerde<TValue> values) = (
            SerdeOf<TKey>(topic, RecordPart.Key),
            SerdeOf<TValue>(topic, RecordPart.Value)
        );
        List<ConsumedRecord<TKey, TValue>> records = [];
        foreach (ConsumedRecord record in Application.Topics.Of(topic).Skip(read.GetValueOrDefault(topic)))
            records.Add(
                new(
                    record,
                    await DeserializeAsync(keys, record.Key, record.Headers, cancellation),
                    await DeserializeAsync(values, record.Value, record.Headers, cancellation)
                )
            );
        read[topic] = Application.Topics.Of(topic).Count;
        return records;
    }

    /// <summary>Moves the wall clock, which fires timers and closes the windows of idle partitions.</summary>
    public async Task AdvanceAsync(TimeSpan time, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        DateTimeOffset end = Now + time;
        do
        {
            await SettleAsync(cancellation);
            long wakeMs = Application
                .Tasks.Where(_ => !isStopped)
                .Select(static task => task.Core.NextWakeMs)
                .Append(EpochTime.MaxMs)
                .Min();
            DateTimeOffset wake = EpochTime.ToTime(Math.Max(wakeMs, Application.NowMs + 1));
            Application.Now = wake < end ? wake : end;
        } while (Now < end);
        await SettleAsync(cancellation);
    }

    /// <summary>Stops the application. Records that are written until <see cref="RestartAsync"/> become a backlog.</summary>
    public void Stop() => isStopped = true;

    /// <summary>Starts the application again, with nothing but its topics and offsets: all stores are restored from their changelogs.</summary>
    /// <param name="next">The next version of the topology; by default the same.</param>
    /// <param name="cancellation">Ends the wait for asynchronous calls.</param>
    /// <exception cref="TopologyException">The next version does not fit the state.</exception>
    public Task RestartAsync(Topology? next = null, CancellationToken cancellation = default)
    {
        Application.Start(next ?? Application.Topology);
        isStopped = false;
        return SettleAsync(cancellation);
    }

    /// <summary>Returns the content of the store of a table, an aggregate without windows, or a processor.</summary>
    /// <exception cref="InvalidOperationException">The store is of another kind, or has other types.</exception>
    public IReadOnlyDictionary<TKey, TValue> ReadStore<TKey, TValue>(string name)
        where TKey : notnull =>
        Partitions(name)
            .SelectMany(static store =>
            {
                byte[]? position = null;
                return store.Key.QueryKeyValues<TKey, TValue>().ReadPage(store.Value, ref position, int.MaxValue);
            })
            .ToDictionary();

    /// <summary>Returns the windows or sessions that a store has for a key, the earliest first.</summary>
    /// <exception cref="InvalidOperationException">The store is of another kind, or has other types.</exception>
    public IReadOnlyList<KeyValuePair<Windowed<TKey>, TValue>> ReadWindows<TKey, TValue>(string name, TKey key) =>
        [
            .. Partitions(name)
                .SelectMany(store =>
                    store.Key.QueryWindows<TKey, TValue>().Fetch(store.Value, key, DateTimeOffset.MinValue, DateTimeOffset.MaxValue)
                ),
        ];

    private static async Task<NullableBytes> SerializeAsync<T>(
        BoundSerde<T> bound,
        T? value,
        List<RecordHeader> headers,
        CancellationToken cancellation
    )
    {
        if (value is null)
            return default;
        var bytes = new ByteWriter();
        await bound.Serde.PrepareAsync(value, bound.Place, cancellation);
        bound.Serde.Serialize(value, bytes, bound.Place with { Headers = new(headers) });
        return bytes.Memory;
    }

    private static async Task<T?> DeserializeAsync<T>(
        BoundSerde<T> bound,
        NullableBytes bytes,
        RecordHeaders headers,
        CancellationToken cancellation
    )
    {
        if (!bytes.HasValue)
            return default;
        SerializationContext context = bound.Place with { Headers = new(headers) };
        await ((IDeserializer<T>)bound.Serde).PrepareAsync(bytes.Memory, context, cancellation);
        return bound.Serde.Deserialize(bytes.Memory, context);
    }

    private static void Check(string name, IEnumerable<string> known, string what)
    {
        if (!known.Contains(name))
            throw new ArgumentException($"the topology does not {what} '{name}', only: {string.Join(", ", known.Distinct())}");
    }

    private void CheckSource(string topic) =>
        Check(
            topic,
            Application.Topology.ExternalSourceTopics.Concat(Application.GlobalStores.Keys.Select(static store => store.Topic)),
            "read the topic"
        );

    private IEnumerable<KeyValuePair<StoreDescription, MemoryStore>> Partitions(string name)
    {
        var stores = Application.Tasks.SelectMany(static task => task.Stores).Concat(Application.GlobalStores);
        name = Application.Topology.Graph.Versions.Current(name);
        Check(name, stores.Select(static store => store.Key.Name), "have the store");
        return stores.Where(store => store.Key.Name == name);
    }

    /// <summary>Returns the serializer that the topology uses for a topic, which knows the size of windows; or else that of the type.</summary>
    private BoundSerde<T> SerdeOf<T>(string topic, RecordPart part)
    {
        var place = new SerializationContext(topic, part);
        if (Application.Topology.Graph.TopicSerdes.TryGetValue((place, typeof(T)), out object? known))
            return (BoundSerde<T>)known;
        var bound = new BoundSerde<T>(new SerdeChoice<T>(), place, isInternal: false);
        bound.Resolve(Application.Topology.Graph.Types);
        return bound;
    }

    private async Task SettleAsync(CancellationToken cancellation)
    {
        Application.Tasks.ForEach(static task => task.ResetFailures());
        await Application.FollowGlobalTablesAsync(cancellation);
        for (int steps = 0; !isStopped && await StepAsync(cancellation); steps++)
        {
            await Application.FollowGlobalTablesAsync(cancellation);
            if (steps == StepsMax)
                throw new InvalidOperationException(
                    $"the topology has not come to rest after {StepsMax} records: does it write to its own source?"
                );
        }
    }

    /// <summary>Lets a task that has work process the records of one commit. The earliest record goes first, as in Kafka's test driver.</summary>
    private async Task<bool> StepAsync(CancellationToken cancellation)
    {
        foreach (
            MemoryTask task in Application.Tasks.Where(static task => !task.WaitsAfter(FailuresMax)).OrderBy(static task => task.NextTimeMs)
        )
        {
            try
            {
                task.Poll();
                await task.ProcessAsync(cancellation);
                if (!task.Core.NeedsCommit && task.Calls.Count == 0)
                    continue;
                await task.CommitAsync(cancellation);
            }
            catch (Exception e)
            {
                task.Restart();
                if (e is not SerdeNotReadyException waiting)
                    throw;
                await waiting.Ready.WaitAsync(cancellation);
            }

            return true;
        }

        return false;
    }
}
