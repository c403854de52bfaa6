using Moldau.Streams.Formats;
using Moldau.Streams.Operators;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams;

/// <summary>Represents the rows of a table in groups. When a row changes, its old value is subtracted and its new value is added.</summary>
/// <typeparam name="TKey">The type of the keys of the groups.</typeparam>
/// <typeparam name="TValue">The type of the rows.</typeparam>
public sealed class GroupedTable<TKey, TValue>
{
    private readonly Port<Message<TKey, Change<TValue>>> changes;
    private readonly SerdeChoice<TKey> keys;

    internal GroupedTable(Port<Message<TKey, Change<TValue>>> changes, SerdeChoice<TKey> keys) =>
        (this.changes, this.keys) = (changes, keys);

    /// <summary>Counts the rows of each group. A group that has lost all its rows stays, with 0.</summary>
    /// <param name="name">The name of the store.</param>
    public Table<TKey, long> Count(string name) => Aggregate(name, 0L, static (count, _) => count + 1, static (count, _) => count - 1);

    /// <summary>Accumulates the rows of each group, beginning with a seed.</summary>
    /// <param name="name">The name of the store.</param>
    /// <param name="seed">The first result. Each group gets its own copy, which the serializer makes.</param>
    /// <param name="add">Returns the result with a row. It may change the accumulator in place and return it.</param>
    /// <param name="subtract">Returns the result without a row. Null deletes the group.</param>
    public Table<TKey, TResult> Aggregate<TResult>(
        string name,
        TResult seed,
        Func<TResult, TValue, TResult> add,
        Func<TResult, TValue, TResult?> subtract
    ) =>
        new(
            TableSteps.AggregateRows<TKey, TValue, TResult>(changes, name, keys, new() { Seed = seed }, Fold.From(seed, add).Add, subtract)
        );
}
