using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Schemas.Tags;

/// <summary>Finds the records and fields of an Avro schema by their names.</summary>
internal static class AvroPlaces
{
    /// <summary>Returns a record, or a field of one; null if there is none. Without a namespace, the first record with the name is meant.</summary>
    public static JsonObject? Find(JsonNode root, SchemaTags place)
    {
        string path = place.Path.TrimStart('.');
        int dot = place.IsField ? path.LastIndexOf('.') : path.Length;
        if (dot < 0)
            return null;
        string record = path[..dot];
        string? field = place.IsField ? path[(dot + 1)..] : null;
        Queue<(JsonNode? Node, string Namespace)> left = new([(root, "")]);
        while (left.TryDequeue(out (JsonNode? Node, string Namespace) next))
        {
            if (next.Node is JsonArray union)
            {
                foreach (JsonNode? part in union)
                    left.Enqueue((part, next.Namespace));
            }
            else if (next.Node is JsonObject type)
            {
                string space = NamespaceOf(type) ?? next.Namespace;
                JsonArray fields = type["fields"] as JsonArray ?? [];
                if (IsNamed(type, space, record))
                    return field is null ? type : fields.OfType<JsonObject>().FirstOrDefault(each => TextOf(each, "name") == field);
                foreach (JsonObject each in fields.OfType<JsonObject>())
                    left.Enqueue((each["type"], space));
                foreach (string part in (string[])["items", "values", "type"])
                    left.Enqueue((type[part], space));
            }
        }

        return null;
    }

    private static bool IsNamed(JsonObject type, string space, string wanted)
    {
        if (TextOf(type, "type") != "record" || TextOf(type, "name") is not { } name)
            return false;
        string fullName = name.Contains('.') || space.Length == 0 ? name : $"{space}.{name}";
        return fullName == wanted || (!wanted.Contains('.') && fullName.EndsWith($".{wanted}", StringComparison.Ordinal));
    }

    // A name with dots brings its own.
    private static string? NamespaceOf(JsonObject type) =>
        TextOf(type, "name") is { } name && name.LastIndexOf('.') is var dot and > 0 ? name[..dot] : TextOf(type, "namespace");

    private static string? TextOf(JsonObject type, string property) =>
        type[property] is JsonValue value && value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
}
