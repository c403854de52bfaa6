using System.Globalization;
using System.Text.Json.Nodes;

namespace Moldau.Schemas.Tags;

/// <summary>
/// Finds the parts of a JSON schema by paths such as <c>object.address.object.city</c>, which name the kind of each schema on the way:
/// <c>object</c> with a property or a definition, <c>array</c>, <c>not</c>, or <c>allof</c>, <c>anyof</c> and <c>oneof</c> with the number of the part.
/// </summary>
internal static class JsonSchemaPlaces
{
    /// <summary>Returns the part at a place; null if there is none.</summary>
    public static JsonObject? Find(JsonNode root, SchemaTags place)
    {
        string[] path = place.Path.TrimStart('.').Split('.');
        // Each part can take a frame of the stack, also without leading deeper into the schema.
        return path.Length > SchemaLimits.JsonDepthMax ? null : Find(root, path.AsSpan(), place.IsField);
    }

    private static JsonObject? Find(JsonNode? schema, ReadOnlySpan<string> path, bool isField)
    {
        if (schema is not JsonObject node || path.IsEmpty)
            return null;
        ReadOnlySpan<string> rest = path[1..];
        return path[0] switch
        {
            "object" => FindInObject(node, rest, isField),
            "array" => Find(node["items"], rest, isField),
            "not" => Find(node["not"], rest, isField),
            "allof" => FindPart(node, "allOf", rest, isField),
            "anyof" => FindPart(node, "anyOf", rest, isField),
            "oneof" => FindPart(node, "oneOf", rest, isField),
            _ => null,
        };
    }

    private static JsonObject? FindInObject(JsonObject node, ReadOnlySpan<string> path, bool isField)
    {
        if (path.IsEmpty)
            return isField ? null : node;
        bool isDefinition = path[0] is "definitions" or "$defs";
        if ((isDefinition ? node[path[0]] : node["properties"]) is not JsonObject members)
            return null;
        if (isDefinition)
            path = path[1..];
        // Names can have dots themselves.
        for (int length = 1; length <= path.Length; length++)
        {
            if (members[string.Join('.', path[..length])] is JsonObject found)
                return length == path.Length ? found : Find(found, path[length..], isField);
        }

        return null;
    }

    private static JsonObject? FindPart(JsonObject node, string keyword, ReadOnlySpan<string> path, bool isField)
    {
        if (path.IsEmpty || !int.TryParse(path[0], NumberStyles.None, CultureInfo.InvariantCulture, out int index))
            return null;
        ReadOnlySpan<string> rest = path[1..];
        if (node[keyword] is JsonArray parts)
            return index < parts.Count ? Find(parts[index], rest, isField) : null;
        // "type": ["null", "object"] counts as anyOf, and "if" with "then" and "else" as allOf.
        return rest is ["conditional", "if" or "then" or "else", ..] ? Find(node[rest[1]], rest[2..], isField) : Find(node, rest, isField);
    }
}
