using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>A table while the topology is built: its changes, and how a task looks up its rows.</summary>
internal sealed class TableDefinition<TKey, TValue>
{
    public required Port<Update<TKey, TValue>> Updates { get; init; }

    public required SerdeChoice<TKey> Keys { get; init; }

    public required SerdeChoice<TValue> Values { get; init; }

    /// <summary>Gets what returns the lookup of a task.</summary>
    public required Func<TaskContext, TableView, Func<TKey, Row<TValue>>> Lookup { get; init; }

    /// <summary>Gets what makes the updates carry old values, which costs a read of the store for each.</summary>
    public required Action RequestOld { get; init; }

    /// <summary>Gets the tables whose changes reach this one at once.</summary>
    public required IReadOnlySet<Step> Roots { get; init; }

    /// <summary>
    /// Gets whether this comes from a join whose sides have a common root. One change then arrives on both sides, and each arrival sees the
    /// new row of the other side. The last new value is right, but the old values are not.
    /// </summary>
    public bool HasInexactOld { get; init; }

    public Step Step => Updates.Step;

    public Graph Graph => Updates.Graph;

    /// <summary>Requests old values for an operator that gives wrong results without exact ones.</summary>
    public void RequireExactOld(string what)
    {
        if (HasInexactOld)
            throw new TopologyException($"{what} follows a join of a table with itself: call Materialize on the result of that join");
        RequestOld();
    }

    public TableDefinition<TKey, TValue> Where(Func<TKey, TValue, bool> predicate)
    {
        RequestOld();
        return Derive("where", Values, (key, value) => predicate(key, value) ? new Maybe<TValue>(value) : default, !HasInexactOld);
    }

    public TableDefinition<TKey, TResult> Select<TResult>(Func<TKey, TValue, TResult?> selector) =>
        Derive("select", new SerdeChoice<TResult>(Values.Origin), (key, value) => new Maybe<TResult>(selector(key, value)), false);

    private TableDefinition<TKey, TResult> Derive<TResult>(
        string kind,
        SerdeChoice<TResult> values,
        Func<TKey, TValue, Maybe<TResult>> map,
        bool dropsRepeatedDeletions
    )
    {
        Maybe<TResult> Map(TKey key, Maybe<TValue> value) => value.HasValue ? map(key, value.Value) : default;

        return new()
        {
            Updates = Updates.Then<Update<TKey, TResult>>(kind, output => update =>
                {
                    (Maybe<TResult> now, Maybe<TResult> old) = (Map(update.Key, update.New), Map(update.Key, update.Old));
                    if (now.HasValue || old.HasValue || !dropsRepeatedDeletions)
                        output.Send(new(update.Key, now, old, update.TimeMs));
                }),
            Keys = Keys,
            Values = values,
            Lookup = (task, view) =>
            {
                Func<TKey, Row<TValue>> find = Lookup(task, view);
                return key =>
                {
                    Row<TValue> row = find(key);
                    return new Row<TResult>(Map(key, row.Value), row.TimeMs);
                };
            },
            RequestOld = RequestOld,
            Roots = Roots,
            HasInexactOld = HasInexactOld,
        };
    }
}

/// <summary>A table with a store of its own.</summary>
internal sealed class StoredTable<TKey, TValue>
{
    private readonly StoreDefinition store;
    private readonly Func<StateCodec<TValue>> newValueCodec;
    private bool sendsOld;

    /// <summary>Gives a store to a step.</summary>
    /// <param name="step">The step that writes the store.</param>
    /// <param name="store">The store.</param>
    /// <param name="serdes">The serializers for topics after the table.</param>
    /// <param name="newValueCodec">Creates the codec of the stored values.</param>
    /// <param name="newKeyWriter">Creates what returns the key of a row in the changelog.</param>
    /// <param name="roots">The roots, if the rows are those of another table.</param>
    public StoredTable(
        Step step,
        StoreDefinition store,
        (SerdeChoice<TKey> Keys, SerdeChoice<TValue> Values) serdes,
        Func<StateCodec<TValue>> newValueCodec,
        Func<Func<TKey, ByteWriter>> newKeyWriter,
        IReadOnlySet<Step>? roots = null
    )
    {
        (this.store, this.newValueCodec, NewKeyWriter) = (store, newValueCodec, newKeyWriter);
        step.Stores.Add(store);
        Table = new()
        {
            Updates = new Port<Update<TKey, TValue>>(step),
            Keys = serdes.Keys,
            Values = serdes.Values,
            Lookup = (task, view) =>
            {
                (RowCache<TKey, TValue> rows, Func<TKey, ByteWriter> write) = (Rows(task), newKeyWriter());
                return key => rows.Get(write(key).Span, key, view);
            },
            RequestOld = () => sendsOld = true,
            Roots = roots ?? new HashSet<Step> { step },
        };
    }

    public TableDefinition<TKey, TValue> Table { get; }

    public Func<Func<TKey, ByteWriter>> NewKeyWriter { get; }

    public static StoredTable<TKey, TValue> ByKey(
        Step step,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values,
        IReadOnlySet<Step>? roots = null
    )
    {
        TypedStore<TKey, TValue> typed = step.Graph.KeyValueStore(name, keys, values);
        return new(step, typed.Definition, (keys, values), typed.NewValueCodec, () => typed.NewKeyCodec().Write, roots);
    }

    /// <summary>Returns the rows of a task. The step calls this first, so that its cache is flushed before those of later steps.</summary>
    public RowCache<TKey, TValue> Rows(TaskContext task) =>
        task.Shared(this, () => new RowCache<TKey, TValue>(task, store, newValueCodec(), task.Outlet(Table.Updates), sendsOld));
}
