using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>Represents an encoded value of a field.</summary>
/// <param name="Type">The wire type.</param>
/// <param name="Number">The value if it is no text, bytes or message.</param>
/// <param name="Bytes">The value if it is: a slice of the message, so that nested messages are not copied at each level.</param>
internal readonly record struct ProtoPart(ProtoWireType Type, ulong Number, ArraySegment<byte> Bytes)
{
    /// <summary>Returns the values of a message by their field numbers.</summary>
    public static Dictionary<int, List<ProtoPart>> ReadAll(ArraySegment<byte> data)
    {
        Dictionary<int, List<ProtoPart>> parts = [];
        ProtoInput input = new(data, SchemaDataException.Of);
        while (!input.IsEnd)
        {
            (int number, ProtoWireType type) = input.ReadTag();
            ProtoPart part = type switch
            {
                ProtoWireType.Varint => new ProtoPart(type, input.ReadVarint(), default),
                ProtoWireType.Fixed32 => new ProtoPart(type, input.ReadFixed32(), default),
                ProtoWireType.Fixed64 => new ProtoPart(type, input.ReadFixed64(), default),
                ProtoWireType.Bytes => new ProtoPart(type, 0, ReadBytes(data, ref input)),
                ProtoWireType.StartGroup => new ProtoPart(type, 0, data.Slice(input.Position, input.ReadGroup(number).Length)),
                _ => throw input.Error($"the group {number} ends, which has not begun"),
            };
            if (!parts.TryGetValue(number, out List<ProtoPart>? values))
                parts[number] = values = [];
            values.Add(part);
        }

        return parts;
    }

    /// <summary>Returns a message that has been written in parts: together their bytes are the bytes of the whole.</summary>
    public static ProtoPart Merge(List<ProtoPart> parts) =>
        parts.Count == 1
            ? parts[0]
            : new ProtoPart(
                ProtoWireType.Bytes,
                0,
                parts.Where(static part => part.Bytes.Count > 0).SelectMany(static part => part.Bytes).ToArray()
            );

    /// <summary>Returns the values of a repeated field. Numbers can be packed together.</summary>
    /// <param name="type">The name of the type.</param>
    /// <param name="isText">Whether the type is a message, which is never packed.</param>
    public IEnumerable<ProtoPart> Unpack(string type, bool isText)
    {
        if (Bytes.Array is null || isText || type is "string" or "bytes")
            return [this];
        List<ProtoPart> parts = [];
        ProtoInput input = new(Bytes, SchemaDataException.Of);
        while (!input.IsEnd)
        {
            ulong number = type switch
            {
                "fixed32" or "sfixed32" or "float" => input.ReadFixed32(),
                "fixed64" or "sfixed64" or "double" => input.ReadFixed64(),
                _ => input.ReadVarint(),
            };
            parts.Add(new ProtoPart(ProtoWireType.Varint, number, default));
        }

        return parts;
    }

    private static ArraySegment<byte> ReadBytes(ArraySegment<byte> data, ref ProtoInput input)
    {
        int length = input.ReadBytes().Length;
        return data.Slice(input.Position - length, length);
    }
}
