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

    /// <summary>Gets what makes the tables keep their replaced rows for a join whose records can be delayed.</summary>
    public required Action<Step> RequestHistory { get; init; }

    /// <summary>Gets the tables whose changes reach this one at once.</summary>
    public required IReadOnlySet<Step> Roots { get; init; }

    /// <summary>Gets the input topics whose records become its rows, key by key and within the task.</summary>
    public required IReadOnlyList<string> Topics { get; init; }

    /// <summary>
    /// Gets whether this comes from a join whose sides have a common root. One change then arrives on both sides, and each arrival sees the
    /// new row of the other side. The last new value is right, but the old values are not.
    /// </summary>
    public bool HasInexactOld { get; init; }

    public Step Step => Updates.Step;

    public Graph Graph => Updates.Graph;

    /// <summary>Gets the lineage of its changes; null if no input topic gives its rows.</summary>
    public Lineage<TKey, TValue>? Lineage => Topics.Count == 0 ? null : new(Topics, (task, receive) =>
            {
                Func<TKey, Row<TValue>> find = Lookup(task, TableView.Ahead);
                return key => receive(new(new(key), find(key).Value, task.LookupTimeMs));
            });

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
        Func<(TKey Key, Maybe<TValue> Value), Maybe<TResult>> mapRow = row => row.Value.HasValue ? map(row.Key, row.Value.Value) : default;

        return new()
        {
            Updates = Updates.Then<Update<TKey, TResult>>(kind, null, (node, output) =>
            {
                bool feedsRegrouping = node.Step.FeedsRegrouping;
                return update =>
                {
                    Maybe<TResult> now = node.MapRow((update.Key, update.New), mapRow, isNew: !update.IsUnchanged);
                    Maybe<TResult> old = node.MapRow((update.Key, update.Old), mapRow, isNew: false);
                    bool isUnchanged = update.IsUnchanged || (dropsRepeatedDeletions && !now.HasValue && !old.HasValue);
                    if (!isUnchanged || feedsRegrouping)
                        output.Send(new(update.Key, now, old, update.TimeMs) { IsUnchanged = isUnchanged });
                };
            }),
            Keys = Keys,
            Values = values,
            Lookup = (task, view) =>
            {
                Func<TKey, Row<TValue>> find = Lookup(task, view);
                return key =>
                {
                    Row<TValue> row = find(key);
                    return new Row<TResult>(task.MapRow((key, row.Value), mapRow), row.TimeMs);
                };
            },
            RequestOld = RequestOld,
            RequestHistory = RequestHistory,
            Roots = Roots,
            Topics = Topics,
            HasInexactOld = HasInexactOld,
        };
    }
}

/// <summary>A table with a store of its own.</summary>
internal sealed class StoredTable<TKey, TValue>
{
    // A commit waits for the calls of all changed rows, so a cache before calls holds only so many for each one that runs at a time.
    private const int ChangedRowsPerCall = 16;

    private readonly StoreDefinition store;
    private readonly Func<StateCodec<TValue>> newValueCodec;
    private readonly Lineage<TKey, TValue>? lineage;
    private StoreDefinition? history;
    private bool sendsOld;

    /// <summary>Gives a store to a step.</summary>
    /// <param name="step">The step that writes the store.</param>
    /// <param name="store">The store.</param>
    /// <param name="serdes">The serializers for topics after the table.</param>
    /// <param name="newValueCodec">Creates the codec of the stored values.</param>
    /// <param name="newKeyWriter">Creates what returns the key of a row in the changelog.</param>
    /// <param name="roots">The roots, if the rows are those of another table.</param>
    /// <param name="lineage">The lineage of the records, if each one becomes a row.</param>
    public StoredTable(
        Step step,
        StoreDefinition store,
        (SerdeChoice<TKey> Keys, SerdeChoice<TValue> Values) serdes,
        Func<StateCodec<TValue>> newValueCodec,
        Func<Func<TKey, ByteWriter>> newKeyWriter,
        IReadOnlySet<Step>? roots = null,
        Lineage<TKey, TValue>? lineage = null
    )
    {
        (this.store, this.newValueCodec, NewKeyWriter, this.lineage) = (store, newValueCodec, newKeyWriter, lineage);
        step.Stores.Add(store);
        Table = new()
        {
            Updates = new Port<Update<TKey, TValue>>(step),
            Keys = serdes.Keys,
            Values = serdes.Values,
            Lookup = NewLookup,
            RequestOld = () => sendsOld = true,
            RequestHistory = AddHistory,
            Roots = roots ?? new HashSet<Step> { step },
            Topics = lineage?.Topics ?? [],
        };
    }

    public TableDefinition<TKey, TValue> Table { get; }

    public Func<Func<TKey, ByteWriter>> NewKeyWriter { get; }

