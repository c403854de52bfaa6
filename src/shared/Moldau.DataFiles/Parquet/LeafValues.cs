using System.Runtime.InteropServices;
using Moldau.DataFiles.Columns;

namespace Moldau.DataFiles.Parquet;

/// <summary>Holds one leaf of a row group as Parquet sees it: two levels for each entry, and the values of those that are not null.</summary>
internal sealed class LeafValues
{
    public List<byte> Definitions { get; } = [];

    public List<byte> Repetitions { get; } = [];

    /// <summary>Gets the values, in the form that a <see cref="Column"/> has.</summary>
    public List<long> Values { get; } = [];

    /// <summary>Gets or sets the bytes to which the values refer.</summary>
    public byte[] Heap { get; set; } = [];

    public int HeapLength { get; private set; }

    /// <summary>Adds items without a value to a list, and returns them.</summary>
    public static Span<T> Extend<T>(List<T> list, int count)
    {
        CollectionsMarshal.SetCount(list, list.Count + count);
        return CollectionsMarshal.AsSpan(list)[^count..];
    }

    /// <summary>Returns the columns from the top level to a leaf.</summary>
    public static Column[] PathOf(Column root, TableLeaf leaf)
    {
        var path = new Column[leaf.Path.Length];
        for (int i = 0; i < path.Length; i++)
            path[i] = Array.Find((i == 0 ? root : path[i - 1]).Children, child => child.Field.Id == leaf.Steps[i].Id)!;
        return path;
    }

    public ReadOnlySpan<byte> BytesOf(long value) => Column.Slice(Heap, value);

    /// <summary>Copies bytes to a heap that is no column's, and returns their start.</summary>
    public int Keep(ReadOnlySpan<byte> bytes)
    {
        byte[] heap = Heap;
        if (bytes.Length > heap.Length - HeapLength)
            Array.Resize(ref heap, Math.Max(HeapLength + bytes.Length, heap.Length * 2));
        bytes.CopyTo(heap.AsSpan(HeapLength));
        (Heap, HeapLength) = (heap, HeapLength + bytes.Length);
        return HeapLength - bytes.Length;
    }

    public void Clear()
    {
        Definitions.Clear();
        Repetitions.Clear();
        Values.Clear();
        HeapLength = 0;
    }

    /// <summary>Replaces the content by a leaf of some rows of a batch.</summary>
    /// <exception cref="InvalidDataException">A required column has no value.</exception>
    public void Shred(Column root, TableLeaf leaf, ReadOnlySpan<int> rows)
    {
        Clear();
        Column[] path = PathOf(root, leaf);
        Heap = path[^1].Data;
        Values.EnsureCapacity(path[^1].Count);
        // Lists without elements, as the headers mostly are, have the levels of a leaf at the top level.
        Column top = path[0];
        if (!top.Field.IsRequired && (path.Length == 1 || (top.Kind != TypeKind.Struct && top.StartOf(top.Count) == 0)))
            ShredFlat(top, rows, hasValues: path.Length == 1);
        else
        {
            foreach (int row in rows)
                Shred(path, leaf.Steps, 0, row, 0);
        }
    }

    private void ShredFlat(Column column, ReadOnlySpan<int> rows, bool hasValues)
    {
        Extend(Repetitions, rows.Length).Clear();
        Span<byte> definitions = Extend(Definitions, rows.Length);
        definitions.Clear();
        for (int i = 0; i < rows.Length && column.Count > 0; i++)
        {
            if (column.IndexOf(rows[i]) is not (>= 0 and var index))
                continue;
            definitions[i] = 1;
            if (hasValues)
                Values.Add(column[index]);
        }
    }

    private void Shred(Column[] path, PathStep[] steps, int depth, int slot, int repetition)
    {
        int index = path[depth].IndexOf(slot);
        // The index of a struct is the slot of its fields.
        while (index >= 0 && path[depth].Kind == TypeKind.Struct && depth < path.Length - 1)
            index = path[++depth].IndexOf(index);
        Column column = path[depth];
        if (index < 0 && column.Field.IsRequired)
            throw Missing(column);
        if (index < 0)
            Add(steps[depth].Definition - 1, repetition);
        else if (depth == path.Length - 1)
        {
            Add(steps[depth].Definition, repetition);
            Values.Add(column[index]);
        }
        else if (column.StartOf(index) == column[index])
            Add(steps[depth].Definition, repetition);
        else
        {
            for (int element = column.StartOf(index); element < column[index]; element++, repetition = steps[depth + 1].Repetition)
                Shred(path, steps, depth + 1, element, repetition);
        }
    }

    // Separate method, so that the recursion does not prepare a message at each call.
    private static InvalidDataException Missing(Column column) =>
        new($"the column '{column.Field.Name}' is required, but a record has no value for it");

    private void Add(int definition, int repetition)
    {
        Definitions.Add((byte)definition);
        Repetitions.Add((byte)repetition);
    }
}
