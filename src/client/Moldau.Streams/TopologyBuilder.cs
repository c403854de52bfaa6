using Moldau.Client.Serialization;
using Moldau.Streams.Formats;
using Moldau.Streams.Operators;
using Moldau.Streams.Stores;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Builds the topology of an application. Not thread-safe.</summary>
/// <param name="applicationId">The name of the application: its consumer group, and the prefix of its internal topics.</param>
/// <param name="serdes">The serializers of keys and values; by default <see cref="SerdeSet.Default"/>.</param>
public sealed class TopologyBuilder(string applicationId, SerdeSet? serdes = null)
{
    private readonly Graph graph = new(Graph.CheckName(applicationId, "the name of an application"), serdes ?? SerdeSet.Default);
    private readonly HashSet<string> forgotten = [];
    private string? deadLetterTopic;
    private long futureToleranceMs = 60_000;
    private long? idlePartitionMs;

    /// <summary>Reads a topic as a stream.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="time">Returns the event time of a value; by default it is the timestamp of the record. With it, a tombstone has the time of its partition.</param>
    public RecordStream<TKey, TValue> Stream<TKey, TValue>(string topic, Func<TValue, DateTimeOffset>? time = null)
    {
        (SerdeChoice<TKey> keys, SerdeChoice<TValue> values) = (new(topic), new(topic));
        return new(graph.Source(topic, keys, values, time), keys, values) { Lineage = Lineage<TKey, TValue>.OfTopic(topic) };
    }

    /// <summary>Reads a topic as a table: each record replaces the row of its key, and a tombstone deletes it.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="name">The name of the store; by default that of the topic.</param>
    /// <param name="time">Returns the event time of a value; by default it is the timestamp of the record. With it, a tombstone has the time of its partition.</param>
    public Table<TKey, TValue> Table<TKey, TValue>(string topic, string? name = null, Func<TValue, DateTimeOffset>? time = null)
    {
        (SerdeChoice<TKey> keys, SerdeChoice<TValue> values) = (new(topic), new(topic));
        var records = graph.Source(topic, keys, values, time, isTable: true);
        return new(TableSteps.Latest(records, name ?? topic, keys, values, Lineage<TKey, TValue>.OfTopic(topic)));
    }

    /// <summary>Reads a topic as a table of which each instance has all rows. The topic should be compacted.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="name">The name of the store; by default that of the topic.</param>
    public GlobalTable<TKey, TValue> GlobalTable<TKey, TValue>(string topic, string? name = null)
    {
        if (graph.GlobalStores.Exists(store => store.Topic == topic))
            throw new TopologyException(
                $"the topic '{topic}' is read twice: keep its global table in a variable, which many joins can use"
            );
        TypedStore<TKey, TValue> store = graph.KeyValueStore(name ?? topic, new SerdeChoice<TKey>(), new SerdeChoice<TValue>(), topic);
        graph.GlobalStores.Add(store.Definition);
        return new(graph, store);
    }

    /// <summary>
    /// Writes input records that cannot be deserialized, or for which a delegate throws, to a topic, and goes on. Without it they stop the
    /// application. The operator that fails keeps nothing of the record; what other operators have done with it stays.
    /// </summary>
    public TopologyBuilder DeadLetters(string topic)
    {
        graph.CheckOpen();
        deadLetterTopic = Graph.CheckName(topic, "a topic");
        return this;
    }

    /// <summary>
    /// Sets how far the time of a record may be ahead of its timestamp and of the wall clock; by default one minute. A record beyond that gets the
    /// time of its partition and is reported, so that it does not close the windows of all others.
    /// </summary>
    /// <param name="tolerance">The duration; <see cref="TimeSpan.MaxValue"/> accepts all times.</param>
    public TopologyBuilder AcceptFutureTimes(TimeSpan tolerance)
    {
        graph.CheckOpen();
        futureToleranceMs = EpochTime.ToMs(tolerance, nameof(tolerance));
        return this;
    }

    /// <summary>
    /// Declares that the records of an input topic may be written later than those of other topics and partitions with the same time. No record
    /// within that lag is late or misses a partner. While a partition is quiet, results wait that much longer, and its own windows and timers
    /// then follow the other partitions.
    /// </summary>
    /// <param name="topic">A topic of <see cref="Stream"/> or <see cref="Table"/>.</param>
    /// <param name="lag">The longest lag; by default none.</param>
    public TopologyBuilder AllowLag(string topic, TimeSpan lag)
    {
        graph.CheckOpen();
        graph.Lags[Graph.CheckName(topic, "a topic")] = EpochTime.ToMs(lag, nameof(lag));
        return this;
    }

