using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Unicode;
using Moldau.Encodings;
using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Checking;

/// <summary>Represents a type with what the walk needs of it, in fields that it reads without casts.</summary>
internal sealed class AvroStep(AvroSchema schema)
{
    public AvroSchema Schema => schema;

    public AvroType Type { get; } = schema.Type;

    /// <summary>Gets the bytes of a fixed type, or the number of symbols of an enum.</summary>
    public int Size { get; } = (schema as AvroFixedSchema)?.Size ?? (schema as AvroEnumSchema)?.Symbols.Count ?? 0;

    public AvroStep[] Parts { get; set; } = [];
}

/// <summary>Reads past one value. Each method returns false after it has recorded what is wrong.</summary>
internal ref struct AvroWalk(ReadOnlySpan<byte> data, long stepsMax)
{
    private const int PathPartsMax = 16;

    /// <summary>Maximum number of keys in all maps of a value. Each takes 8 bytes of memory.</summary>
    private const int KeysMax = 1_000_000;

    private readonly ReadOnlySpan<byte> data = data;
    private int position;
    private int keyCount;
    private string? problem;
    private List<string>? path;

    public long Steps { get; private set; }

    public bool End() => position == data.Length || Fail("more bytes follow the value");

    public readonly string Describe() =>
        path is null
            ? $"byte {position}: {problem}"
            : $"{string.Join('.', Enumerable.Reverse(path).Take(PathPartsMax))} at byte {position}: {problem}";

    public bool Read(AvroStep step, int depth)
    {
        // The caller's budget then throws with its own reason.
        if (++Steps > stepsMax)
            return false;
        return step.Type switch
        {
            AvroType.Null => true,
            AvroType.Boolean => Skip(1) && (data[position - 1] <= 1 || Fail("a boolean is neither 0 nor 1")),
            AvroType.Int => ReadLong(out long number) && (number == (int)number || Fail("an int has more than 32 bits")),
            AvroType.Long => ReadLong(out _),
            AvroType.Float => Skip(4),
            AvroType.Double => Skip(8),
            AvroType.Fixed => Skip(step.Size),
            AvroType.Bytes => ReadLong(out long length) && Skip(length),
            AvroType.String => ReadString(),
            AvroType.Enum => ReadLong(out long symbol) && ((ulong)symbol < (ulong)step.Size || Fail("the enum has no such symbol")),
            _ => ReadParts(step, depth + 1),
        };
    }

    private bool ReadParts(AvroStep step, int depth)
    {
        if (depth > SchemaLimits.DataDepthMax)
            return Fail($"the value is nested more than {SchemaLimits.DataDepthMax} levels deep");
        AvroStep[] parts = step.Parts;
        if (step.Type == AvroType.Union)
            return ReadLong(out long branch)
                && ((ulong)branch < (ulong)parts.Length ? Read(parts[branch], depth) : Fail("the union has no such branch"));
        if (step.Type != AvroType.Record)
            return ReadBlocks(parts[0], keys: step.Type == AvroType.Map ? [] : null, depth);
        for (int i = 0; i < parts.Length; i++)
        {
            if (Read(parts[i], depth))
                continue;
            (path ??= []).Add(((AvroRecordSchema)step.Schema).Fields[i].Name);
            return false;
        }

        return true;
    }

    // Each key of a map is noted as its hash code above its position.
    private bool ReadBlocks(AvroStep item, List<long>? keys, int depth)
    {
        while (ReadLong(out long count))
        {
            if (count == 0)
                return keys is null || AreDistinct(CollectionsMarshal.AsSpan(keys)) || Fail("a map has a key twice");
            // With a negative count, the size of the block follows. Readers skip the block by that size.
            long size = 0;
            if (count < 0 && !ReadLong(out size))
                return false;
            int start = position;
            for (ulong left = count < 0 ? unchecked((ulong)-count) : (ulong)count; left > 0; left--)
            {
                if ((keys is not null && !ReadKey(keys)) || !Read(item, depth))
                    return false;
            }

            if (count < 0 && size != position - start)
                return Fail("a block does not have the size that it states");
        }

        return false;
    }

    private bool ReadKey(List<long> keys)
    {
        keyCount++;
        if (keyCount > KeysMax)
            return Fail($"the maps of the value have more than {KeysMax} keys");
        int start = position;
        if (!ReadString())
            return false;
        var hash = new HashCode();
        hash.AddBytes(StringAt(start));
        keys.Add(((long)hash.ToHashCode() << 32) | (uint)start);
        return true;
    }

    private readonly bool AreDistinct(Span<long> keys)
    {
        keys.Sort();
        for (int i = 1; i < keys.Length; i++)
        {
            for (int other = i - 1; other >= 0 && keys[other] >> 32 == keys[i] >> 32; other--)
            {
                if (StringAt(unchecked((int)keys[other])).SequenceEqual(StringAt(unchecked((int)keys[i]))))
                    return false;
            }
        }

        return true;
    }

    private readonly ReadOnlySpan<byte> StringAt(int start)
    {
        int size = Varint.TryRead(data[start..], out ulong length);
        return data.Slice(start + size, (int)ZigZag.Decode64(length));
    }

    private bool ReadString() =>
        ReadLong(out long length)
        && Skip(length)
        && (Utf8.IsValid(data[(position - (int)length)..position]) || Fail("a string is not UTF-8"));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool ReadLong(out long value)
    {
        if ((uint)position >= (uint)data.Length || data[position] >= 0x80)
            return ReadLonger(out value);
        value = ZigZag.Decode64(data[position++]);
        return true;
    }

    private bool ReadLonger(out long value)
    {
        int size = Varint.TryRead(data[position..], out ulong bits);
        value = ZigZag.Decode64(bits);
        if (size <= 0)
            return Fail(size == 0 ? "the value ends too early" : "a number has more than 64 bits");
        position += size;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Skip(long count)
    {
        if ((ulong)count > (ulong)(data.Length - position))
            return Fail(count < 0 ? "a length is negative" : "the value ends too early");
        position += (int)count;
        return true;
    }

    private bool Fail(string reason)
    {
        problem = reason;
        return false;
    }
}
