using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Schemas.Tags;

/// <summary>Changes tags in schemas that are written in JSON: the property <c>confluent:tags</c> of a record or a field.</summary>
internal static class JsonNodeTags
{
    private const string Property = "confluent:tags";

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = SchemaLimits.JsonDepthMax };

    /// <summary>Returns the text of a schema with other tags.</summary>
    /// <param name="text">The text.</param>
    /// <param name="find">Returns the object at a place; null if there is none.</param>
    /// <param name="added">The tags to add.</param>
    /// <param name="removed">The tags to remove after that.</param>
    /// <exception cref="SchemaException">The schema does not have one of the places.</exception>
    public static string Change(
        string text,
        Func<JsonNode, SchemaTags, JsonObject?> find,
        IEnumerable<SchemaTags> added,
        IEnumerable<SchemaTags> removed
    )
    {
        JsonNode root = JsonNode.Parse(text, documentOptions: Options)!;
        foreach (SchemaTags tags in added)
            Change(find(root, tags) ?? throw tags.NotFound(), tags.Tags, []);
        foreach (SchemaTags tags in removed)
            Change(find(root, tags) ?? throw tags.NotFound(), [], tags.Tags);
        return root.ToJsonString();
    }

    private static void Change(JsonObject place, IEnumerable<string> added, IEnumerable<string> removed)
    {
        IEnumerable<string> before = place[Property] is JsonArray known ? known.Select(static tag => $"{tag}") : [];
        string[] tags = SchemaTags.Change(before, added, removed);
        if (tags.Length == 0)
            place.Remove(Property);
        else
            place[Property] = new JsonArray([.. tags.Select(static tag => (JsonNode)tag)]);
    }
}
