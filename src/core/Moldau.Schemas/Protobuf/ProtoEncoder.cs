using System.Text.Json;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>Encodes messages that are given in Protobuf's JSON mapping, as <see cref="ProtoDecoder"/> writes them.</summary>
internal sealed class ProtoEncoder(ProtoTypeTable types)
{
    // The limit of Protobuf's own libraries.
    private const int DepthMax = 100;

    /// <summary>Returns the binary encoding of a message.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="type">The full name of the message's type.</param>
    /// <param name="json">The message.</param>
    /// <exception cref="SchemaDataException">The text is no message of this type.</exception>
    public static byte[] EncodeJson(ParsedProtoSchema schema, string type, string json)
    {
        if (schema.Types.Get(type) is not { Message: not null } found)
            throw new SchemaDataException($"the schema has no message '{type}'");
        try
        {
            JsonElement message = JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = DepthMax });
            return [.. new ProtoEncoder(schema.Types).Encode(found, message, "$").Bytes];
        }
        // The latter for text that is no valid Unicode.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new SchemaDataException($"the text is no JSON: {e.Message}", e);
        }
    }

    /// <summary>Returns the exception for a value of the wrong kind.</summary>
    public static SchemaDataException Expected(string kind, string path) => new($"{path}: expected {kind}");

    private ProtoOutput Encode(ProtoType type, JsonElement value, string path) =>
        type.FullName == "google.protobuf.Any"
            ? EncodeAny(value, path)
            : ProtoKnownEncoder.TryEncode(type.FullName, value, path) ?? EncodeFields(type, PropertiesOf(value, path), path);

    private static JsonElement.ObjectEnumerator PropertiesOf(JsonElement value, string path) =>
        value.ValueKind == JsonValueKind.Object ? value.EnumerateObject() : throw Expected("an object", path);

    private ProtoOutput EncodeFields(ProtoType type, IEnumerable<JsonProperty> properties, string path)
    {
        ProtoOutput output = new();
        HashSet<int> given = [];
        foreach (JsonProperty property in properties)
        {
            string place = $"{path}.{property.Name}";
            ProtoMember member = type.FindJsonField(property.Name)
                ?? throw new SchemaDataException($"{place}: {type.FullName} has no such field");
            // Null stands for an absent field, except in the types that can hold it.
            bool holdsNull = !member.IsRepeated && member.Type?.FullName is "google.protobuf.Value" or "google.protobuf.NullValue";
            if (property.Value.ValueKind == JsonValueKind.Null && !holdsNull)
                continue;
            if (!given.Add(member.Field.Number))
                throw new SchemaDataException($"{place}: the field is given twice");
            AddField(output, member, property.Value, place);
        }

        if (type.Message!.Fields.Find(each => each.Label == "required" && !given.Contains(each.Number)) is { } missing)
            throw new SchemaDataException($"{path}: the field '{missing.Name}' is required");
        if (type.Message.OneOfs.Find(oneOf => oneOf.Fields.Count(each => given.Contains(each.Number)) > 1) is { } choice)
            throw new SchemaDataException($"{path}: only one field of '{choice.Name}' can be given");
        return output;
    }

    // Repeated numbers are not packed. Every parser has to accept both forms.
    private void AddField(ProtoOutput output, ProtoMember member, JsonElement value, string path)
    {
        if (member.Type is { MapType: not null } entry && entry.FindField(1) is { } key && entry.FindField(2) is { } content)
        {
            foreach (JsonProperty property in PropertiesOf(value, path))
            {
                ProtoOutput pair = new();
                ProtoScalarEncoder.Add(pair, 1, key.Field.Type, property.Name, $"{path}.{property.Name}");
                AddValue(pair, content, property.Value, $"{path}.{property.Name}");
                output.AddPart(member.Field.Number, pair);
            }
        }
        else if (member.IsRepeated)
        {
            if (value.ValueKind != JsonValueKind.Array)
                throw Expected("an array", path);
            foreach ((int index, JsonElement item) in value.EnumerateArray().Index())
                AddValue(output, member, item, $"{path}[{index}]");
        }
        else
        {
            AddValue(output, member, value, path);
        }
    }

    private void AddValue(ProtoOutput output, ProtoMember member, JsonElement value, string path)
    {
        int number = member.Field.Number;
        if (member.Type is not { } type)
            ProtoScalarEncoder.Add(output, number, member.Field.Type, value, path);
        else if (type.Message is null)
            output.AddNumber(number, ConstantOf(type, value) ?? throw Expected($"a constant of {type.FullName}", path));
        else if (member.IsGroup)
            output.AddGroup(number, Encode(type, value, path));
        else
            output.AddPart(number, Encode(type, value, path));
    }

    private static int? ConstantOf(ProtoType type, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => type.FindConstant(value.GetString()!),
            JsonValueKind.Number when value.TryGetInt32(out int number) => number,
            JsonValueKind.Null when type.FullName == "google.protobuf.NullValue" => 0,
            _ => null,
        };

    // {"@type":"type.googleapis.com/shop.Order","number":42}
    private ProtoOutput EncodeAny(JsonElement value, string path)
    {
        JsonProperty[] properties = [.. PropertiesOf(value, path)];
        if (properties.Length == 0)
            return new ProtoOutput();
        if (!value.TryGetProperty("@type", out JsonElement named) || named.ValueKind != JsonValueKind.String)
            throw Expected("the name of a type in \"@type\"", path);
        string address = named.GetString()!;
        ProtoOutput output = new ProtoOutput().AddText(1, address);
        ProtoType? type = types.Get(address[(address.LastIndexOf('/') + 1)..]);
        if (type is { Message: not null, Package: not "google.protobuf" })
            return output.AddPart(2, EncodeFields(type, properties.Where(static each => each.Name != "@type"), path));
        if (!value.TryGetProperty("value", out JsonElement content))
            throw Expected("a type of the schema, or its bytes in \"value\"", path);
        if (type?.Message is not null)
            return output.AddPart(2, Encode(type, content, $"{path}.value"));
        ProtoScalarEncoder.Add(output, 2, "bytes", content, $"{path}.value");
        return output;
    }
}
