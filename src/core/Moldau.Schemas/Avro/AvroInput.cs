using System.Buffers.Binary;
using System.Text;
using Moldau.Encodings;

namespace Moldau.Schemas.Avro;

/// <summary>Reads the binary encoding. Everything is checked against the bytes that are left before memory is allocated for it.</summary>
/// <param name="data">The bytes of a value.</param>
/// <param name="valuesMax">How many values they may contain.</param>
internal ref struct AvroInput(ReadOnlySpan<byte> data, long valuesMax = long.MaxValue)
{
    private readonly ReadOnlySpan<byte> data = data;
    private readonly List<string> path = [];
    private readonly long max = Math.Min(valuesMax, SchemaLimits.ValuesMax(data.Length));
    private int position;
    private long counted;
    private AvroJsonReader? defaults;

    /// <summary>Gets the reader of the defaults that the schema of the reader adds. They share one limit.</summary>
    public AvroJsonReader Defaults => defaults ??= new AvroJsonReader(SchemaLimits.DefaultStepsMax(data.Length));

    /// <summary>Gets or sets the number of bytes that were read.</summary>
    public int Position
    {
        readonly get => position;
        set => position = value;
    }

    public readonly int Remaining => data.Length - Position;

    /// <summary>Begins a field, or an item, whose name the messages of exceptions contain.</summary>
    public readonly void Enter(string name)
    {
        if (path.Count >= SchemaLimits.DataDepthMax)
            throw Error($"the value is nested more than {SchemaLimits.DataDepthMax} levels deep");
        path.Add(name);
    }

    public readonly void Leave() => path.RemoveAt(path.Count - 1);

    /// <summary>Counts values, before memory is allocated for them.</summary>
    public void Count(long values)
    {
        counted += Math.Min(values, max + 1);
        if (counted > max)
            throw Error($"the value has far more parts than bytes, or than can be shown: {data.Length} bytes may have {max}");
    }

    public bool ReadBoolean() =>
        Take(1)[0] switch
        {
            0 => false,
            1 => true,
            var other => throw Error($"expected a boolean, which is 0 or 1, instead of {other}"),
        };

    public int ReadInt()
    {
        long value = ReadLong();
        return value is >= int.MinValue and <= int.MaxValue ? (int)value : throw Error($"{value} is no 32-bit integer");
    }

    public long ReadLong()
    {
        int start = position;
        return Varint.TryReadLenient(data, ref position, Varint.BytesMax64, out ulong value)
            ? ZigZag.Decode64(value)
            : throw Error(Varint.LenientReason(position - start));
    }

    public float ReadFloat() => BinaryPrimitives.ReadSingleLittleEndian(Take(4));

    public double ReadDouble() => BinaryPrimitives.ReadDoubleLittleEndian(Take(8));

    public ReadOnlySpan<byte> ReadBytes()
    {
        long length = ReadLong();
        return length >= 0 && length <= Remaining
            ? Take((int)length)
            : throw Error($"expected {length} bytes, but only {Remaining} are left");
    }

    // Bytes that are no text are replaced, as in Java: a schema may read bytes as text.
    public string ReadString() => Encoding.UTF8.GetString(ReadBytes());

    public ReadOnlySpan<byte> Take(int count)
    {
        if (count > Remaining)
            throw Error($"expected {count} more bytes, but only {Remaining} are left");
        ReadOnlySpan<byte> taken = data.Slice(Position, count);
        Position += count;
        return taken;
    }

    /// <summary>Reads the number of items in the next block of an array or a map; 0 at its end.</summary>
    public long ReadBlock()
    {
        long count = ReadLong();
        if (count < 0)
        {
            // The size of the block in bytes follows, so that readers can skip it.
            ReadLong();
            count = count == long.MinValue ? long.MaxValue : -count;
        }

        Count(count);
        return count;
    }

    public readonly SchemaDataException Error(string message) =>
        new(path.Count == 0 ? $"byte {Position}: {message}" : $"{string.Join('.', path)} at byte {Position}: {message}");
}
