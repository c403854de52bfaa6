using System.Text.Json;
using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas.Tags;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Rest;

/// <summary>Reads the tags that a request adds to a schema or removes from it, and writes those that it asks for.</summary>
internal static class TagFields
{
    /// <param name="body">The body of the request.</param>
    /// <param name="property">The property with the list.</param>
    /// <exception cref="RegistryException">The list is malformed.</exception>
    public static IReadOnlyList<SchemaTags> Read(JsonElement body, string property)
    {
        if (!body.TryGetProperty(property, out JsonElement list) || list.ValueKind == JsonValueKind.Null)
            return [];
        return list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Select(item => ReadItem(item, property))]
            : throw Malformed(property);
    }

    /// <summary>Returns the places that have one of the tags in the parameter <c>findTags</c>, as JSON; null if there are none.</summary>
    /// <exception cref="RegistryException">The schema is invalid.</exception>
    public static string? Find(RequestScope scope, RequestTarget target, SchemaEntry entry)
    {
        HashSet<string> wanted = [.. target.Texts("findTags").SelectMany(static list => list.Split(','))];
        if (wanted.Count == 0)
            return null;
        SchemaTags[] found = [.. TagSearch.Find(scope, entry).Where(place => wanted.Contains("*") || wanted.Overlaps(place.Tags))];
        return found.Length == 0 ? null : JsonObjectText.ArrayOf(found.Select(WriteItem));
    }

    private static string WriteItem(SchemaTags place) =>
        new JsonObjectText()
            .AddJson(
                "schemaEntity",
                new JsonObjectText().Add("entityPath", place.Path).Add("entityType", place.IsField ? "sr_field" : "sr_record").ToString()
            )
            .AddJson("tags", JsonObjectText.TextsOf(place.Tags))
            .ToString();

    // {"schemaEntity":{"entityPath":"Order.number","entityType":"sr_field"},"tags":["PII"]}
    private static SchemaTags ReadItem(JsonElement item, string property)
    {
        JsonElement place = item.Member("schemaEntity");
        if (
            place.FindText("entityPath") is not { Length: > 0 } path
            || place.FindText("entityType") is not { } type
            || type is not ("sr_record" or "sr_field")
            || item.Find("tags", JsonValueKind.Array) is not { } tags
        )
            throw Malformed(property);
        return new SchemaTags(path, type == "sr_field", [.. tags.EnumerateArray().Select(static tag => tag.ToString())]);
    }

    private static RegistryException Malformed(string property) =>
        RegistryException.BadRequest(
            $$"""'{{property}}' needs a list of {"schemaEntity":{"entityPath":"Order.number","entityType":"sr_field"},"tags":["PII"]}; entityType can be sr_record, too"""
        );
}
