namespace Moldau.Schemas.Protobuf;

/// <summary>Collects the fields of a message in the binary encoding. Null values are left out.</summary>
internal sealed class ProtoOutput
{
    public List<byte> Bytes { get; } = [];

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

    public ProtoOutput AddText(int number, string? text) => text is null ? this : AddBytes(number, ProtoStrings.ToBytes(text));

    public ProtoOutput AddPart(int number, ProtoOutput? part) => part is null ? this : AddBytes(number, part.Bytes);

    public ProtoOutput AddGroup(int number, ProtoOutput part)
    {
        AddTag(number, ProtoWireType.StartGroup).Bytes.AddRange(part.Bytes);
        return AddTag(number, ProtoWireType.EndGroup);
    }

    public ProtoOutput AddBytes(int number, IReadOnlyCollection<byte> data)
    {
        AddTag(number, ProtoWireType.Bytes).AddVarint(data.Count).Bytes.AddRange(data);
        return this;
    }

    private ProtoOutput AddTag(int number, ProtoWireType type) => AddVarint(((long)number << 3) + (int)type);

    private ProtoOutput AddVarint(long value)
    {
        ulong rest = unchecked((ulong)value);
        for (; rest >= 0x80; rest >>= 7)
            Bytes.Add((byte)((rest & 0x7F) | 0x80));
        Bytes.Add((byte)rest);
        return this;
    }
}
