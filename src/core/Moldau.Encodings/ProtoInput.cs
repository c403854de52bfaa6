using System.Buffers.Binary;

namespace Moldau.Encodings;

/// <summary>Reads Protobuf's binary encoding. Everything is checked against the bytes that are left.</summary>
/// <param name="data">The message.</param>
/// <param name="malformed">Creates the caller's exception from a description.</param>
internal ref struct ProtoInput(ReadOnlySpan<byte> data, Func<string, Exception> malformed)
{
    private readonly ReadOnlySpan<byte> data = data;
    private int position;

    /// <summary>Gets the number of bytes that were read.</summary>
    public readonly int Position => position;

    public readonly bool IsEnd => position >= data.Length;

    /// <summary>Reads the number and the wire type of the next field.</summary>
    public (int Number, ProtoWireType Type) ReadTag()
    {
        ulong tag = ReadVarint();
        if (tag >> 3 is 0 or > 536_870_911 || (tag & 7) > 5)
            throw Error($"{tag} is no tag of a field");
        return ((int)(tag >> 3), (ProtoWireType)(tag & 7));
    }

    /// <summary>Skips to the next text or message with a field number, and reads it. Returns false if there is none.</summary>
    public bool TryFind(int number, out ReadOnlySpan<byte> bytes)
    {
        while (!IsEnd)
        {
            (int next, ProtoWireType type) = ReadTag();
            if (next == number && type == ProtoWireType.Bytes)
            {
                bytes = ReadBytes();
                return true;
            }

            Skip(next, type);
        }

        bytes = default;
        return false;
    }

    public ulong ReadVarint()
    {
        int start = position;
        return Varint.TryReadLenient(data, ref position, Varint.BytesMax64, out ulong value)
            ? value
            : throw Error(Varint.LenientReason(position - start));
    }

    public uint ReadFixed32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(4));

    public ulong ReadFixed64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(8));

    public ReadOnlySpan<byte> ReadBytes()
    {
        ulong length = ReadVarint();
        return length <= (ulong)(data.Length - position)
            ? Take((int)length)
            : throw Error($"expected {length} bytes, but only {data.Length - position} are left");
    }

    /// <summary>Returns the bytes of a group, which ends with a tag.</summary>
    public ReadOnlySpan<byte> ReadGroup(int number)
    {
        int start = position;
        Stack<int> open = new([number]);
        while (true)
        {
            int end = position;
            (int next, ProtoWireType type) = ReadTag();
            if (type == ProtoWireType.StartGroup)
                open.Push(next);
            else if (type != ProtoWireType.EndGroup)
                Skip(next, type);
            else if (open.Pop() != next)
                throw Error($"the group {next} ends, which has not begun");
            if (open.Count == 0)
                return data[start..end];
        }
    }

    public void Skip(int number, ProtoWireType type)
    {
        _ = type switch
        {
            ProtoWireType.Varint => (int)(ReadVarint() & 1),
            ProtoWireType.Fixed32 => Take(4).Length,
            ProtoWireType.Fixed64 => Take(8).Length,
            ProtoWireType.Bytes => ReadBytes().Length,
            ProtoWireType.StartGroup => ReadGroup(number).Length,
            _ => throw Error($"the group {number} ends, which has not begun"),
        };
    }

    public readonly Exception Error(string message) => malformed($"byte {position}: {message}");

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > data.Length - position)
            throw Error($"expected {count} more bytes, but only {data.Length - position} are left");
        ReadOnlySpan<byte> taken = data.Slice(position, count);
        position += count;
        return taken;
    }
}
