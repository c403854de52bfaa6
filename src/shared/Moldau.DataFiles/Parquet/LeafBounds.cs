using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Moldau.DataFiles.Columns;

namespace Moldau.DataFiles.Parquet;

/// <summary>Collects the counts and the smallest and largest value of a leaf, by which readers skip files and row groups.</summary>
internal sealed class LeafBounds(TableLeaf leaf, MetricsMode mode)
{
    private const int BytesMax = 32;

    private readonly int keptBytes = Math.Max(BytesMax, 4 * (mode.Letters ?? 0)) + 1;

    private Int128 lowest = Int128.MaxValue,
        highest = Int128.MinValue;

    // At least one byte more than a bound has, which shows that the value is longer.
    private byte[]? first,
        last;

    public TableLeaf Leaf => leaf;

    public MetricsMode Mode => mode;

    public long Count { get; private set; }

    public long Nulls { get; private set; }

    public long NaNs { get; private set; }

    public long SizeBytes { get; set; }

    public bool IsReal => leaf.Physical is PhysicalType.Float or PhysicalType.Double;

    private bool IsNumber => !leaf.HasBytes || leaf.Type.Kind == TypeKind.Decimal;

    /// <summary>Adds a row group.</summary>
    /// <param name="distinct">Its values, each at least once.</param>
    public void Add(LeafValues source, ReadOnlySpan<long> distinct)
    {
        Count += source.Definitions.Count;
        Nulls += source.Definitions.Count - source.Values.Count;
        if (distinct.IsEmpty)
            return;
        if (IsReal)
            AddReals(source);
        else if (!leaf.HasBytes)
            AddIntegers(distinct);
        else if (IsNumber)
        {
            foreach (long value in distinct)
                Include(Decimals.Read(source.BytesOf(value)));
        }
        else
            AddBytes(source, distinct);
    }

    public void Add(LeafBounds other)
    {
        (Count, Nulls, NaNs, SizeBytes) = (Count + other.Count, Nulls + other.Nulls, NaNs + other.NaNs, SizeBytes + other.SizeBytes);
        (lowest, highest) = (Int128.Min(lowest, other.lowest), Int128.Max(highest, other.highest));
        if (other.first is null)
            return;
        Include(other.first);
        Include(other.last);
    }

    /// <summary>Returns a bound as Parquet's statistics have it; null if there is none.</summary>
    public byte[]? ForParquet(bool isUpper)
    {
        if (!IsNumber)
            return BytesBound(isUpper, null);
        Int128 value = isUpper ? highest : lowest;
        // Parquet demands -0.0 as the lower and 0.0 as the upper bound for any zero.
        return NumberBound(IsReal && (value == 0 || value == -1) ? (isUpper ? 0 : -1) : value);
    }

    /// <summary>Returns a bound as manifests have it; null if there is none. Engines answer min and max from those of numbers.</summary>
    public byte[]? ForIceberg(bool isUpper) =>
        mode.Letters == 0 ? null
        : !IsNumber ? BytesBound(isUpper, mode.Letters)
        : leaf.Type.Kind == TypeKind.Decimal && lowest <= highest
            ? ((BigInteger)(isUpper ? highest : lowest)).ToByteArray(isUnsigned: false, isBigEndian: true)
        : NumberBound(isUpper ? highest : lowest);

    private byte[]? NumberBound(Int128 value)
    {
        if (lowest > highest)
            return null;
        if (leaf.HasBytes)
            return Decimals.Write(value, leaf.Length, stackalloc byte[16]).ToArray();
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, IsReal ? Ordered((long)value) : (long)value);
        return bytes[..ChunkWriter.SizeOf(leaf, 0)];
    }

    // Turns the bits of a floating-point number into an integer with the same order, and back.
    private long Ordered(long bits) => bits >= 0 ? bits : bits ^ (leaf.Physical == PhysicalType.Float ? int.MaxValue : long.MaxValue);

    private void AddIntegers(ReadOnlySpan<long> values)
    {
        (long min, long max) = (long.MaxValue, long.MinValue);
        foreach (long value in values)
            (min, max) = (Math.Min(min, value), Math.Max(max, value));
        Include(min);
        Include(max);
    }

    private void AddReals(LeafValues source)
    {
        (long min, long max, bool isFloat) = (long.MaxValue, long.MinValue, leaf.Physical == PhysicalType.Float);
        foreach (long bits in source.Values)
        {
            if (isFloat ? float.IsNaN(BitConverter.Int32BitsToSingle((int)bits)) : double.IsNaN(BitConverter.Int64BitsToDouble(bits)))
                NaNs++;
            else
                (min, max) = (Math.Min(min, Ordered(bits)), Math.Max(max, Ordered(bits)));
        }
        if (min <= max)
            AddIntegers([min, max]);
    }

    // Copies only the two bounds. Among rising keys, each value is the largest so far.
    private void AddBytes(LeafValues source, ReadOnlySpan<long> values)
    {
        ReadOnlySpan<byte> min = source.BytesOf(values[0]),
            max = min;
        foreach (long value in values)
        {
            ReadOnlySpan<byte> bytes = source.BytesOf(value);
            if (bytes.SequenceCompareTo(max) > 0)
                max = bytes;
            else if (bytes.SequenceCompareTo(min) < 0)
                min = bytes;
        }
        Include(min);
        Include(max);
    }

    private void Include(Int128 value) => (lowest, highest) = (Int128.Min(lowest, value), Int128.Max(highest, value));

    private void Include(ReadOnlySpan<byte> value)
    {
        value = value[..Math.Min(value.Length, keptBytes)];
        if (first is null || value.SequenceCompareTo(first) < 0)
            first = value.ToArray();
        if (last is null || value.SequenceCompareTo(last) > 0)
            last = value.ToArray();
    }

    private byte[]? BytesBound(bool isUpper, int? letters)
    {
        if ((isUpper ? last : first) is not { } value)
            return null;
        byte[] prefix = Cut(value, letters);
        return prefix.Length == value.Length ? value
            : leaf.Physical != PhysicalType.Bytes ? null
            : isUpper ? Raise(prefix)
            : prefix;
    }

    // A prefix is smaller than the value, so its last character or byte that can rise does.
    private byte[]? Raise(byte[] prefix)
    {
        while (prefix.Length > 0)
        {
            int length = 1;
            if (leaf.Type.Kind == TypeKind.String)
            {
                Rune.DecodeLastFromUtf8(prefix, out Rune letter, out length);
                if (Rune.TryCreate(letter.Value + 1, out Rune next))
                    return [.. prefix[..^length], .. Encoding.UTF8.GetBytes(next.ToString())];
            }
            else if (prefix[^1] < byte.MaxValue)
                return [.. prefix[..^1], (byte)(prefix[^1] + 1)];
            prefix = prefix[..^length];
        }
        return null;
    }

    private byte[] Cut(byte[] value, int? letters)
    {
        int length = 0;
        for (int count = 0; length < value.Length && !(count >= letters); count++)
        {
            int size = 1;
            if (leaf.Type.Kind == TypeKind.String)
                Rune.DecodeFromUtf8(value.AsSpan(length), out _, out size);
            if (letters is null && length + size > BytesMax)
                break;
            length += size;
        }
        return value[..length];
    }
}
