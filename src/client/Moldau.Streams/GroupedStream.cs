using Moldau.Streams.Formats;
using Moldau.Streams.Operators;

namespace Moldau.Streams;

/// <summary>Represents records that are grouped by their keys. Aggregates drop records without a key or a value.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class GroupedStream<TKey, TValue>
{
    private readonly StreamDefinition<TKey, TValue> stream;

    internal GroupedStream(StreamDefinition<TKey, TValue> stream) => this.stream = stream;

    /// <summary>Counts the records of each key.</summary>
    /// <param name="name">The name of the store.</param>
    public Table<TKey, long> Count(string name) => Add(name, Fold.Count<TValue>(), new());

    /// <summary>Accumulates the values of each key, beginning with the first.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="combine">Combines the result so far with the next value.</param>
    public Table<TKey, TValue> Aggregate(string name, Func<TValue, TValue, TValue> combine) =>
        Add(name, Fold.Reduce(combine), stream.Values);

    /// <summary>Accumulates the values of each key, beginning with a seed.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="seed">The first result. Each key gets its own copy, which the serializer makes.</param>
    /// <param name="add">Returns the next result. It may change the accumulator in place and return it. Null deletes the key.</param>
    public Table<TKey, TResult> Aggregate<TResult>(string name, TResult seed, Func<TResult, TValue, TResult?> add) =>
        Add(name, Fold.From<TValue, TResult>(seed, add!), new() { Seed = seed });

    /// <summary>Divides the records of each key into tumbling, hopping or sliding windows.</summary>
    public WindowedStream<TKey, TValue> Window(TimeWindows windows) => new(stream, windows.Definition);

    /// <summary>Divides the records of each key into sessions.</summary>
    public SessionStream<TKey, TValue> Window(SessionWindows sessions) => new(stream, sessions.Definition);

    private Table<TKey, TResult> Add<TResult>(string name, Fold<TValue, TResult> fold, SerdeChoice<TResult> results) =>
        new(TableSteps.Aggregate<TKey, TValue, TResult>(stream.Port, name, stream.Keys, results, fold.Add));
}
