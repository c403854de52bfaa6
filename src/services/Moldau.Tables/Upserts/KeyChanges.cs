using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Upserts;

/// <summary>Represents a row of a batch with fields whose values Debezium has left out.</summary>
/// <param name="Key">The hash of its key.</param>
/// <param name="OldKey">The hash of the key that the row had before, if the event changes that.</param>
/// <param name="Sources">The sources of their columns.</param>
internal sealed record IncompleteRow(UInt128 Key, UInt128? OldKey, string[] Sources);

/// <summary>Holds the keys that a batch of an upsert table changes, as hashes of 128 bits, with the latest change of each.</summary>
/// <param name="columns">The columns of the identity and of the key as it is.</param>
/// <param name="orders">The order of the batch's rows.</param>
/// <param name="leaveOut">Takes a row out of the batch.</param>
internal sealed class KeyChanges(IcebergType columns, OrderColumns orders, Action<int> leaveOut, ColumnBudget budget, long seed)
{
    public const int NoRow = -1;

    private const int KeyBytes = 80,
        DeletionBytes = 112;

    private readonly Dictionary<UInt128, Latest> latest = [];
    private readonly Dictionary<UInt128, UInt128> aliases = [];
    private readonly List<int> previousRows = [];
    private readonly Dictionary<long, (UInt128 Key, long Offset)> lastDeletes = [];
    private (long Count, ChangeOrder Change, ChangeOrder Other) moves;
    private byte[]? lowest,
        highest;

    /// <summary>Gets a row for each distinct key.</summary>
    public Column Keys { get; } = new(new IcebergField(0, "", columns), budget);

    /// <summary>Gets the deletes, each with the row of its key in <see cref="Keys"/>.</summary>
    public List<(int Slot, ChangeOrder Order)> Deletions { get; } = [];

    public Dictionary<int, IncompleteRow> Incomplete { get; } = [];

    /// <summary>Gets or sets a truncation, which is the only change of its batch.</summary>
    public ChangeOrder? Truncation { get; set; }

    /// <summary>Gets the old keys of changed primary keys whose delete the batch has, and whose create it has not.</summary>
    public HashSet<UInt128> OpenKeyChanges { get; } = [];

    public bool IsEmpty => latest.Count == 0 && Truncation is null;

    /// <summary>Gets whether a key would get a row, and has none in the table so far.</summary>
    public bool HasNewKeys => latest.Values.Any(static each => each is { HasStoredRow: false, Deletion: NoRow });

    /// <summary>Gets the rows of <see cref="Keys"/> whose change is later than what the table has.</summary>
    public IEnumerable<int> ChangedSlots => latest.Values.Where(static each => !each.IsStale).Select(static each => each.Slot).Order();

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

    /// <summary>Adds the next row of a key, or <see cref="NoRow"/> for a delete. Returns whether the caller must add the key to <see cref="Keys"/>.</summary>
    public bool Add(UInt128 key, int row, in ChangeOrder order)
    {
        if (row == NoRow && RepeatsDelete(key, order))
            return false;
        ref Latest known = ref CollectionsMarshal.GetValueRefOrAddDefault(latest, key, out bool exists);
        if (!exists)
            known = new Latest(Keys.Count, (int)order.Partition, NoRow, NoRow);
        budget.Spend((exists ? 0 : KeyBytes) + (row == NoRow ? DeletionBytes : sizeof(int)));
        if (row == NoRow)
            Deletions.Add((known.Slot, order));
        else
            previousRows.Add(known.Row);
        known.HasMoved |= known.Partition != order.Partition;
        if (known.Partition != order.Partition && IsEarlier(order, OrderOf(known)))
        {
            if (row != NoRow)
                InsertEarlier(ref known, row, order);
            return false;
        }
        if (known.Row != NoRow)
            leaveOut(known.Row);
        (known.Partition, known.Row, known.Deletion) = (
            (int)order.Partition,
            row == NoRow ? known.Row : row,
            row == NoRow ? Deletions.Count - 1 : NoRow
        );
        return !exists;
    }

    /// <summary>Notes a live row of the table. Returns whether the batch replaces it; null if <see cref="Replaces"/> must tell that.</summary>
    /// <param name="partition">The partition of the row's record; null if the topic has only one.</param>
    public bool? Meet(UInt128 key, long? partition)
    {
        ref Latest known = ref CollectionsMarshal.GetValueRefOrNullRef(latest, key);
        if (Unsafe.IsNullRef(ref known))
            return false;
        known.HasStoredRow = true;
        return partition is null || (partition == known.Partition && !known.HasMoved) ? true : null;
    }

    /// <summary>Returns whether a remembered deletion in a partition could be later than the first row of a key.</summary>
    public bool MayBeDeleted(UInt128 key, long? partition) =>
        latest.TryGetValue(key, out Latest known) && known is { HasStoredRow: false, Deletion: NoRow } && known.Partition != partition;

