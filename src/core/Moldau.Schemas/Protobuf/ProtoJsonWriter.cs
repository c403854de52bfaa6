using System.Text.Json;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Writes messages as Protobuf's JSON mapping says: 64-bit integers are text, so that no reader rounds them, and bytes are Base64. Fields
/// without a value have their default.
/// </summary>
internal sealed class ProtoJsonWriter(Utf8JsonWriter writer, ProtoTypeTable types)
{
    // The limit of Protobuf's own libraries.
    private const int DepthMax = 100;

    private readonly ProtoKnownJson known = new(writer);
    private int depth;

    public void WriteMessage(ProtoType type, ArraySegment<byte> data)
    {
        if (++depth > DepthMax)
            throw new SchemaDataException($"messages are nested more than {DepthMax} levels deep");
        Dictionary<int, List<ProtoPart>> parts = ProtoPart.ReadAll(data);
        if (!known.TryWrite(type.FullName, parts, WriteAny))
        {
            writer.WriteStartObject();
            WriteFields(type, parts);
            writer.WriteEndObject();
        }

        depth--;
    }

    // The work follows the data and the output, not the number of fields that the message could have.
    private void WriteFields(ProtoType type, Dictionary<int, List<ProtoPart>> parts)
    {
        foreach (int number in parts.Keys.Union(type.FieldsWithDefault).Order())
        {
            if (type.FindField(number) is not { } member)
                continue;
            writer.WritePropertyName(member.JsonName);
            WriteField(member, parts.GetValueOrDefault(number) ?? []);
        }
    }

    private void WriteField(ProtoMember member, List<ProtoPart> parts)
    {
        if (member.Type is { MapType: not null } entry && entry.FindField(1) is { } key && entry.FindField(2) is { } value)
        {
            WriteMap(key, value, parts);
            return;
        }

        if (member.IsRepeated)
            writer.WriteStartArray();
        foreach (ProtoPart part in member.ValuesOf(parts))
            WriteValue(member, part);
        if (member.IsRepeated)
            writer.WriteEndArray();
    }

    private void WriteMap(ProtoMember keyField, ProtoMember valueField, List<ProtoPart> entries)
    {
        // The last entry with a key counts.
        OrderedDictionary<string, ProtoPart> values = new(StringComparer.Ordinal);
        foreach (ProtoPart entry in entries)
        {
            Dictionary<int, List<ProtoPart>> parts = ProtoPart.ReadAll(entry.Bytes);
            string key = ProtoScalar.TextOf(keyField.Field.Type, parts.TryGetValue(1, out List<ProtoPart>? keys) ? keys[^1] : default);
            values[key] = parts.TryGetValue(2, out List<ProtoPart>? contents) ? contents[^1] : default;
        }

        writer.WriteStartObject();
        foreach ((string key, ProtoPart value) in values)
        {
            writer.WritePropertyName(key);
            WriteValue(valueField, value);
        }

        writer.WriteEndObject();
    }

    private void WriteValue(ProtoMember member, ProtoPart part)
    {
        if (member.Type is not { } type)
            ProtoScalar.Write(writer, member.Field.Type, part);
        else if (type.Message is not null)
            WriteMessage(type, part.Bytes);
        else if (type.FullName == "google.protobuf.NullValue")
            writer.WriteNullValue();
        else if (type.FindConstant((int)part.Number) is { } constant)
            writer.WriteStringValue(constant);
        // A number without a name is one of a later version.
        else
            writer.WriteNumberValue((int)part.Number);
    }

    // {"@type":"type.googleapis.com/shop.Order","number":42}
    private void WriteAny(string address, ArraySegment<byte> content)
    {
        writer.WriteStartObject();
        writer.WriteString("@type", address);
        ProtoType? type = types.Get(address[(address.LastIndexOf('/') + 1)..]);
        if (type?.Message is null)
            writer.WriteBase64String("value", content);
        else if (type.Package == "google.protobuf")
        {
            writer.WritePropertyName("value");
            WriteMessage(type, content);
        }
        else
            WriteFields(type, ProtoPart.ReadAll(content));
        writer.WriteEndObject();
    }
}
