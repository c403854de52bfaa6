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
        IReadOnlySet<Step>? roots = null
    )
    {
        Step step = input.Graph.Add("table", name, input.Step);
        var stored = StoredTable<TKey, TValue>.ByKey(step, name, keys, values, roots);
        step.Wire = node =>
        {
            (RowCache<TKey, TValue> rows, Func<TKey, ByteWriter> write) = (stored.Rows(node.Task), stored.NewKeyWriter());
            node.Listen(input, message =>
            {
                if (message.Key.HasValue)
                    rows.WriteThrough(write(message.Key.Value).Memory, message.Key.Value, message.Value, message.TimeMs);
                else
                    node.Report(IncidentKind.NullKeyOrValue);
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
        Func<Maybe<TResult>, TValue, StateCodec<TResult>, Maybe<TResult>> add
    )
    {
        Step step = input.Graph.Add("aggregate", name, input.Step);
        var stored = StoredTable<TKey, TResult>.ByKey(step, name, keys, results);
        step.Wire = node =>
        {
            (RowCache<TKey, TResult> rows, Func<TKey, ByteWriter> write) = (stored.Rows(node.Task), stored.NewKeyWriter());
            node.Listen(input, message =>
            {
                if (!message.Key.HasValue || !message.Value.HasValue)
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                var row = rows.Find(write(message.Key.Value).Span, message.Key.Value);
                long timeMs = row.Value.HasValue ? Math.Max(row.TimeMs, message.TimeMs) : message.TimeMs;
                rows.Set(row, add(row.Value, message.Value.Value, rows.Values), timeMs);
            });
        };
        return stored.Table;
    }

    /// <summary>Sends each change of a row to the group that it leaves and to the one that it joins; as one record if they are the same.</summary>
    public static Port<Message<TGroup, Change<TValue>>> Regroup<TKey, TValue, TGroup>(
        TableDefinition<TKey, TValue> table,
        Func<TKey, TValue, TGroup> groupOf,
        string name,
        SerdeChoice<TGroup> groups
    )
    {
        table.RequireExactOld($"GroupBy '{name}'");
        string topic = table.Graph.RepartitionTopic(name);
        BoundSerde<TGroup> bound = table.Graph.Bind(groups, topic, Client.Serialization.RecordPart.Key, isInternal: true);
        var changes = table.Updates.Then<Message<TGroup, Change<TValue>>>("regroup", name, (node, output) =>
        {
            (StateCodec<TGroup> first, StateCodec<TGroup> second) = (new(bound, node.Name), new(bound, node.Name));
            return update =>
            {
                Maybe<TGroup> left = update.Old.HasValue ? new(groupOf(update.Key, update.Old.Value)) : default;
                Maybe<TGroup> joined = update.New.HasValue ? new(groupOf(update.Key, update.New.Value)) : default;
                bool stays =
                    left.HasValue && joined.HasValue && first.Write(left.Value).Span.SequenceEqual(second.Write(joined.Value).Span);
                if (left.HasValue)
                    output.Send(new(left, new(new Change<TValue>(stays ? update.New : default, update.Old)), update.TimeMs));
                if (joined.HasValue && !stays)
                    output.Send(new(joined, new(new Change<TValue>(update.New, default)), update.TimeMs));
            };
        });
        var values = new WrappedChoice<TValue, Change<TValue>>(table.Values, static inner => new ChangeSerde<TValue>(inner));
        return table.Graph.Through(changes, topic, groups, values);
    }
}