    /// <summary>Returns whether the change of a key is later than one that the table has. Otherwise it takes its row out of the batch.</summary>
    public bool Replaces(UInt128 key, in ChangeOrder stored)
    {
        ref Latest known = ref CollectionsMarshal.GetValueRefOrNullRef(latest, key);
        known.HasMoved |= known.Partition != stored.Partition;
        if (known.Partition == stored.Partition || !IsEarlier(OrderOf(known), stored))
            return true;
        known.IsStale = true;
        if (known.Row != NoRow)
            leaveOut(known.Row);
        return false;
    }

    /// <summary>Returns whether a key has changes in several partitions, in the batch or in the table.</summary>
    public bool HasMoved(UInt128 key) => latest.GetValueOrDefault(key).HasMoved;

    /// <summary>Returns the gap for the changes that only timestamps have ordered, or null. It has no key: listing tables needs no Read on their topics.</summary>
    public TableGap? ReportMoves(DateTimeOffset now) =>
        moves is (> 0 and var count, var change, var other)
            ? new TableGap(GapKind.KeyMoved, (int)change.Partition, change.Offset, change.Offset + 1, now)
            {
                Detail = $"offset {other.Offset} of partition {other.Partition}" + (count > 1 ? $" (one of {count} such pairs)" : ""),
            }
            : null;

    /// <summary>Returns the identity of a row of <see cref="Keys"/>.</summary>
    public ReadOnlySpan<byte> IdentityAt(int slot) => Keys.Children[Keys.Children[0].IndexOf(slot) >= 0 ? 0 : 1].BytesAt(slot);

    /// <summary>Lets rows with another identity count as those of a key.</summary>
    public void AddAlias(ReadOnlySpan<byte> alias, ReadOnlySpan<byte> identity) => aliases[Include(alias)] = Include(identity);

    public UInt128 Resolve(UInt128 key) => aliases.Count > 0 && aliases.TryGetValue(key, out UInt128 meant) ? meant : key;

    /// <summary>Returns the latest row of a key, also if it was deleted since.</summary>
    public int LastRowOf(UInt128 key) => latest.TryGetValue(key, out Latest known) ? known.Row : NoRow;

    /// <summary>Returns whether the latest change of a key deletes a row of the batch.</summary>
    public bool DeletesOwnRow(UInt128 key) =>
        latest.TryGetValue(key, out Latest known) && known is { Deletion: not NoRow, Row: not NoRow, IsStale: false };

    /// <summary>Returns whether the batch deletes a key, or has a row of it that is later than a change.</summary>
    public bool HasEnded(UInt128 key, in ChangeOrder change) =>
        latest.TryGetValue(key, out Latest known) && (known.Deletion != NoRow || change.Precedes(orders.Read(known.Row)));

    public int RowBefore(int row) => previousRows[row];

    public void Clear()
    {
        latest.Clear();
        aliases.Clear();
        previousRows.Clear();
        Deletions.Clear();
        Incomplete.Clear();
        Keys.Clear();
        OpenKeyChanges.Clear();
        (lowest, highest, Truncation, moves) = (null, null, null, default);
    }

    // Debezium follows each delete with a tombstone, which has no position of its own.
    private bool RepeatsDelete(UInt128 key, in ChangeOrder order)
    {
        if (order is { SourcePosition: null, SourceTime: null })
            return lastDeletes.Count > 0 && lastDeletes.Remove(order.Partition, out var last) && last == (key, order.Offset - 1);
        lastDeletes[order.Partition] = (key, order.Offset);
        return false;
    }

    private ChangeOrder OrderOf(in Latest known) => known.Deletion == NoRow ? orders.Read(known.Row) : Deletions[known.Deletion].Order;

    private bool IsEarlier(in ChangeOrder change, in ChangeOrder other)
    {
        // A row that another engine has inserted has no partition.
        if (other.Partition >= 0 && !change.IsOrderedBySource(other))
            moves = moves.Count == 0 ? (1, change, other) : moves with { Count = moves.Count + 1 };
        return change.Precedes(other);
    }

    // Keeps the rows of a key in their order, since a later one may take an unchanged value from them.
    private void InsertEarlier(ref Latest known, int row, in ChangeOrder order)
    {
        leaveOut(row);
        ref int next = ref known.Row;
        while (next != NoRow && order.Precedes(orders.Read(next)))
            next = ref CollectionsMarshal.AsSpan(previousRows)[next];
        (previousRows[row], next) = (next, row);
    }

    /// <param name="Slot">The key's row in <see cref="Keys"/>.</param>
    /// <param name="Partition">The partition of the latest change.</param>
    /// <param name="Row">The latest row, also if it was deleted since.</param>
    /// <param name="Deletion">The position in <see cref="Deletions"/>, if the latest change is a delete.</param>
    private record struct Latest(int Slot, int Partition, int Row, int Deletion)
    {
        public int Row = Row;
        public bool HasMoved { get; set; }
        public bool HasStoredRow { get; set; }
        public bool IsStale { get; set; }
    }
}
