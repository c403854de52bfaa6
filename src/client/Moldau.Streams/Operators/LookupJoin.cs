using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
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
        Func<TValue, TRow, TResult> joiner,
        TableDefinition<TRowKey, TRow>? table = null
    ) => input.Then<Message<TKey, TResult>>(kind == JoinKind.Inner ? "join" : "left-join", null, (node, output) =>
        {
            var rows = new RowFinder<TRowKey, TRow>(node, lookup(node.Task), table, takesLaterRows: kind == JoinKind.Inner);
            return message =>
            {
                Maybe<TRowKey> key = message.Value.HasValue ? keyOf(message) : default;
                if (!message.Value.HasValue || (!key.HasValue && kind == JoinKind.Inner))
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                Maybe<TRow> row = key.HasValue ? rows.Find(key.Value, message.TimeMs) : default;
                if (row.HasValue || kind == JoinKind.Left)
                    output.Send(message.With(joiner(message.Value.Value, row.Value)));
            };
        });
}

/// <summary>
/// Finds the row of a record's time. If its key has had none yet, a later row may have been written before the record, by a producer with another
/// clock, or may have replaced one that compaction has removed. An inner join takes it, because it would lose the record otherwise.
/// </summary>
internal sealed class RowFinder<TKey, TRow>
{
    private readonly Node node;
    private readonly TaskContext task;
    private readonly Func<TKey, Row<TRow>> find;
    private readonly Func<TKey, Row<TRow>>? findAhead;
    private readonly ITableRepair<TKey>[] repairs;
    private readonly bool takesLaterRows;
    private readonly MissedRows<TKey>? missed;

    /// <summary>Initializes the lookups of a task.</summary>
    /// <param name="node">The join.</param>
    /// <param name="find">Returns the row of a key at <see cref="TaskContext.LookupTimeMs"/>.</param>
    /// <param name="table">The table; null for a global one.</param>
    /// <param name="takesLaterRows">Whether the join is an inner one.</param>
    public RowFinder(Node node, Func<TKey, Row<TRow>> find, TableDefinition<TKey, TRow>? table, bool takesLaterRows)
    {
        (this.node, task, this.find, this.takesLaterRows) = (node, node.Task, find, takesLaterRows);
        findAhead = table?.Lookup(task, TableView.Ahead);
        repairs = [.. (table?.Topics ?? []).Select(topic => node.Task.SourceOf(topic)?.Repair).OfType<ITableRepair<TKey>>()];
        foreach (ITableRepair<TKey> repair in repairs)
            repair.IsJoined = true;

        // Aggregates and joins by foreign key follow their input regardless of time.
        if (table is null || !table.Roots.All(static root => root.Kind == "table"))
            return;
        missed = new MissedRows<TKey>();
        node.Listen(table.Updates, update =>
        {
            if (update.New.HasValue && missed.Remove(update.Key, update.TimeMs))
                node.Report(IncidentKind.LateRow);
        });
    }

    public Maybe<TRow> Find(TKey key, long timeMs)
    {
        (task.LookupTimeMs, task.LaterRowMs) = (timeMs, -1);
        Maybe<TRow> row = find(key).Value;
        bool isInGap = false;
        foreach (ITableRepair<TKey> repair in repairs)
            isInGap |= timeMs < repair.IncompleteUntilMs;
        if (isInGap || (!row.HasValue && task.LaterRowMs >= 0))
            row = Complete(key, timeMs, row, isInGap);
        if (!row.HasValue)
            missed?.Add(key, timeMs);
        return row;
    }

    private Maybe<TRow> Complete(TKey key, long timeMs, Maybe<TRow> row, bool isInGap)
    {
        Maybe<TRow> later = default;
        bool isOlder = !row.HasValue && task.LaterRowMs >= 0;
        if (isOlder)
        {
            // After compaction the first row that is left is the closest. Otherwise the clocks differ, and the current one is.
            task.LookupTimeMs = isInGap ? task.LaterRowMs : EpochTime.MaxMs;
            later = find(key).Value;
        }

        if (!row.HasValue && !later.HasValue && isInGap && Array.Exists(repairs, repair => repair.HasUpcoming(key)))
            later = findAhead!(key).Value;
        foreach (ITableRepair<TKey> repair in repairs)
        {
            if (timeMs < repair.IncompleteUntilMs)
                repair.Review(timeMs, row.HasValue, hasLaterRow: isOlder || later.HasValue);
        }

        if (isOlder || later.HasValue)
            node.Report(IncidentKind.OlderThanRow);
        return later.HasValue && takesLaterRows ? later : row;
    }
}