    /// <summary>
    /// Sets after how long without a record an input partition is idle, and follows the time that the others had so long ago. If its producer is
    /// further behind, its next records may be late. By default 10 s; a partition whose records have lagged, or whose own windows or timers are
    /// pending, stays active for 10 minutes.
    /// </summary>
    /// <param name="time">The duration; with <see cref="Timeout.InfiniteTimeSpan"/> results wait for a record in each partition.</param>
    public TopologyBuilder IdlePartitionsAfter(TimeSpan time)
    {
        graph.CheckOpen();
        idlePartitionMs = time == Timeout.InfiniteTimeSpan ? EpochTime.MaxMs : EpochTime.ToMs(time, nameof(time));
        return this;
    }

    /// <summary>
    /// Confirms that stores or repartition topics of an earlier version were removed or moved on purpose. Without it the application refuses
    /// to start, because a changed name loses state. Their topics stay until a reset. For a name that is still in use, confirms that the
    /// application may go on although its topic has lost or missed records, that a new store begins empty, or that a store keeps its
    /// content although its source has changed.
    /// </summary>
    public TopologyBuilder Forget(params IEnumerable<string> names)
    {
        graph.CheckOpen();
        forgotten.UnionWith(names.Select(static name => Graph.CheckName(name, "the name of a store or a repartition topic")));
        return this;
    }

    /// <summary>
    /// Confirms that the state may lose members of a type: fields that JSON does not store, or members of stored JSON that the type no longer has.
    /// Without it the application refuses to start, or stops before it overwrites such JSON.
    /// </summary>
    /// <typeparam name="TState">The type that has or had the members, which may be a part of the stored type.</typeparam>
    /// <param name="members">Their names.</param>
    public TopologyBuilder Forget<TState>(params IEnumerable<string> members)
    {
        graph.CheckOpen();
        graph.Types.Forgotten.AddRange(members.Select(static member => (typeof(TState), member)));
        return this;
    }

    /// <summary>
    /// Declares the version of a store or a repartition topic. A new version begins empty and is rebuilt from the input topics or the tables before
    /// it, while all other state stays. Call it before the operator with that name. The topics of earlier versions stay until a reset.
    /// </summary>
    /// <param name="name">The name that the operator gets.</param>
    /// <param name="version">The version; by default 1. From 2 on it is part of the names of the internal topics.</param>
    public TopologyBuilder Version(string name, int version)
    {
        graph.CheckOpen();
        ArgumentOutOfRangeException.ThrowIfLessThan(version, 1);
        graph.Versions.Declare(Graph.CheckName(name, "the name of a store or a repartition topic"), version);
        return this;
    }

    /// <summary>Returns the topology. The builder and its streams and tables cannot be changed afterwards.</summary>
    /// <exception cref="TopologyException">The topology is invalid, or a type has no serializer.</exception>
    public Topology Build()
    {
        if (graph.Steps.Count == 0 && graph.GlobalStores.Count == 0)
            throw new TopologyException($"the application '{graph.ApplicationId}' reads no topic: call Stream, Table or GlobalTable");
        if (deadLetterTopic is not null && graph.Steps.Exists(step => step.SourceTopic == deadLetterTopic))
            throw new TopologyException(
                $"the application reads its own dead letters, which could fail for ever: read '{deadLetterTopic}' in another"
            );
        IEnumerable<string?> inputs = graph.Steps.Select(static step => step.SourceTopic).Except(graph.RepartitionNames.Keys);
        if (graph.Lags.Keys.Except(inputs).FirstOrDefault() is { } unread)
            throw new TopologyException($"AllowLag names '{unread}', which the application does not read with Stream or Table");
        if (graph.Versions.Unused.FirstOrDefault() is { } unused)
            throw new TopologyException($"Version names '{unused}', which is no store or repartition topic of the application");
        graph.Seal();
        return new Topology(graph, forgotten)
        {
            DeadLetterTopic = deadLetterTopic,
            FutureToleranceMs = futureToleranceMs,
            IdlePartitionMs = idlePartitionMs,
        };
    }
}
