using System.IO.Hashing;
using System.Runtime.InteropServices;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Upserts;

/// <summary>Represents a row of a batch with fields whose values Debezium has left out.</summary>
/// <param name="Key">The hash of its key.</param>
/// <param name="OldKey">The hash of the key that the row had before, if the event changes that.</param>
/// <param name="Sources">The sources of their columns.</param>
internal sealed record IncompleteRow(UInt128 Key, UInt128? OldKey, string[] Sources);

/// <summary>Holds the keys that a batch of an upsert table changes, as hashes of 128 bits, with the rows that it has for each.</summary>
/// <param name="columns">The columns of the identity and of the key as it is.</param>
internal sealed class KeyChanges(IcebergType columns, ColumnBudget budget, long seed)
{
    public const int NoRow = -1;

    private const int KeyBytes = 64;

    private readonly Dictionary<UInt128, int> lastRows = [];
    private readonly Dictionary<UInt128, UInt128> aliases = [];
    private readonly List<int> previousRows = [];
    private byte[]? lowest,
        highest;

    /// <summary>Gets a row for each distinct key.</summary>
    public Column Keys { get; } = new(new IcebergField(0, "", columns), budget);

    public Dictionary<int, IncompleteRow> Incomplete { get; } = [];

    /// <summary>Gets or sets a truncation, which is the only change of its batch.</summary>
    public ChangeOrder? Truncation { get; set; }

    /// <summary>Gets or sets how many more deletes than creates of changed primary keys the batch has.</summary>
    public int OpenKeyChanges { get; set; }

    public bool IsEmpty => lastRows.Count == 0 && Truncation is null;

    /// <summary>Returns the hash of an identity, and includes it in the range of those that are looked for.</summary>
    public UInt128 Include(ReadOnlySpan<byte> identity)
    {
        if (lowest is null || identity.SequenceCompareTo(lowest) < 0)
            lowest = identity.ToArray();
        if (highest is null || identity.SequenceCompareTo(highest) > 0)
            highest = identity.ToArray();
        return XxHash128.HashToUInt128(identity, seed);
    }

    /// <summary>Returns whether a file with some bounds of identities can have one of those that were included.</summary>
    public bool Overlaps((byte[] Lower, byte[] Upper)? bounds) =>
        lowest is not null
        && (
            bounds is not var (lower, upper)
            || (lower.AsSpan().SequenceCompareTo(highest) <= 0 && upper.AsSpan().SequenceCompareTo(lowest) >= 0)
        );

    /// <summary>Adds the next row of a key, or <see cref="NoRow"/> for a delete. Returns the previous row of the key.</summary>
    /// <param name="isNew">Whether the caller must add the key to <see cref="Keys"/>.</param>
    public int Add(UInt128 key, int row, out bool isNew)
    {
        ref int last = ref CollectionsMarshal.GetValueRefOrAddDefault(lastRows, key, out bool exists);
        int previous = exists ? last : NoRow;
        (last, isNew) = (row == NoRow ? previous : row, !exists);
        budget.Spend(exists ? sizeof(int) : KeyBytes);
        if (row != NoRow)
            previousRows.Add(previous);
        return previous;
    }

    /// <summary>Lets rows with another identity count as those of a key.</summary>
    public void AddAlias(ReadOnlySpan<byte> alias, ReadOnlySpan<byte> identity) => aliases[Include(alias)] = Include(identity);

    public UInt128 Resolve(UInt128 key) => aliases.Count > 0 && aliases.TryGetValue(key, out UInt128 meant) ? meant : key;

    public bool Contains(UInt128 key) => lastRows.ContainsKey(key);

    /// <summary>Returns the latest row of a key, also if it was deleted since.</summary>
    public int LastRowOf(UInt128 key) => lastRows.GetValueOrDefault(key, NoRow);

    public int RowBefore(int row) => previousRows[row];

    public void Clear()
    {
        lastRows.Clear();
        aliases.Clear();
        previousRows.Clear();
        Incomplete.Clear();
        Keys.Clear();
        (lowest, highest, Truncation, OpenKeyChanges) = (null, null, null, 0);
    }
}
