using Moldau.Streams.Formats;
using Moldau.Streams.Operators;
using Moldau.Streams.Tasks;

namespace Moldau.Streams;

/// <summary>Represents the current value of each key. A table can feed any number of operators.</summary>
/// <remarks>Delegates are also called for old values and for lookups, so they must give the same result for the same arguments.</remarks>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public class Table<TKey, TValue>
{
    internal Table(TableDefinition<TKey, TValue> definition) => Definition = definition;

    internal TableDefinition<TKey, TValue> Definition { get; }

    /// <summary>Keeps the rows that meet a condition. A row that no longer does is deleted.</summary>
    public Table<TKey, TValue> Where(Func<TValue, bool> predicate) => Where((_, value) => predicate(value));

    /// <inheritdoc cref="Where(Func{TValue, bool})"/>
    public Table<TKey, TValue> Where(Func<TKey, TValue, bool> predicate) => new(Definition.Where(predicate));

    /// <summary>Replaces the value of each row. A null result deletes the row.</summary>
    public Table<TKey, TResult> Select<TResult>(Func<TValue, TResult?> selector) => Select<TResult>((_, value) => selector(value));

    /// <inheritdoc cref="Select{TResult}(Func{TValue, TResult})"/>
    public Table<TKey, TResult> Select<TResult>(Func<TKey, TValue, TResult?> selector) => new(Definition.Select(selector));

    /// <summary>Keeps the rows in a store of their own, for queries. Filters, projections and joins by key have none otherwise.</summary>
    /// <param name="name">The name of the store.</param>
    public Table<TKey, TValue> Materialize(string name) =>
        new(TableSteps.Latest(Changes(), name, Definition.Keys, Definition.Values, Definition.Lineage, Definition.Roots));

    /// <summary>Returns the changes of the rows, with a tombstone for each deletion. An aggregate skips results that it replaces before a commit.</summary>
    public RecordStream<TKey, TValue> ToStream() => new(Changes(), Definition.Keys, Definition.Values) { Lineage = Definition.Lineage };

    /// <summary>Groups the rows by a new key, for an aggregate that follows their changes. Leaves out rows whose new key is null.</summary>
    /// <param name="keySelector">Returns the key of the group.</param>
    /// <param name="name">The name of the repartition topic.</param>
    public GroupedTable<TNewKey, TValue> GroupBy<TNewKey>(Func<TValue, TNewKey?> keySelector, string name) =>
        GroupBy<TNewKey>((_, value) => keySelector(value), name);

    /// <inheritdoc cref="GroupBy{TNewKey}(Func{TValue, TNewKey}, string)"/>
    public GroupedTable<TNewKey, TValue> GroupBy<TNewKey>(Func<TKey, TValue, TNewKey?> keySelector, string name)
    {
        var keys = new SerdeChoice<TNewKey>();
        return new(Regrouping<TKey, TValue, TNewKey>.Add(Definition, keySelector!, name, keys), keys);
    }

    /// <summary>Joins the rows that have the same key in both tables.</summary>
    public Table<TKey, TResult> Join<TOther, TResult>(Table<TKey, TOther> other, Func<TValue, TOther, TResult> resultSelector) =>
        ByKey(other, JoinKind.Inner, resultSelector);

    /// <summary>Joins each row with the row of its key in another table, or with the default of its type if there is none.</summary>
    public Table<TKey, TResult> LeftJoin<TOther, TResult>(Table<TKey, TOther> other, Func<TValue, TOther?, TResult> resultSelector) =>
        ByKey(other, JoinKind.Left, resultSelector);

    /// <summary>Returns a row for each key of either table. A missing side is the default of its type.</summary>
    public Table<TKey, TResult> OuterJoin<TOther, TResult>(Table<TKey, TOther> other, Func<TValue?, TOther?, TResult> resultSelector) =>
        ByKey(other, JoinKind.Outer, resultSelector);

    /// <summary>Joins each row with the row of another table that it refers to. The result follows the changes of both, and keeps these keys.</summary>
    /// <param name="other">The other table, which may have another number of partitions.</param>
    /// <param name="foreignKeySelector">Returns the key in the other table; null if the row refers to none.</param>
    /// <param name="resultSelector">Returns the result.</param>
    /// <param name="name">The name of the store of the results, from which those of a second store and two topics are derived.</param>
    public Table<TKey, TResult> Join<TOtherKey, TOther, TResult>(
        Table<TOtherKey, TOther> other,
        Func<TValue, TOtherKey?> foreignKeySelector,
        Func<TValue, TOther, TResult> resultSelector,
        string name
    ) => ByForeignKey(other, JoinKind.Inner, (_, value) => foreignKeySelector(value), resultSelector, name);

    /// <inheritdoc cref="Join{TOtherKey, TOther, TResult}(Table{TOtherKey, TOther}, Func{TValue, TOtherKey}, Func{TValue, TOther, TResult}, string)"/>
    public Table<TKey, TResult> Join<TOtherKey, TOther, TResult>(
        Table<TOtherKey, TOther> other,
        Func<TKey, TValue, TOtherKey?> foreignKeySelector,
        Func<TValue, TOther, TResult> resultSelector,
        string name
    ) => ByForeignKey(other, JoinKind.Inner, foreignKeySelector, resultSelector, name);

    /// <summary>Joins each row with the row of another table that it refers to, or with the default of its type if there is none.</summary>
    /// <inheritdoc cref="Join{TOtherKey, TOther, TResult}(Table{TOtherKey, TOther}, Func{TValue, TOtherKey}, Func{TValue, TOther, TResult}, string)"/>
    public Table<TKey, TResult> LeftJoin<TOtherKey, TOther, TResult>(
        Table<TOtherKey, TOther> other,
        Func<TValue, TOtherKey?> foreignKeySelector,
        Func<TValue, TOther?, TResult> resultSelector,
        string name
    ) => ByForeignKey(other, JoinKind.Left, (_, value) => foreignKeySelector(value), resultSelector, name);

    /// <inheritdoc cref="LeftJoin{TOtherKey, TOther, TResult}(Table{TOtherKey, TOther}, Func{TValue, TOtherKey}, Func{TValue, TOther, TResult}, string)"/>
    public Table<TKey, TResult> LeftJoin<TOtherKey, TOther, TResult>(
        Table<TOtherKey, TOther> other,
        Func<TKey, TValue, TOtherKey?> foreignKeySelector,
        Func<TValue, TOther?, TResult> resultSelector,
        string name
    ) => ByForeignKey(other, JoinKind.Left, foreignKeySelector, resultSelector, name);

    private Topologies.Port<Message<TKey, TValue>> Changes() =>
        Definition.Updates.Then<Message<TKey, TValue>>("changes", output => update =>
            {
                if (!update.IsUnchanged)
                    output.Send(new(new(update.Key), update.New, update.TimeMs));
            });

    private Table<TKey, TResult> ByKey<TOther, TResult>(Table<TKey, TOther> other, JoinKind kind, Func<TValue, TOther, TResult> joiner) =>
        new(new TableJoin<TKey, TValue, TOther, TResult>(Definition, other.Definition, kind, joiner).Add());

    private Table<TKey, TResult> ByForeignKey<TOtherKey, TOther, TResult>(
        Table<TOtherKey, TOther> other,
        JoinKind kind,
        Func<TKey, TValue, TOtherKey?> foreignKeyOf,
        Func<TValue, TOther, TResult> joiner,
        string name
    ) =>
        new(
            new ForeignKeyJoin<TKey, TValue, TOtherKey, TOther, TResult>(
                Definition,
                other.Definition,
                foreignKeyOf,
                joiner,
                kind,
                name
            ).Table
        );
}
