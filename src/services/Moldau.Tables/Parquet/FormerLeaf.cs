using System.Globalization;
using System.Runtime.InteropServices;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Parquet;

/// <summary>Reads a column of numbers or dates as the wider one that has replaced it.</summary>
internal static class FormerLeaf
{
    /// <summary>Returns the leaf that a row group has in place of another one; null if it has none.</summary>
    public static TableLeaf? Find(StoredRowGroup group, TableLeaf leaf)
    {
        foreach ((int id, IcebergType type) in leaf.Path[^1].Origin.Former)
        {
            if (Array.Exists(group.Chunks, chunk => chunk.Leaf.Id == id) && TableLeaf.PhysicalOf(type) is var (physical, length))
                return new TableLeaf(
                    [.. leaf.Path[..^1], leaf.Path[^1] with { Id = id, Type = type }],
                    [.. leaf.Steps[..^1], leaf.Steps[^1] with { Id = id }],
                    physical,
                    length
                );
        }
        return null;
    }

    /// <summary>Converts the values from an index on.</summary>
    /// <exception cref="InvalidDataException">The new type does not hold one of them exactly.</exception>
    public static void Convert(IcebergType from, IcebergType to, LeafValues target, int first)
    {
        Span<byte> buffer = stackalloc byte[16];
        foreach (ref long value in CollectionsMarshal.AsSpan(target.Values)[first..])
        {
            if (from.Kind == TypeKind.Date)
            {
                DateOnly.FromDayNumber(DayNumberOf(value)).TryFormat(buffer, out int length, "O", CultureInfo.InvariantCulture);
                value = Column.RangeOf(target.Keep(buffer[..length]), length);
                continue;
            }
            JsonNumber number = from.Kind switch
            {
                TypeKind.Long => new JsonNumber(value, 0, IsInteger: true),
                TypeKind.Decimal => new JsonNumber(Decimals.Read(target.BytesOf(value)), -from.Scale, IsInteger: false),
                _ when BitConverter.Int64BitsToDouble(value) is var real && double.IsFinite(real) => JsonNumber.Of(real),
                _ => throw new InvalidDataException("it has NaN or an infinity"),
            };
            if (to.Kind == TypeKind.Double && number.IsExactly(value))
                value = BitConverter.DoubleToInt64Bits(value);
            else if (to.Kind == TypeKind.Decimal && number.TryScale(to.Scale, out Int128 unscaled, out bool isExact) && isExact)
                value = Column.RangeOf(target.Keep(Decimals.Write(unscaled, buffer.Length, buffer)), buffer.Length);
            else
                throw new InvalidDataException($"it has a number that {to} does not hold");
        }
    }

    private static int DayNumberOf(long days) =>
        days + TimeText.EpochDay is >= 0 and var number && number <= DateOnly.MaxValue.DayNumber
            ? (int)number
            : throw new InvalidDataException("it has a date beyond the years 1 to 9999");
}
