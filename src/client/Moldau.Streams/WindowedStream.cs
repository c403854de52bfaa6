using Moldau.Streams.Operators;

namespace Moldau.Streams;

/// <summary>Represents records that are grouped by key and by tumbling, hopping or sliding windows.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class WindowedStream<TKey, TValue>
{
    private readonly WindowedInput<TKey, TValue> input;

    internal WindowedStream(StreamDefinition<TKey, TValue> stream, WindowDefinition windows) => input = new(stream, windows);

    /// <summary>Returns the records that the aggregate drops because all their windows have closed. Call it after adding the one aggregate.</summary>
    public RecordStream<TKey, TValue> LateRecords() => input.LateRecords();

    /// <summary>Counts the records of each window. Tombstones count too, except in sliding windows.</summary>
    /// <param name="name">The name of the store.</param>
    public WindowedTable<TKey, long> Count(string name) => input.Aggregate(name, Fold.Count<TValue>(), new());

    /// <summary>Accumulates the values of each window, beginning with the first.</summary>
    /// <inheritdoc cref="GroupedStream{TKey, TValue}.Aggregate(string, Func{TValue, TValue, TValue})"/>
    public WindowedTable<TKey, TValue> Aggregate(string name, Func<TValue, TValue, TValue> combine) =>
        input.Aggregate(name, Fold.Reduce(combine), input.Values);

    /// <summary>Accumulates the values of each window, beginning with a seed.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="seed">The first result. Each window gets its own copy, which the serializer makes.</param>
    /// <param name="add">Returns the next result. It may change the accumulator in place and return it.</param>
    public WindowedTable<TKey, TResult> Aggregate<TResult>(string name, TResult seed, Func<TResult, TValue, TResult> add) =>
        input.Aggregate(name, Fold.From(seed, add), new() { Seed = seed });
}

/// <summary>Represents records that are grouped by key and session.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class SessionStream<TKey, TValue>
{
    private readonly WindowedInput<TKey, TValue> input;

    internal SessionStream(StreamDefinition<TKey, TValue> stream, WindowDefinition sessions) => input = new(stream, sessions);

    /// <summary>Returns the records that the aggregate drops because their session has closed. Call it after adding the one aggregate.</summary>
    public RecordStream<TKey, TValue> LateRecords() => input.LateRecords();

    /// <summary>Counts the records of each session, tombstones too.</summary>
    /// <param name="name">The name of the store.</param>
    public WindowedTable<TKey, long> Count(string name) => input.Aggregate(name, Fold.Count<TValue>(), new());

    /// <summary>Accumulates the values of each session, beginning with the first.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="combine">Combines a result with the next value, and the results of sessions that a record connects.</param>
    public WindowedTable<TKey, TValue> Aggregate(string name, Func<TValue, TValue, TValue> combine) =>
        input.Aggregate(name, Fold.Reduce(combine), input.Values);

    /// <summary>Accumulates the values of each session, beginning with a seed.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="seed">The result of no records. Each session gets its own copy, which the serializer makes.</param>
    /// <param name="add">Returns the next result. It may change the accumulator in place and return it.</param>
    /// <param name="merge">Combines two results. For each record, the sessions near it are merged into the seed, the earliest first.</param>
    public WindowedTable<TKey, TResult> Aggregate<TResult>(
        string name,
        TResult seed,
        Func<TResult, TValue, TResult> add,
        Func<TResult, TResult, TResult> merge
    ) => input.Aggregate(name, Fold.From(seed, add, merge), new() { Seed = seed });
}
