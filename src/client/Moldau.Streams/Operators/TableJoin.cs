using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

internal enum JoinKind
{
    Inner,
    Left,
    Outer,
}

/// <summary>Joins two tables by their keys. It has no store: a change of one side is joined with the row of the other.</summary>
internal sealed class TableJoin<TKey, TLeft, TRight, TResult>(
    TableDefinition<TKey, TLeft> left,
    TableDefinition<TKey, TRight> right,
    JoinKind kind,
    Func<TLeft, TRight, TResult> joiner
)
{
    private readonly bool hasInexactOld = left.HasInexactOld || right.HasInexactOld || left.Roots.Overlaps(right.Roots);
    private bool sendsOld;

    public TableDefinition<TKey, TResult> Add()
    {
        Step step = left.Graph.Add("join-tables", null, left.Step, right.Step);
        step.JoinsKeys = true;
        left.Keys.AgreeWith(right.Keys);
        left.RequestOld();
        right.RequestOld();
        var updates = new Port<Update<TKey, TResult>>(step);
        step.Wire = node =>
        {
            Listen(node, left, right, node.Outlet(updates), kind != JoinKind.Inner, Join);
            Listen(node, right, left, node.Outlet(updates), kind == JoinKind.Outer, (own, other) => Join(other, own));
        };
        return new()
        {
            Updates = updates,
            Keys = left.Keys,
            Values = new SerdeChoice<TResult>(),
            Lookup = Lookup,
            RequestOld = () => sendsOld = true,
            RequestHistory = left.RequestHistory + right.RequestHistory,
            Roots = left.Roots.Union(right.Roots).ToHashSet(),
            Topics = [.. left.Topics.Union(right.Topics)],
            HasInexactOld = hasInexactOld,
        };
    }

    private Maybe<TResult> Join(Maybe<TLeft> first, Maybe<TRight> second)
    {
        bool exists = kind switch
        {
            JoinKind.Inner => first.HasValue && second.HasValue,
            JoinKind.Left => first.HasValue,
            _ => first.HasValue || second.HasValue,
        };
        return exists ? new(joiner(first.Value, second.Value)) : default;
    }

    private void Listen<TOwn, TOther>(
        Node node,
        TableDefinition<TKey, TOwn> own,
        TableDefinition<TKey, TOther> other,
        Outlet<Update<TKey, TResult>> output,
        bool standsAlone,
        Func<Maybe<TOwn>, Maybe<TOther>, Maybe<TResult>> join
    )
    {
        Func<TKey, Row<TOther>> find = other.Lookup(node.Task, TableView.PassedOn);
        Func<(Maybe<TOwn> Own, Maybe<TOther> Other), Maybe<TResult>> joinRows = pair => join(pair.Own, pair.Other);
        bool feedsRegrouping = node.Step.FeedsRegrouping;
        node.Listen(own.Updates, update =>
        {
            Row<TOther> row = find(update.Key);

            // If one change deletes both sides, each finds the other gone, and neither would delete the result.
            bool matters =
                !update.IsUnchanged
                && (row.Value.HasValue || hasInexactOld || (standsAlone && (update.New.HasValue || update.Old.HasValue)));
            if (!matters && !feedsRegrouping)
                return;
            long timeMs = row.Value.HasValue ? Math.Max(update.TimeMs, row.TimeMs) : update.TimeMs;
            Maybe<TResult> now = node.MapRow((update.New, row.Value), joinRows, isNew: matters);
            Maybe<TResult> old = sendsOld ? node.MapRow((update.Old, row.Value), joinRows, isNew: false) : default;
            output.Send(new(update.Key, now, old, timeMs) { IsUnchanged = !matters });
        });
    }

    private Func<TKey, Row<TResult>> Lookup(TaskContext task, TableView view)
    {
        (Func<TKey, Row<TLeft>> findLeft, Func<TKey, Row<TRight>> findRight) = (left.Lookup(task, view), right.Lookup(task, view));
        Func<(Maybe<TLeft> First, Maybe<TRight> Second), Maybe<TResult>> joinRows = pair => Join(pair.First, pair.Second);
        return key =>
        {
            (Row<TLeft> first, Row<TRight> second) = (findLeft(key), findRight(key));
            long timeMs = Math.Max(first.Value.HasValue ? first.TimeMs : -1, second.Value.HasValue ? second.TimeMs : -1);
            return new Row<TResult>(task.MapRow((first.Value, second.Value), joinRows), timeMs);
        };
    }
}
