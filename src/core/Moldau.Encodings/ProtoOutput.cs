using System.Runtime.InteropServices;

namespace Moldau.Encodings;

/// <summary>Collects the fields of a Protobuf message in the binary encoding. Null values are left out.</summary>
internal sealed class ProtoOutput
{
    public List<byte> Bytes { get; } = [];

    /// <summary>Gets the message. The span is valid until the next field is added.</summary>
    public ReadOnlySpan<byte> Written => CollectionsMarshal.AsSpan(Bytes);

    public ProtoOutput AddNumber(int number, long? value)
    {
        if (value is { } present)
            AddTag(number, ProtoWireType.Varint).AddVarint(present);
        return this;
    }

    /// <param name="size">4 or 8 bytes.</param>
    public ProtoOutput AddFixed(int number, long value, int size)
    {
        AddTag(number, size == 4 ? ProtoWireType.Fixed32 : ProtoWireType.Fixed64);
        for (int i = 0; i < size; i++)
            Bytes.Add((byte)(value >> (8 * i)));
        return this;
    }

    public ProtoOutput AddPart(int number, ProtoOutput? part) => part is null ? this : AddBytes(number, part.Written);

    public ProtoOutput AddGroup(int number, ProtoOutput part)
    {
        AddTag(number, ProtoWireType.StartGroup).Bytes.AddRange(part.Bytes);
        return AddTag(number, ProtoWireType.EndGroup);
    }

    public ProtoOutput AddBytes(int number, ReadOnlySpan<byte> data)
    {
        AddTag(number, ProtoWireType.Bytes).AddVarint(data.Length).Bytes.AddRange(data);
        return this;
    }

    private ProtoOutput AddTag(int number, ProtoWireType type) => AddVarint(((long)number << 3) + (int)type);

    private ProtoOutput AddVarint(long value)
    {
        Span<byte> encoded = stackalloc byte[Varint.BytesMax64];
        Bytes.AddRange(encoded[..Varint.Write(encoded, (ulong)value)]);
        return this;
    }
}
