using System.Runtime.InteropServices;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Parquet;

/// <summary>
/// Holds the bytes of a row group, and reads its leaves as those of a later schema: types are widened, and new fields are null. What it cannot
/// read is an <see cref="InvalidDataException"/>.
/// </summary>
/// <param name="bytes">The bytes from the start of the row group.</param>
internal sealed class LoadedRowGroup(StoredRowGroup stored, ReadOnlyMemory<byte> bytes)
{
    private readonly long start = stored.Start;

    /// <summary>Gets or sets which rows are left out; null for none.</summary>
    public bool[]? Deleted { get; set; }

    public int Rows => stored.Rows - Deleted.AsSpan().Count(true);

    /// <summary>Appends the entries of a leaf.</summary>
    public void Append(TableLeaf leaf, ChunkReader reader, LeafValues target)
    {
        int first = target.Values.Count;
        TableLeaf? former = FormerLeaf.Find(stored, leaf);
        Read(former ?? leaf, reader, target);
        if (former is not null)
            FormerLeaf.Convert(former.Type, leaf.Type, target, first);
    }

    private void Read(TableLeaf leaf, ChunkReader reader, LeafValues target)
    {
        // The levels of a missing leaf are those of its nearest relative, as far as their paths are the same.
        StoredChunk chunk = Array.Find(stored.Chunks, each => each.Leaf.Id == leaf.Id)
            ?? stored.Chunks.MaxBy(each => Shared(each.Leaf, leaf))!;
        int shared = Shared(chunk.Leaf, leaf);
        bool isMissing = chunk.Leaf.Id != leaf.Id;
        if (
            !chunk.Leaf.Steps.AsSpan(0, shared).SequenceEqual(leaf.Steps.AsSpan(0, shared))
            || (
                isMissing
                    ? leaf.Path[shared].IsRequired || (shared > 0 && leaf.Path[shared - 1].Type.Kind != TypeKind.Struct)
                    : shared != leaf.Steps.Length
            )
        )
            throw new InvalidDataException($"its field {leaf.Id} is nested or required otherwise than in the table");
        if (shared == 0)
        {
            LeafValues.Extend(target.Definitions, Rows).Clear();
            LeafValues.Extend(target.Repetitions, Rows).Clear();
            return;
        }
        (int firstEntry, int firstValue) = (target.Definitions.Count, target.Values.Count);
        reader.Read(chunk, bytes.Span.Slice((int)(chunk.Start - start), (int)chunk.SizeBytes), target);
        Span<byte> repetitions = CollectionsMarshal.AsSpan(target.Repetitions)[firstEntry..];
        if (repetitions[0] != 0 || repetitions.Count((byte)0) != stored.Rows)
            throw new InvalidDataException($"its field {chunk.Leaf.Id} does not have {stored.Rows} rows");
        if (isMissing || Deleted is not null)
            Filter(target, firstEntry, firstValue, leaf.Steps[shared - 1], isMissing);
        if (!isMissing && (chunk.Leaf.Physical, chunk.Leaf.Length) != (leaf.Physical, leaf.Length))
            Widen(chunk.Leaf, leaf, target, CollectionsMarshal.AsSpan(target.Values)[firstValue..]);
    }

    private static int Shared(Leaf one, Leaf other) => one.Steps.Zip(other.Steps).TakeWhile(static p => p.First.Id == p.Second.Id).Count();

    private static void Widen(Leaf from, TableLeaf to, LeafValues target, Span<long> values)
    {
        Span<byte> buffer = stackalloc byte[16];
        for (int i = 0; i < values.Length; i++)
        {
            long value = values[i];
            values[i] = (from.Physical, to.Physical) switch
            {
                (PhysicalType.Int32, PhysicalType.Int64) when to.Type.Kind is TypeKind.Long or TypeKind.Decimal => value,
                (PhysicalType.Float, PhysicalType.Double) => BitConverter.DoubleToInt64Bits(BitConverter.Int32BitsToSingle((int)value)),
                (PhysicalType.Int32 or PhysicalType.Int64 or PhysicalType.FixedBytes, PhysicalType.FixedBytes)
                    when to.Type.Kind == TypeKind.Decimal && from.Length < to.Length => Column.RangeOf(
                    target.Keep(Decimals.Write(from.HasBytes ? Decimals.Read(target.BytesOf(value)) : value, to.Length, buffer)),
                    to.Length
                ),
                _ => throw new InvalidDataException($"its field {to.Id} is {from.Physical}, which cannot be read as {to.Type}"),
            };
        }
    }

    // Removes the deleted rows, and what is below a field.
    private void Filter(LeafValues target, int entry, int value, PathStep field, bool dropsValues)
    {
        (List<byte> definitions, List<byte> repetitions, List<long> values) = (target.Definitions, target.Repetitions, target.Values);
        (int keptEntries, int keptValues) = (entry, value);
        for (int row = -1; entry < definitions.Count; entry++)
        {
            row += repetitions[entry] == 0 ? 1 : 0;
            bool hasValue = !dropsValues && definitions[entry] == field.Definition;
            value += hasValue ? 1 : 0;
            if (Deleted?[row] == true || repetitions[entry] > field.Repetition)
                continue;
            (definitions[keptEntries], repetitions[keptEntries]) = (
                Math.Min(definitions[entry], (byte)field.Definition),
                repetitions[entry]
            );
            keptEntries++;
            if (hasValue)
                values[keptValues++] = values[value - 1];
        }
        CollectionsMarshal.SetCount(definitions, keptEntries);
        CollectionsMarshal.SetCount(repetitions, keptEntries);
        CollectionsMarshal.SetCount(values, keptValues);
    }
}
