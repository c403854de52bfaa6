using System.Runtime.CompilerServices;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Returns the next result of an aggregate. It may change the previous one in place.</summary>
internal delegate Maybe<TResult> Addition<TValue, TResult>(Maybe<TResult> sum, TValue value, StateCodec<TResult> codec);

/// <summary>
/// Adds values to cached results, with the outcome that a store without a cache would have: results share no objects, and a record that becomes a
/// dead letter leaves no trace in them.
/// </summary>
/// <param name="node">The step.</param>
/// <param name="rows">The rows.</param>
/// <param name="add">The delegate.</param>
/// <param name="sharesInput">Whether one value is added to several rows.</param>
internal sealed class Accumulator<TKey, TValue, TResult>(
    Node node,
    RowCache<TKey, TResult> rows,
    Addition<TValue, TResult> add,
    bool sharesInput
)
{
    // A snapshot costs its size, so a journal takes a record for so many of its bytes before the next one.
    private const int BytesPerEntry = 16;

    private static readonly bool MayChangeResult = Mutability.Of<TResult>();
    private static readonly bool MayChangeInput = MayChangeResult && Mutability.Of<TValue>();

    // A result that keeps its input, and changes it with the next record, would change the other results that have it.
    private readonly bool isolates = MayChangeInput && (sharesInput || !node.Step.OwnsInput);

    /// <summary>Gets whether a record can fail after it has changed a result, or by making it too large.</summary>
    private bool IsGuarded { get; } = node.Task.Undoes(node.Step) && RuntimeHelpers.IsReferenceOrContainsReferences<TResult>();

    private Node Node => node;

    private RowCache<TKey, TResult> Rows => rows;

    /// <summary>Returns the result of a row for <see cref="AddToCopy"/>: a copy, if a record could change it and then fail.</summary>
    public Maybe<TResult> Guard(Maybe<TResult> sum) =>
        IsGuarded && MayChangeResult && sum.HasValue ? new(rows.Values.Copy(sum.Value)) : sum;

    /// <summary>Adds a value to a result that no row has.</summary>
    /// <exception cref="RecordTooLargeException">The changelog would not take the result.</exception>
    public Maybe<TResult> AddToCopy(Maybe<TResult> sum, TValue value, ReadOnlyMemory<byte> key)
    {
        sum = Step(sum, value);
        return IsGuarded && rows.Store.Refusal(key, rows.Values.WriteOrNull(sum).Length) is { } refusal ? throw refusal : sum;
    }

    /// <summary>Adds a value to a row. The caller then sets the row, unless this throws.</summary>
    public Maybe<TResult> Add(RowCache<TKey, TResult>.CachedRow row, TValue value)
    {
        if (!IsGuarded)
            return row.Value = Step(row.Value, value);
        ((Journal)(row.Journal ??= new Journal(this, row))).Add(value);
        return row.Value;
    }

    private Maybe<TResult> Step(Maybe<TResult> sum, TValue value)
    {
        sum = add(sum, value, rows.Values);
        return isolates && sum.HasValue ? new(rows.Values.Copy(sum.Value)) : sum;
    }

    /// <summary>A snapshot of a row and the values that were added since, from which the row is computed again without a bad one.</summary>
    private sealed class Journal(Accumulator<TKey, TValue, TResult> owner, RowCache<TKey, TResult>.CachedRow row) : IRowJournal
    {
        private readonly List<(TValue Value, Origin? Origin)> added = [];
        private byte[]? snapshot = owner.Rows.Values.WriteOrNull(row.Value).ToArray();

        public void Add(TValue value)
        {
            try
            {
                row.Value = owner.Step(row.Value, value);
            }
            catch (Exception e) when (owner.Node.Task.Tolerates(e))
            {
                row.Value = added.Aggregate(Restore(), (sum, each) => owner.Step(sum, each.Value));
                throw;
            }

            added.Add((value, owner.Node.Task.Capture()));

            // Values that a later step may change could not be added again.
            bool isDue = MayChangeInput || added.Count > BytesPerEntry + ((snapshot?.Length ?? 0) / BytesPerEntry);
            if (isDue && TrySnapshot() is { } refusal && !TryShrink())
                throw owner.Node.Task.Fatal(owner.Node.Name, refusal);
        }

        public bool TryShrink()
        {
            // A regrouping would later subtract what it has left out.
            if (owner.Node.Step.Regrouping is not null)
                return false;
            TaskContext task = owner.Node.Task;
            (Origin? current, (TValue Value, Origin? Origin)[] again) = (task.Capture(), [.. added]);
            row.Value = Restore();
            foreach ((TValue value, Origin? origin) in again)
            {
                row.Value = owner.Step(row.Value, value);
                if (TrySnapshot() is not { } refusal)
                    continue;
                row.Value = Restore();
                task.Resume(origin);
                task.Fail(owner.Node.Name, refusal);
            }

            added.Clear();
            task.Resume(current);
            return true;
        }

        private Maybe<TResult> Restore() => owner.Rows.Values.ReadOrNull(snapshot);

        private RecordTooLargeException? TrySnapshot()
        {
            var bytes = owner.Rows.Values.WriteOrNull(row.Value);
            RecordTooLargeException? refusal = owner.Rows.Store.Refusal(row.Bytes, bytes.Length);
            if (refusal is not null)
                return refusal;
            snapshot = bytes.ToArray();
            added.Clear();
            return null;
        }
    }
}
