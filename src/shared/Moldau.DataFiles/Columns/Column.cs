using Moldau.DataFiles.Parquet;

namespace Moldau.DataFiles.Columns;

/// <summary>
/// Holds the values of one field for a batch of rows. A value belongs to a slot: a row, a value of the struct around it, or an element of the
/// list around it. Slots only rise, and a null takes no memory, so that a record costs what it contains, however wide the table is.
/// </summary>
internal sealed class Column(IcebergField declared, ColumnBudget budget)
{
    private const int ValueBytes = sizeof(int) + sizeof(long);

    private int[] slots = [];

    // A number as Parquet stores it; a range of the data, see RangeOf; for a list or map the slot after its last element.
    private long[] values = [];
    private byte[] data = [];
    private int dataLength;
    private int cursor;

    public IcebergField Field => declared;

    public TypeKind Kind { get; } = declared.Type.Kind;

    /// <summary>Gets whether the values are ranges of <see cref="Data"/>.</summary>
    public bool HasBytes { get; } = TableLeaf.PhysicalOf(declared.Type).Type >= PhysicalType.Bytes;

    public Column[] Children { get; } = [.. declared.Type.Fields.Select(child => new Column(child, budget))];

    public int Count { get; private set; }

    public byte[] Data => data;

    public long this[int index] => values[index];

    public static long RangeOf(int start, int length) => ((long)start << 32) | (uint)length;

    public static ReadOnlySpan<byte> Slice(byte[] bytes, long range) => bytes.AsSpan((int)(range >> 32), (int)range);

    public IEnumerable<Column> Descendants() => Children.SelectMany(static child => child.Descendants().Prepend(child));

    /// <summary>Returns whether the latest slot has a value.</summary>
    public bool Has(int slot) => Count > 0 && slots[Count - 1] == slot;

    /// <summary>Returns the index of a slot's value; negative for null. Fastest for rising slots.</summary>
    public int IndexOf(int slot) => slot < Count && slots[slot] == slot ? slot : Search(slot);

    public Column? FindSource(string source) => Array.Find(Children, child => child.Field.Source == source);

    public long? NumberAt(int slot) => IndexOf(slot) is >= 0 and var index ? values[index] : null;

    /// <summary>Returns the bytes of a slot; none for null.</summary>
    public ReadOnlySpan<byte> BytesAt(int slot) => NumberAt(slot) is { } range ? Slice(data, range) : default;

    /// <summary>Sets a slot after the latest one to a value of a column of the same type.</summary>
    public void Copy(Column source, int from, int slot)
    {
        if (source.IndexOf(from) is not (>= 0 and var index))
            return;
        if (HasBytes)
            Set(slot, Slice(source.data, source[index]));
        else if (Kind < TypeKind.Struct)
            Set(slot, source[index]);
        else if (Kind == TypeKind.Struct)
            CopyChildren(source, index, Open(slot));
        else
        {
            Open(slot);
            for (int element = source.StartOf(index); element < source[index]; element++)
                CopyChildren(source, element, AddElement());
        }
    }

    /// <summary>Returns the first slot of the elements of a list or map.</summary>
    public int StartOf(int index) => index == 0 ? 0 : (int)values[index - 1];

    public void Set(int slot, long value)
    {
        if (Has(slot))
        {
            values[Count - 1] = value;
            return;
        }
        budget.Spend(ValueBytes);
        if (Count == slots.Length)
            Grow();
        int index = Count++;
        (slots[index], values[index]) = (slot, value);
    }

    public void Set(int slot, ReadOnlySpan<byte> bytes)
    {
        budget.Spend(bytes.Length);
        if (bytes.Length > data.Length - dataLength)
            Array.Resize(ref data, Math.Max(dataLength + bytes.Length, data.Length * 2));
        bytes.CopyTo(data.AsSpan(dataLength));
        Set(slot, RangeOf(dataLength, bytes.Length));
        dataLength += bytes.Length;
    }

    /// <summary>Begins a struct, list or map, unless the slot has one. Returns the slot of a struct's fields.</summary>
    public int Open(int slot)
    {
        if (Has(slot))
            return Count - 1;
        // Each field costs time when the file is written, also a null.
        budget.Spend(Children.Length);
        Set(slot, Kind == TypeKind.Struct ? 0 : StartOf(Count));
        return Count - 1;
    }

    /// <summary>Adds a null element to the open list or map, and returns its slot.</summary>
    public int AddElement()
    {
        budget.Spend(2);
        return (int)values[Count - 1]++;
    }

    /// <summary>Removes the values from a slot on.</summary>
    public void Truncate(int slot)
    {
        if (Count > 0 && slots[Count - 1] >= slot)
            RemoveFrom(slot);
    }

    /// <summary>Removes all values. Memory is kept for the next batch only if this one has used a good part of it.</summary>
    public void Clear()
    {
        if (slots.Length > 4 * Count)
            (slots, values) = ([], []);
        if (data.Length > 4L * dataLength)
            data = [];
        (Count, dataLength, cursor) = (0, 0, 0);
        foreach (Column child in Children)
            child.Clear();
    }

    private void Grow()
    {
        Array.Resize(ref slots, Math.Max(16, Count * 2));
        Array.Resize(ref values, slots.Length);
    }

    // Separate method, so that IndexOf is inlined for a column without nulls.
    private int Search(int slot)
    {
        if (cursor < Count && slots[cursor] == slot)
            return cursor++;
        if (cursor <= Count && (cursor == Count || slots[cursor] > slot) && (cursor == 0 || slots[cursor - 1] < slot))
            return -1;
        int found = slots.AsSpan(0, Count).BinarySearch(slot);
        cursor = found < 0 ? ~found : found + 1;
        return found;
    }

    // Separate method, so that Truncate is inlined: JSON calls it for each property, and mostly there is nothing to remove.
    private void RemoveFrom(int slot)
    {
        while (Count > 0 && slots[Count - 1] >= slot)
            Count--;
        if (dataLength > 0)
            dataLength = Count == 0 ? 0 : (int)(values[Count - 1] >> 32) + (int)values[Count - 1];
        foreach (Column child in Children)
            child.Truncate(Kind == TypeKind.Struct ? Count : StartOf(Count));
    }

    private void CopyChildren(Column source, int from, int slot)
    {
        for (int i = 0; i < Children.Length; i++)
            Children[i].Copy(source.Children[i], from, slot);
    }
}
