using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Applies the changes of a regrouped table to its groups. The old and the new value of a change fail independently.</summary>
/// <remarks>
/// Nothing stores which rows were added. A row is left out if it cannot be added to the seed, which gives the same answer when the row leaves.
/// Any other failure stops the task.
/// </remarks>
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
        bool leaves = change.Old.HasValue && row.Value.HasValue && Counts(change.Old.Value, isNew: false);
        if (leaves)
            Update(row, new(default, change.Old), " (a row that was added has to be subtracted, or its group would stay wrong)");
        bool joins = change.New.HasValue && Counts(change.New.Value, isNew: true);
        if (joins)
            Update(
                row,
                new(change.New, default),
                " (add takes this row for an empty group, so it would later be subtracted: it cannot be a dead letter)"
            );
        if (leaves || joins || !change.New.HasValue)
            rows.Set(row, row.Value, timeMs);
    }

    private bool Counts(TValue value, bool isNew) => !node.Task.HasDeadLetters || node.MapRow(value, addToSeed, isNew).HasValue;

    private void Update(RowCache<TKey, TResult>.CachedRow row, Change<TValue> half, string whyFatal)
    {
        try
        {
            accumulator.Add(row, half);
        }
        catch (Exception e) when (node.Task.Tolerates(e))
        {
            throw node.Task.Fatal(node.Name, e, whyFatal);
        }
    }
}