    /// <summary>Gets what creates the codec of the keys, if the store has no windows.</summary>
    public Func<StateCodec<TKey>>? KeyCodec { get; private init; }

    /// <summary>Gets or sets whether the step writes each change at once, and tells <see cref="History"/> of it.</summary>
    public bool CanKeepHistory { get; set; }

    public static StoredTable<TKey, TValue> ByKey(
        Step step,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values,
        IReadOnlySet<Step>? roots = null,
        Lineage<TKey, TValue>? lineage = null
    )
    {
        TypedStore<TKey, TValue> typed = step.Graph.KeyValueStore(name, keys, values);
        StoredTable<TKey, TValue> table = new(
            step,
            typed.Definition,
            (keys, values),
            typed.NewValueCodec,
            () => typed.NewKeyCodec().Write,
            roots,
            lineage
        )
        {
            KeyCodec = typed.NewKeyCodec,
        };
        step.SendRows = table.SendRows;
        return table;
    }

    /// <summary>Returns the rows of a task. The step calls this first, so that its cache is flushed before those of later steps.</summary>
    public RowCache<TKey, TValue> Rows(TaskContext task) =>
        task.Shared(this, () => new RowCache<TKey, TValue>(task, store, newValueCodec(), task.Outlet(Table.Updates), sendsOld));

    /// <summary>Returns the rows for an aggregate, whose changes wait in the cache.</summary>
    public RowCache<TKey, TValue> CachedRows(Node node)
    {
        RowCache<TKey, TValue> rows = Rows(node.Task);
        node.Hold(() => rows.EarliestChangeMs);
        if (node.Step.Downstream().Min(static step => step.Parallel) is { } parallel)
            rows.ChangedRowsMax = (int)Math.Min((long)ChangedRowsPerCall * parallel, int.MaxValue);
        return rows;
    }

    /// <summary>Returns the replaced rows of a task; null if no join needs them.</summary>
    public TableHistory? History(TaskContext task) =>
        history is null || task.Lacks(history) ? null : task.Shared(history, () => new TableHistory(task, history));

    /// <summary>Has the rows of a task rebuilt after compaction, if they come from an input topic.</summary>
    public void AttachRepair(TaskContext task) =>
        lineage?.Attach?.Invoke(task, new RepairedStore<TKey>(Rows(task).Store, KeyCodec!(), store.Topic, lineage.IsOneToOne));

    private IEnumerable<bool> SendRows(TaskContext task)
    {
        (RowCache<TKey, TValue> rows, StateCodec<TKey> keys) = (Rows(task), KeyCodec!());
        foreach (StoredEntry entry in KeyValueLayout.ReadAll(rows.Store.Reader, [], []))
        {
            // Results that were in flight may have changed the row since its page was read.
            if (!rows.Store.TryGet(entry.Key.Span, out StoredValue row))
                continue;
            task.Resume(task.OriginInStore(store.Topic, entry.Key.Span, row.Value.Span, row.TimeMs));
            task.Outlet(Table.Updates).Send(new(keys.Read(entry.Key), new(rows.Values.Read(row.Value)), default, row.TimeMs));
            yield return true;
        }
    }

    private Func<TKey, Row<TValue>> NewLookup(TaskContext task, TableView view)
    {
        (RowCache<TKey, TValue> rows, Func<TKey, ByteWriter> write) = (Rows(task), NewKeyWriter());
        if (view == TableView.Ahead && lineage is not null)
        {
            Row<TValue> found = default;
            Action<TKey> preview = lineage.Preview(task, message => found = new(message.Value, message.TimeMs));
            return key =>
            {
                if (!(found = rows.Get(write(key).Span, key, view)).Value.HasValue)
                    preview(key);
                return found;
            };
        }

        if (view != TableView.AtRecordTime || History(task) is not { } replaced)
            return key => rows.Get(write(key).Span, key, view);
        return key =>
        {
            ByteWriter bytes = write(key);
            Row<TValue> row = rows.Get(bytes.Span, key, view);
            if ((row.Value.HasValue && row.TimeMs <= task.LookupTimeMs) || !replaced.TryFind(bytes.Span, out var old))
                return row;
            if (row.Value.HasValue && !old.HasValue && !replaced.HasChangedBefore(bytes.Span))
                task.LaterRowMs = Math.Max(task.LaterRowMs, replaced.ReplacedAtMs);
            return new(rows.Values.ReadOrNull(old), task.LookupTimeMs);
        };
    }

    private void AddHistory(Step join)
    {
        if (!CanKeepHistory)
            return;
        if (history is null)
        {
            history = join.Graph.Store($"{store.Name}-replaced-rows", TableHistory.NewLayout(), "replaced rows");
            Table.Step.Stores.Add(history);
            join.Graph.Histories[history] = [];
        }

        join.Graph.Histories[history].Add(join);
    }
}
