using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Operators;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Represents records that flow through an application. A stream can feed any number of operators.</summary>
/// <remarks>
/// No delegate is called for a tombstone, a record without a value: each operator says what it does with one. Delegates of different partitions
/// run at the same time, and must not change the keys and values that they get.
/// </remarks>
/// <typeparam name="TKey">The type of the keys. If records have none, make it nullable: delegates get its default then.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class RecordStream<TKey, TValue>
{
    private const string NoAsyncPeek = "Peek does not await its action, so a crash would lose the work: use SelectAsync";

    private readonly StreamDefinition<TKey, TValue> stream;

    // Whether the keys have changed since the records were partitioned.
    private readonly bool hasNewKeys;

    internal RecordStream(Port<Message<TKey, TValue>> port, SerdeChoice<TKey> keys, SerdeChoice<TValue> values, bool hasNewKeys = false) =>
        (stream, this.hasNewKeys) = (new(port, keys, values), hasNewKeys);

    /// <summary>Gets how the records follow from input topics; null if they have passed a step that cannot be repeated for a single key.</summary>
    internal Lineage<TKey, TValue>? Lineage { get; init; }

    private Graph Graph => stream.Port.Graph;

    /// <summary>Gets the settings of the calls, if this is the result of <c>SelectAsync</c>.</summary>
    private CallSettings? Calls { get; init; }

    /// <summary>Keeps the records whose values meet a condition. Drops tombstones.</summary>
    public RecordStream<TKey, TValue> Where(Func<TValue, bool> predicate) => Where((_, value) => predicate(value));

    /// <summary>Keeps the records whose keys and values meet a condition. Drops tombstones.</summary>
    public RecordStream<TKey, TValue> Where(Func<TKey, TValue, bool> predicate) => Then("where", Filter(predicate, passes: true));

    /// <summary>Replaces each value. A tombstone stays one, and a null result becomes one.</summary>
    public RecordStream<TKey, TResult> Select<TResult>(Func<TValue, TResult?> selector) => Select<TResult>((_, value) => selector(value));

    /// <summary>Replaces each value, knowing its key. A tombstone stays one, and a null result becomes one.</summary>
    public RecordStream<TKey, TResult> Select<TResult>(Func<TKey, TValue, TResult?> selector) =>
        Then<TResult>(
            "select",
            output =>
                message =>
                    output.Send(
                        message.Value.HasValue
                            ? message.With<TResult>(selector(message.Key.Value, message.Value.Value))
                            : message.AsTombstone<TResult>()
                    ),
            isOneToOne: true
        );

    /// <summary>Replaces each record by any number of records with its key. Drops tombstones.</summary>
    public RecordStream<TKey, TResult> SelectMany<TResult>(Func<TValue, IEnumerable<TResult>> selector) =>
        SelectMany((_, value) => selector(value));

    /// <summary>Replaces each record by any number of records with its key, knowing that key. Drops tombstones.</summary>
    public RecordStream<TKey, TResult> SelectMany<TResult>(Func<TKey, TValue, IEnumerable<TResult>> selector) =>
        Then<TResult>("select-many", output => message =>
            {
                if (!message.Value.HasValue)
                    return;
                IEnumerable<TResult> results = selector(message.Key.Value, message.Value.Value);
                foreach (TResult result in output.NeedsWholeResults ? results.ToArray() : results)
                    output.Send(message.With(result));
            });

    /// <summary>Replaces each value by the result of an asynchronous call. A tombstone stays one.</summary>
    /// <remarks>
    /// Calls for equal keys run one after the other, and all results keep the order of their records. A commit waits for running calls. After a
    /// crash the calls since the last commit are repeated. <see cref="OnFailure"/> sets retries, pauses and the time limit.
    /// </remarks>
    /// <param name="selector">The call. Its token is cancelled when its result is no longer needed.</param>
    /// <param name="parallel">The most calls at a time for each partition.</param>
    [OverloadResolutionPriority(1)]
    public RecordStream<TKey, TResult> SelectAsync<TResult>(Func<TValue, CancellationToken, Task<TResult>> selector, int parallel = 1) =>
        Call<TResult>((_, value, _, cancellation) => new(selector(value, cancellation)), null, parallel);

    /// <inheritdoc cref="SelectAsync{TResult}(Func{TValue, CancellationToken, Task{TResult}}, int)"/>
    public RecordStream<TKey, TResult> SelectAsync<TResult>(
        Func<TValue, CancellationToken, ValueTask<TResult>> selector,
        int parallel = 1
    ) => Call<TResult>((_, value, _, cancellation) => selector(value, cancellation), null, parallel);

    /// <summary>Replaces each value by the result of an asynchronous call with a service of the application. A tombstone stays one.</summary>
    /// <inheritdoc cref="SelectAsync{TResult}(Func{TValue, CancellationToken, Task{TResult}}, int)"/>
    [OverloadResolutionPriority(1)]
    public RecordStream<TKey, TResult> SelectAsync<TService, TResult>(
        Func<TValue, TService, CancellationToken, Task<TResult>> selector,
        int parallel = 1
    )
        where TService : notnull =>
        Call<TResult>(
            (_, value, service, cancellation) => new(selector(value, (TService)service!, cancellation)),
            typeof(TService),
            parallel
        );

    /// <inheritdoc cref="SelectAsync{TService, TResult}(Func{TValue, TService, CancellationToken, Task{TResult}}, int)"/>
    public RecordStream<TKey, TResult> SelectAsync<TService, TResult>(
        Func<TValue, TService, CancellationToken, ValueTask<TResult>> selector,
        int parallel = 1
    )
        where TService : notnull =>
        Call<TResult>((_, value, service, cancellation) => selector(value, (TService)service!, cancellation), typeof(TService), parallel);

    /// <summary>Replaces each value by the result of an asynchronous call that also gets its key. A tombstone stays one.</summary>
    /// <inheritdoc cref="SelectAsync{TResult}(Func{TValue, CancellationToken, Task{TResult}}, int)"/>
    [OverloadResolutionPriority(3)]
    public RecordStream<TKey, TResult> SelectAsync<TResult>(
        Func<TKey, TValue, CancellationToken, Task<TResult>> selector,
        int parallel = 1
    ) => Call<TResult>((key, value, _, cancellation) => new(selector(key, value, cancellation)), null, parallel);

    /// <inheritdoc cref="SelectAsync{TResult}(Func{TKey, TValue, CancellationToken, Task{TResult}}, int)"/>
    [OverloadResolutionPriority(2)]
    public RecordStream<TKey, TResult> SelectAsync<TResult>(
        Func<TKey, TValue, CancellationToken, ValueTask<TResult>> selector,
        int parallel = 1
    ) => Call<TResult>((key, value, _, cancellation) => selector(key, value, cancellation), null, parallel);

    /// <summary>Replaces each value by the result of an asynchronous call with its key and a service. A tombstone stays one.</summary>
    /// <inheritdoc cref="SelectAsync{TResult}(Func{TValue, CancellationToken, Task{TResult}}, int)"/>
    [OverloadResolutionPriority(1)]
    public RecordStream<TKey, TResult> SelectAsync<TService, TResult>(
        Func<TKey, TValue, TService, CancellationToken, Task<TResult>> selector,
        int parallel = 1
    )
        where TService : notnull =>
        Call<TResult>(
            (key, value, service, cancellation) => new(selector(key, value, (TService)service!, cancellation)),
            typeof(TService),
            parallel
        );

    /// <inheritdoc cref="SelectAsync{TService, TResult}(Func{TKey, TValue, TService, CancellationToken, Task{TResult}}, int)"/>
    public RecordStream<TKey, TResult> SelectAsync<TService, TResult>(
        Func<TKey, TValue, TService, CancellationToken, ValueTask<TResult>> selector,
        int parallel = 1
    )
        where TService : notnull =>
        Call<TResult>(
            (key, value, service, cancellation) => selector(key, value, (TService)service!, cancellation),
            typeof(TService),
            parallel
        );

    /// <summary>Sets the retries, pauses and time limit of the calls that give this stream.</summary>
    /// <param name="configure">Returns the policy, such as <c>calls => calls.TimeLimit(limit).PauseOn&lt;TimeoutException&gt;()</c>.</param>
    /// <exception cref="TopologyException">The stream is not the result of <c>SelectAsync</c>.</exception>
    public RecordStream<TKey, TValue> OnFailure(Func<CallPolicy, CallPolicy> configure)
    {
        Graph.CheckOpen();
        if (Calls is null)
            throw new TopologyException(
                $"OnFailure follows '{stream.Port.Step.Name}', which makes no calls: call it right after SelectAsync"
            );
        Calls.Policy = configure(Calls.Policy);
        return this;
    }

    /// <summary>Sets a header of each record with a value to a text in UTF-8, in the place of those with its name.</summary>
    /// <param name="name">The name of the header.</param>
    /// <param name="selector">Returns the text; null removes the header.</param>
    public RecordStream<TKey, TValue> WithHeader(string name, Func<TKey, TValue, string?> selector)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(name);
        return WithHeaders(
            (key, value, headers) =>
            {
                IEnumerable<RecordHeader> others = headers.Where(header => !header.Key.Span.SequenceEqual(bytes));
                return selector(key, value) is { } text ? others.Append(new RecordHeader(bytes, Encoding.UTF8.GetBytes(text))) : others;
            }
        );
    }

    /// <summary>Replaces the headers of each record with a value, for the operators and topics after this one.</summary>
    /// <param name="selector">Returns the headers. It gets the key, the value and the present headers.</param>
    public RecordStream<TKey, TValue> WithHeaders(Func<TKey, TValue, IReadOnlyList<RecordHeader>, IEnumerable<RecordHeader>> selector) =>
        With(stream.Port.Then<Message<TKey, TValue>>("with-headers", null, (node, output) => message =>
                {
                    Origin? origin = node.Task.Capture();
                    if (message.Value.HasValue)
                    {
                        RecordHeader[] headers = [.. selector(message.Key.Value, message.Value.Value, node.Task.Headers.ToArray())];
                        node.Task.Resume((origin ?? Origin.None) with { Headers = headers });
                    }

                    output.Send(message);
                    node.Task.Resume(origin);
                }), Lineage);

    /// <summary>Gives each tombstone a value, so that the delegates after it are called for it.</summary>
    public RecordStream<TKey, TValue> ReplaceTombstones(Func<TKey, TValue> selector) =>
        Then<TValue>("replace-tombstones", output =>
            message => output.Send(message.Value.HasValue ? message : message.With(selector(message.Key.Value)))
        );

    /// <summary>Calls an action for each record with a value, and passes all records on. After a crash calls are repeated.</summary>
    public RecordStream<TKey, TValue> Peek(Action<TKey, TValue> action)
    {
        RefuseAsyncVoid(action, nameof(Peek));
        var peeked = stream.Port.Then<Message<TKey, TValue>>("peek", output => message =>
            {
                if (message.Value.HasValue)
                    action(message.Key.Value, message.Value.Value);
                output.Send(message);
            });
        return With(peeked, Lineage);
    }

    /// <summary>Refuses an asynchronous action when it is compiled. It would become <c>async void</c>, for which no commit waits.</summary>
    [Obsolete(NoAsyncPeek, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    public RecordStream<TKey, TValue> Peek(Func<TKey, TValue, Task> action) => throw new NotSupportedException(NoAsyncPeek);

    /// <summary>Splits the stream into the records that meet a condition, and all others with the tombstones.</summary>
    public (RecordStream<TKey, TValue> Matching, RecordStream<TKey, TValue> Others) Branch(Func<TValue, bool> predicate) =>
        Branch((_, value) => predicate(value));

    /// <inheritdoc cref="Branch(Func{TValue, bool})"/>
    public (RecordStream<TKey, TValue> Matching, RecordStream<TKey, TValue> Others) Branch(Func<TKey, TValue, bool> predicate)
    {
        Step step = Graph.Add("branch", null, stream.Port.Step);
        (Port<Message<TKey, TValue>> matching, Port<Message<TKey, TValue>> others) = (new(step), new(step));
        step.Wire = node =>
        {
            var (yes, no) = (node.Outlet(matching), node.Outlet(others));
            node.Listen(stream.Port, message =>
                (message.Value.HasValue && predicate(message.Key.Value, message.Value.Value) ? yes : no).Send(message)
            );
        };
        return (
            With(matching, Lineage?.Then(Filter(predicate, passes: true))),
            With(others, Lineage?.Then(Filter(predicate, passes: false)))
        );
    }

    /// <summary>Returns the records of this stream and another one, in the order in which they are processed.</summary>
    public RecordStream<TKey, TValue> Merge(RecordStream<TKey, TValue> other)
    {
        var merged = new Port<Message<TKey, TValue>>(Graph.Add("merge", null, stream.Port.Step, other.stream.Port.Step));
        merged.Step.Wire = node =>
        {
            node.Listen(stream.Port, node.Outlet(merged).Send);
            node.Listen(other.stream.Port, node.Outlet(merged).Send);
        };
        stream.Keys.AgreeWith(other.stream.Keys);
        return new(merged, stream.Keys, stream.Values, hasNewKeys || other.hasNewKeys);
    }

    /// <summary>Gives each record a new key. Drops tombstones.</summary>
    /// <param name="keySelector">Returns the key.</param>
    /// <param name="name">
    /// The name of a repartition topic, which brings the records to the partitions of their new keys. Joins, aggregates and processors need
    /// that; <see cref="To(string)"/> does not.
    /// </param>
    public RecordStream<TNewKey, TValue> KeyBy<TNewKey>(Func<TValue, TNewKey> keySelector, string? name = null) =>
        KeyBy((_, value) => keySelector(value), name);

    /// <inheritdoc cref="KeyBy{TNewKey}(Func{TValue, TNewKey}, string)"/>
    public RecordStream<TNewKey, TValue> KeyBy<TNewKey>(Func<TKey, TValue, TNewKey> keySelector, string? name = null)
    {
        RecordStream<TNewKey, TValue> keyed = Rekey(keySelector, needsKey: false);
        return name is null ? keyed : keyed.Repartition(name);
    }

    /// <summary>
    /// Brings the records to the partitions of their keys, through an internal topic. Drops records without a key, unless a left or outer join of
    /// a stream follows.
    /// </summary>
    /// <param name="name">The name of the topic, between the name of the application and <c>-repartition</c>.</param>
    /// <param name="partitions">Its partitions; by default those of the topics that it is joined with, or else of its input.</param>
    public RecordStream<TKey, TValue> Repartition(string name, int? partitions = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(partitions ?? 1, 1, nameof(partitions));
        string topic = Graph.RepartitionTopic(Graph.Versions.Apply(name), partitions: partitions);
        return new(Graph.Through(stream.Port, topic, stream.Keys, stream.Values), stream.Keys, stream.Values);
    }

    /// <summary>Groups the records by their keys, for an aggregate.</summary>
    public GroupedStream<TKey, TValue> GroupByKey() => new(Partitioned(nameof(GroupByKey)));

    /// <summary>Groups the records by a new key, for an aggregate. Drops tombstones, and records whose new key is null.</summary>
    /// <param name="keySelector">Returns the key.</param>
    /// <param name="name">The name of the repartition topic.</param>
    public GroupedStream<TNewKey, TValue> GroupBy<TNewKey>(Func<TValue, TNewKey?> keySelector, string name) =>
        GroupBy<TNewKey>((_, value) => keySelector(value), name);

    /// <inheritdoc cref="GroupBy{TNewKey}(Func{TValue, TNewKey}, string)"/>
    public GroupedStream<TNewKey, TValue> GroupBy<TNewKey>(Func<TKey, TValue, TNewKey?> keySelector, string name) =>
        Rekey<TNewKey>(keySelector!, needsKey: true).Repartition(name).GroupByKey();

    /// <summary>Keeps the latest value of each key. A tombstone deletes its key.</summary>
    /// <param name="name">The name of the store.</param>
    public Table<TKey, TValue> ToTable(string name) =>
        new(TableSteps.Latest(Partitioned(nameof(ToTable)).Port, name, stream.Keys, stream.Values, Lineage));

    /// <summary>Joins each record with the row of its key. Drops records without a row, a key or a value. Changes of the table give no result.</summary>
    public RecordStream<TKey, TResult> Join<TRow, TResult>(Table<TKey, TRow> table, Func<TValue, TRow, TResult> resultSelector) =>
        Look(table.Definition, JoinKind.Inner, resultSelector);

    /// <summary>Joins each record with the row of its key, or with the default of its type if there is none. Drops tombstones.</summary>
    public RecordStream<TKey, TResult> LeftJoin<TRow, TResult>(Table<TKey, TRow> table, Func<TValue, TRow?, TResult> resultSelector) =>
        Look(table.Definition, JoinKind.Left, resultSelector);

    /// <summary>Joins each record with a row of a global table. Needs no repartitioning. Drops records without a row or a value.</summary>
    public RecordStream<TKey, TResult> Join<TRowKey, TRow, TResult>(
        GlobalTable<TRowKey, TRow> table,
        Func<TValue, TRowKey?> keySelector,
        Func<TValue, TRow, TResult> resultSelector
    ) => Look(table, JoinKind.Inner, (_, value) => keySelector(value), resultSelector);

    /// <inheritdoc cref="Join{TRowKey, TRow, TResult}(GlobalTable{TRowKey, TRow}, Func{TValue, TRowKey}, Func{TValue, TRow, TResult})"/>
    public RecordStream<TKey, TResult> Join<TRowKey, TRow, TResult>(
        GlobalTable<TRowKey, TRow> table,
        Func<TKey, TValue, TRowKey?> keySelector,
        Func<TValue, TRow, TResult> resultSelector
    ) => Look(table, JoinKind.Inner, keySelector, resultSelector);

    /// <summary>Joins each record with a row of a global table, or with the default of its type if there is none. Drops tombstones.</summary>
    public RecordStream<TKey, TResult> LeftJoin<TRowKey, TRow, TResult>(
        GlobalTable<TRowKey, TRow> table,
        Func<TValue, TRowKey?> keySelector,
        Func<TValue, TRow?, TResult> resultSelector
    ) => Look(table, JoinKind.Left, (_, value) => keySelector(value), resultSelector);

    /// <inheritdoc cref="LeftJoin{TRowKey, TRow, TResult}(GlobalTable{TRowKey, TRow}, Func{TValue, TRowKey}, Func{TValue, TRow, TResult})"/>
    public RecordStream<TKey, TResult> LeftJoin<TRowKey, TRow, TResult>(
        GlobalTable<TRowKey, TRow> table,
        Func<TKey, TValue, TRowKey?> keySelector,
        Func<TValue, TRow?, TResult> resultSelector
    ) => Look(table, JoinKind.Left, keySelector, resultSelector);

    /// <summary>Joins each pair of records that have the same key and are within a window. Drops records without a key or a value.</summary>
    /// <param name="other">The other stream.</param>
    /// <param name="window">How far apart the records may be.</param>
    /// <param name="resultSelector">Returns the result of a pair.</param>
    /// <param name="name">The name from which those of the stores are derived.</param>
    public RecordStream<TKey, TResult> Join<TOther, TResult>(
        RecordStream<TKey, TOther> other,
        JoinWindow window,
        Func<TValue, TOther, TResult> resultSelector,
        string name
    ) => Pair(other, JoinKind.Inner, window, resultSelector, name, null);

    /// <summary>Joins like an inner join. A record of this stream that has no partner when its window closes gives a result of its own.</summary>
    /// <param name="other">The other stream.</param>
    /// <param name="window">How far apart the records may be.</param>
    /// <param name="resultSelector">Returns the result. It gets the default of the type for a missing partner.</param>
    /// <param name="name">The name from which those of the stores are derived.</param>
    /// <param name="idle">The time without records after which windows close by the wall clock; by default they wait for the next record.</param>
    public RecordStream<TKey, TResult> LeftJoin<TOther, TResult>(
        RecordStream<TKey, TOther> other,
        JoinWindow window,
        Func<TValue, TOther?, TResult> resultSelector,
        string name,
        TimeSpan? idle = null
    ) => Pair(other, JoinKind.Left, window, resultSelector, name, idle);

    /// <summary>Joins like an inner join. A record of either stream that has no partner when its window closes gives a result of its own.</summary>
    /// <inheritdoc cref="LeftJoin{TOther, TResult}(RecordStream{TKey, TOther}, JoinWindow, Func{TValue, TOther, TResult}, string, TimeSpan?)"/>
    public RecordStream<TKey, TResult> OuterJoin<TOther, TResult>(
        RecordStream<TKey, TOther> other,
        JoinWindow window,
        Func<TValue?, TOther?, TResult> resultSelector,
        string name,
        TimeSpan? idle = null
    ) => Pair(other, JoinKind.Outer, window, resultSelector, name, idle);

    /// <summary>Processes each record with a state and timers for its key. Drops records without a key or a value.</summary>
    /// <typeparam name="TState">The type of the state of a key.</typeparam>
    /// <typeparam name="TResult">The type of the results.</typeparam>
    /// <param name="name">The name of the store. Timers are in a second one, whose name ends with <c>-timers</c>.</param>
    /// <param name="onRecord">Called for each record.</param>
    /// <param name="onTimer">Called for each timer that fires.</param>
    /// <param name="idle">The time without records after which event time passes by the wall clock; by default it waits for the next record.</param>
    public RecordStream<TKey, TResult> Process<TState, TResult>(
        string name,
        Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord,
        Action<ProcessorContext<TKey, TState, TResult>>? onTimer = null,
        TimeSpan? idle = null
    ) => AddProcessor(name, onRecord, onTimer, idle, null);

    /// <summary>Processes each record with a state and timers for its key, and has a periodic timer in each partition.</summary>
    /// <typeparam name="TState">The type of the state of a key.</typeparam>
    /// <typeparam name="TResult">The type of the results.</typeparam>
    /// <param name="name">The name of the store. Timers are in a second one, whose name ends with <c>-timers</c>.</param>
    /// <param name="onRecord">Called for each record.</param>
    /// <param name="every">The interval. The timer fires at its multiples, and once if time jumps over several of them.</param>
    /// <param name="clock">The clock of the periodic timer.</param>
    /// <param name="onInterval">Called when the periodic timer fires. Its context has no key.</param>
    /// <param name="onTimer">Called for each timer of a key that fires.</param>
    /// <param name="idle">The time without records after which event time passes by the wall clock; by default it waits for the next record.</param>
    public RecordStream<TKey, TResult> Process<TState, TResult>(
        string name,
        Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord,
        TimeSpan every,
        TimerKind clock,
        Action<ProcessorContext<TKey, TState, TResult>> onInterval,
        Action<ProcessorContext<TKey, TState, TResult>>? onTimer = null,
        TimeSpan? idle = null
    )
    {
        ArgumentNullException.ThrowIfNull(onInterval);
        if (!Enum.IsDefined(clock))
            throw new ArgumentOutOfRangeException(nameof(clock), clock, "is neither EventTime nor WallTime");
        RefuseAsyncVoid(onInterval, nameof(Process));
        return AddProcessor(name, onRecord, onTimer, idle, new(EpochTime.ToMs(every, nameof(every), 1), clock, onInterval));
    }

    /// <summary>Writes the records to a topic, with their times and headers, in the partitions that Java's partitioner chooses.</summary>
    public void To(string topic) => Graph.Sink(stream.Port, topic, stream.Keys, stream.Values);

    /// <summary>Writes each record to the topic that a function chooses for it, with its time and headers. Drops tombstones.</summary>
    /// <param name="topicSelector">Returns the topic. If that does not exist and the brokers do not create it, the instance waits for it.</param>
    public void To(Func<TValue, string> topicSelector) => To((_, value) => topicSelector(value));

    /// <summary>Writes each record to the topic that a function chooses for it, with its time and headers.</summary>
    /// <param name="topicSelector">Returns the topic. If that does not exist and the brokers do not create it, the instance waits for it.</param>
    /// <param name="tombstones">Returns the topic of a tombstone. Without it, tombstones are dropped and reported.</param>
    public void To(Func<TKey, TValue, string> topicSelector, Func<TKey, string>? tombstones = null) =>
        Graph.Sink(
            stream.Port,
            message =>
                message.Value.HasValue ? topicSelector(message.Key.Value, message.Value.Value) ?? ""
                : tombstones is null ? null
                : tombstones(message.Key.Value) ?? "",
            stream.Keys,
            stream.Values
        );

    private static void RefuseAsyncVoid(Delegate? action, string what)
    {
        if (action?.Method.GetCustomAttribute<AsyncStateMachineAttribute>() is not null)
            throw new TopologyException(
                $"{what} cannot await an async delegate, so its work would be lost: use SelectAsync before or after it"
            );
    }

    /// <summary>Returns a step that passes on the records with a value that meets a condition, or else all others.</summary>
    private static Func<Outlet<Message<TKey, TValue>>, Action<Message<TKey, TValue>>> Filter(
        Func<TKey, TValue, bool> predicate,
        bool passes
    ) =>
        output =>
            message =>
            {
                if ((message.Value.HasValue && predicate(message.Key.Value, message.Value.Value)) == passes)
                    output.Send(message);
            };

    private RecordStream<TKey, TResult> With<TResult>(Port<Message<TKey, TResult>> port, Lineage<TKey, TResult>? lineage = null) =>
        new(port, stream.Keys, stream.Values as SerdeChoice<TResult> ?? new(), hasNewKeys) { Lineage = lineage };

    private RecordStream<TKey, TResult> Then<TResult>(
        string kind,
        Func<Outlet<Message<TKey, TResult>>, Action<Message<TKey, TValue>>> create,
        bool isOneToOne = false
    ) => With(stream.Port.Then(kind, create), Lineage?.Then(create, isOneToOne));

    private RecordStream<TKey, TResult> Call<TResult>(AsyncDelegate<TKey, TValue, TResult> select, Type? service, int parallel)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(parallel, 1);
        var calls = new CallSettings(service, parallel);
        var results = stream.Port.Then<Message<TKey, TResult>>("select-async", null, (node, output) =>
            new AsyncSelect<TKey, TValue, TResult>(node, output, select, calls).Receive
        );
        results.Step.Parallel = parallel;
        return new(results, stream.Keys, stream.Values as SerdeChoice<TResult> ?? new(), hasNewKeys) { Calls = calls };
    }

    private RecordStream<TKey, TResult> AddProcessor<TState, TResult>(
        string name,
        Action<TValue, ProcessorContext<TKey, TState, TResult>> onRecord,
        Action<ProcessorContext<TKey, TState, TResult>>? onTimer,
        TimeSpan? idle,
        ProcessorSchedule<TKey, TState, TResult>? schedule
    )
    {
        bool hasTimers = onTimer is not null || schedule is not null;
        if (idle is not null && !hasTimers)
            throw new ArgumentException("an idle time only concerns timers: pass 'onTimer' too", nameof(idle));
        RefuseAsyncVoid(onRecord, nameof(Process));
        RefuseAsyncVoid(onTimer, nameof(Process));
        var input = Partitioned(nameof(Process)).Port;
        name = Graph.Versions.Apply(name);
        var definition = new ProcessorDefinition<TKey, TState, TResult>(
            Graph.KeyValueStore(name, stream.Keys, new SerdeChoice<TState>(stream.Values.Origin)),
            hasTimers ? Graph.Store($"{name}-timers", KeyValueLayout.Instance, "timers") : null,
            onTimer,
            EpochTime.ToIdleMs(idle),
            schedule
        );
        Func<BoundSerde<TValue>?>? values = definition.Timers is null ? null : Graph.BindIfKnown(stream.Values, definition.Timers);
        var results = input.Then<Message<TKey, TResult>>("process", name, (node, output) =>
            new KeyedProcessor<TKey, TState, TResult>(node, definition, output).Connect(onRecord, values?.Invoke())
        );
        results.Step.HasClock = definition.Timers is not null;
        results.Step.Stores.AddRange(
            definition.Timers is null ? [definition.States.Definition] : [definition.States.Definition, definition.Timers]
        );
        return With(results);
    }

    private RecordStream<TNewKey, TValue> Rekey<TNewKey>(Func<TKey, TValue, TNewKey> keySelector, bool needsKey)
    {
        var keyed = stream.Port.Then<Message<TNewKey, TValue>>("key-by", null, (node, output) => message =>
            {
                Maybe<TNewKey> key = message.Value.HasValue ? new(keySelector(message.Key.Value, message.Value.Value)) : default;
                if (message.Value.HasValue && (key.HasValue || !needsKey))
                    output.Send(new(key, message.Value, message.TimeMs));
                else
                    node.Report(IncidentKind.NullKeyOrValue);
            });
        return new(keyed, new(), stream.Values, hasNewKeys: true);
    }

    private StreamDefinition<TKey, TValue> Partitioned(string what) =>
        hasNewKeys
            ? throw new TopologyException(
                $"{what} after '{stream.Port.Step.Name}' needs all records of a key in one partition, but KeyBy has changed the keys: "
                    + "give KeyBy a name, or call Repartition"
            )
            : stream;

    private RecordStream<TKey, TResult> Look<TRow, TResult>(
        TableDefinition<TKey, TRow> table,
        JoinKind kind,
        Func<TValue, TRow, TResult> joiner
    )
    {
        Graph.CheckOwn(table.Graph);
        var input = Partitioned("a join").Port;
        TableView view = TableView.Latest;
        var joined = LookupJoin.Add(input, kind, static message => message.Key, task => table.Lookup(task, view), joiner, table);
        if (joined.Step.IsDelayed)
        {
            view = TableView.AtRecordTime;
            table.RequestHistory(joined.Step);
        }

        Graph.JoinedTables.UnionWith(table.Roots);
        joined.Step.Reads.Add(table.Step);
        joined.Step.JoinsKeys = true;
        joined.Step.TakesNullKeys = kind == JoinKind.Left;
        stream.Keys.AgreeWith(table.Keys);
        return With(joined);
    }

    private RecordStream<TKey, TResult> Look<TRowKey, TRow, TResult>(
        GlobalTable<TRowKey, TRow> table,
        JoinKind kind,
        Func<TKey, TValue, TRowKey?> keySelector,
        Func<TValue, TRow, TResult> joiner
    )
    {
        Graph.CheckOwn(table.Graph);
        var joined = LookupJoin.Add<TKey, TValue, TRowKey, TRow, TResult>(
            stream.Port,
            kind,
            message => new(keySelector(message.Key.Value, message.Value.Value)),
            table.Lookup,
            joiner
        );
        joined.Step.TakesNullKeys = kind == JoinKind.Left;
        joined.Step.GlobalReads.Add(table.Store.Definition);
        return With(joined);
    }

    private RecordStream<TKey, TResult> Pair<TOther, TResult>(
        RecordStream<TKey, TOther> other,
        JoinKind kind,
        JoinWindow window,
        Func<TValue, TOther, TResult> joiner,
        string name,
        TimeSpan? idle
    )
    {
        var streams = (Partitioned("a join"), other.Partitioned("a join"));
        return With(StreamJoin<TKey, TValue, TOther, TResult>.Add(streams, kind, window, joiner, name, EpochTime.ToIdleMs(idle)));
    }
}
