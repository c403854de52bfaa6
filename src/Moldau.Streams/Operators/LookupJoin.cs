using Moldau.Streams.Contract;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>Joins each record of a stream with the row that a table or a global table has at that moment.</summary>
internal static class LookupJoin
{
    public static Port<Message<TKey, TResult>> Add<TKey, TValue, TRowKey, TRow, TResult>(
        Port<Message<TKey, TValue>> input,
        JoinKind kind,
        Func<Message<TKey, TValue>, Maybe<TRowKey>> keyOf,
        Func<TaskContext, Func<TRowKey, Row<TRow>>> lookup,
        Func<TValue, TRow, TResult> joiner
    ) => input.Then<Message<TKey, TResult>>(kind == JoinKind.Inner ? "join" : "left-join", null, (node, output) =>
        {
            Func<TRowKey, Row<TRow>> find = lookup(node.Task);
            return message =>
            {
                Maybe<TRowKey> key = message.Value.HasValue ? keyOf(message) : default;
                if (!message.Value.HasValue || (!key.HasValue && kind == JoinKind.Inner))
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                (node.Task.LookupTimeMs, node.Task.LaterRowMs) = (message.TimeMs, -1);
                Maybe<TRow> row = key.HasValue ? find(key.Value).Value : default;
                if (!row.HasValue && node.Task.LaterRowMs >= 0)
                {
                    node.Report(IncidentKind.OlderThanRow);

                    // The row may have been written before the record, by a producer with another clock, or may have replaced one that
                    // compaction has removed. An inner join would lose the record.
                    node.Task.LookupTimeMs = node.Task.LaterRowMs;
                    row = kind == JoinKind.Inner ? find(key.Value).Value : row;
                }

                if (row.HasValue || kind == JoinKind.Left)
                    output.Send(message.With(joiner(message.Value.Value, row.Value)));
            };
        });
}
