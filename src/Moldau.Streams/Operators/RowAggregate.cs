using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Applies the changes of a regrouped table to its groups. The old and the new value of a change fail independently.</summary>
internal sealed class RowAggregate<TKey, TValue, TResult>(
    Node node,
    RowCache<TKey, TResult> rows,
    Addition<TValue, TResult> add,
    Func<TResult, TValue, TResult?> subtract
)
{
    private readonly Func<TValue, Maybe<bool>> addToSeed = value =>
    {
        add(default, value, rows.Values);
        return new(true);
    };

    private readonly Accumulator<TKey, Change<TValue>, TResult> accumulator = new(
        node,
        rows,
        (sum, half, codec) => half.New.HasValue ? add(sum, half.New.Value, codec) : new(subtract(sum.Value, half.Old.Value)),
        sharesInput: false
    );

    public void Apply(RowCache<TKey, TResult>.CachedRow row, Change<TValue> change, long timeMs)
    {
        bool leaves = change.Old.HasValue && row.Value.HasValue && WasAdded(change.Old.Value);
        if (leaves)
            Subtract(row, change.Old);
        try
        {
            if (change.New.HasValue)
                accumulator.Add(row, new(change.New, default));
        }
        catch (Exception e) when (leaves && node.Task.Tolerates(e))
        {
            node.Task.Fail(node.Name, e);
        }

        rows.Set(row, row.Value, timeMs);
    }

    // The delegate is deterministic, so a row that fails now has become a dead letter when it came.
    private bool WasAdded(TValue old) => !node.Task.HasDeadLetters || node.MapRow(old, addToSeed, isNew: false).HasValue;

    private void Subtract(RowCache<TKey, TResult>.CachedRow row, Maybe<TValue> old)
    {
        try
        {
            accumulator.Add(row, new(default, old));
        }
        catch (Exception e) when (node.Task.Tolerates(e))
        {
            throw node.Task.Fatal(node.Name, e, " (a row that was added has to be subtracted, or its group would stay wrong)");
        }
    }
}
