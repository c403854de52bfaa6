using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>Adds the steps that keep one value for each key.</summary>
internal static class TableSteps
{
    /// <summary>Keeps the latest value of each key.</summary>
    public static TableDefinition<TKey, TValue> Latest<TKey, TValue>(
        Port<Message<TKey, TValue>> input,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values,
        Lineage<TKey, TValue>? lineage,
        IReadOnlySet<Step>? roots = null
    )
    {
        name = input.Graph.Versions.Apply(name);
        Step step = input.Graph.Add("table", name, input.Step);
        var stored = StoredTable<TKey, TValue>.ByKey(step, name, keys, values, roots, lineage);
        stored.CanKeepHistory = true;
        if (lineage is null)
            input.Graph.TablesWithoutLineage.Add(step);
        input.Graph.TableTopics.UnionWith(lineage?.Topics ?? []);

        // Rows expire only with those that they are copies of. ToTable and aggregates without windows keep theirs, whatever their keys are.
        step.HasClock = keys.Expiry is not null && roots is not null && roots.All(static root => root.HasClock);
        step.Wire = node =>
        {
            (RowCache<TKey, TValue> rows, Func<TKey, ByteWriter> write) = (stored.Rows(node.Task), stored.NewKeyWriter());
            TableHistory? history = stored.History(node.Task);
            stored.AttachRepair(node.Task);
            WindowSweep<TKey, TValue>? sweep = step.HasClock ? new(node, rows, stored.KeyCodec!(), keys.Expiry!.Value) : null;
            RowOrder<TKey>? order = roots is null ? RowOrder<TKey>.IfNeeded(node, rows.Store) : null;
            node.Listen(input, message =>
            {
                if (!message.Key.HasValue)
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                ByteWriter key = write(message.Key.Value);
                order?.Check(message, key.Span);
                history?.Keep(rows.Store, key.Span, Math.Max(message.TimeMs, message.Value.HasValue ? 0 : node.Task.DeletionMs));
                rows.WriteThrough(key.Memory, message.Key.Value, message.Value, message.TimeMs);
                sweep?.Continue(message.TimeMs);
            });
        };
        return stored.Table;
    }

    /// <summary>Keeps the result of a function of the previous result and each record. Its time is the highest of these records.</summary>
    public static TableDefinition<TKey, TResult> Aggregate<TKey, TValue, TResult>(
        Port<Message<TKey, TValue>> input,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TResult> results,
        Addition<TValue, TResult> add
    ) => Keep<TKey, TValue, TResult>(input, name, keys, results, (node, rows) =>
        {
            var accumulator = new Accumulator<TKey, TValue, TResult>(node, rows, add, sharesInput: false);
            return (row, value, timeMs) => rows.Set(row, accumulator.Add(row, value), timeMs);
        });

    /// <summary>Keeps the result of the rows in each group. A row that cannot be added is not subtracted either.</summary>
    public static TableDefinition<TKey, TResult> AggregateRows<TKey, TValue, TResult>(
        Port<Message<TKey, Change<TValue>>> changes,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TResult> results,
        Addition<TValue, TResult> add,
        Func<TResult, TValue, TResult?> subtract
    )
    {
        TableDefinition<TKey, TResult> table = Keep<TKey, Change<TValue>, TResult>(changes, name, keys, results, (node, rows) =>
            new RowAggregate<TKey, TValue, TResult>(node, rows, add, subtract).Apply
        );
        (table.Step.Regrouping, table.Step.Variant) = (changes.Step.Writer, "regrouped aggregate");
        return table;
    }

    private static TableDefinition<TKey, TResult> Keep<TKey, TValue, TResult>(
        Port<Message<TKey, TValue>> input,
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TResult> results,
        Func<Node, RowCache<TKey, TResult>, Action<RowCache<TKey, TResult>.CachedRow, TValue, long>> create
    )
    {
        name = input.Graph.Versions.Apply(name);
        Step step = input.Graph.Add("aggregate", name, input.Step);
        var stored = StoredTable<TKey, TResult>.ByKey(step, name, keys, results);
        step.Wire = node =>
        {
            (RowCache<TKey, TResult> rows, Func<TKey, ByteWriter> write) = (stored.CachedRows(node), stored.NewKeyWriter());
            var apply = create(node, rows);
            node.Listen(input, message =>
            {
                if (!message.Key.HasValue || !message.Value.HasValue)
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                var row = rows.Find(write(message.Key.Value).Span, message.Key.Value);
                apply(row, message.Value.Value, row.Value.HasValue ? Math.Max(row.TimeMs, message.TimeMs) : message.TimeMs);
            });
        };
        return stored.Table;
    }
}
