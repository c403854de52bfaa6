using System.Globalization;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>Represents a schema in a document.</summary>
/// <param name="Schema">The schema.</param>
/// <param name="Base">The address that relative references in it start from.</param>
internal readonly record struct JsonPlace(JsonElement Schema, Uri Base);

/// <summary>
/// Finds the schemas that <c>$ref</c> names: in the same document, and in those that the registry has as its references. Nothing is ever
/// fetched from other places.
/// </summary>
internal sealed class JsonDocuments
{
    private static readonly Uri Start = new("mem://input/");

    // Also by the names that the registry gave them.
    private readonly Dictionary<string, JsonPlace> documents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, JsonPlace> anchors = new(StringComparer.Ordinal);

    // By the address of their resource.
    private readonly Dictionary<string, List<(string Name, JsonPlace Place)>> dynamicAnchors = new(StringComparer.Ordinal);

    // The parts of documents through which references lead. A JsonElement finds a property or an item only by going through all.
    private readonly Dictionary<string, Node> walked = new(StringComparer.Ordinal);

    public JsonDocuments(JsonElement root, IReadOnlyList<ReferencedSchema> references)
    {
        long size = JsonText.SizeOf(root) + references.Sum(static reference => (long)reference.Text.Length);
        Chars = new SchemaBudget(
            SchemaLimits.RereadCharsMax(size),
            "following the schema's references and combinations reads",
            "characters"
        );
        Root = Enter(new JsonPlace(root, Start), root);
        documents[Key(Root.Base)] = Root;
        documents[""] = Root;
        foreach (ReferencedSchema reference in references)
        {
            JsonElement schema = JsonText.Parse(reference.Text);
            Uri address = Resolve(Root.Base, reference.Name) ?? Start;
            JsonPlace place = Enter(new JsonPlace(schema, address), schema);
            documents[Key(address)] = documents[reference.Name] = place;
            Index(place);
        }

        Index(Root);
    }

    public JsonPlace Root { get; }

    /// <summary>Gets whether the schema is of draft 2019-09 or 2020-12.</summary>
    public bool IsModern =>
        Root.Schema.FindText("$schema") is { } draft
        && (draft.Contains("2019-09", StringComparison.Ordinal) || draft.Contains("2020-12", StringComparison.Ordinal));

    /// <summary>Gets the budget for what is read more than once.</summary>
    public SchemaBudget Chars { get; }

    /// <summary>Returns the place within a schema.</summary>
    public JsonPlace Enter(JsonPlace place, JsonElement schema) =>
        new(schema, (IdOf(schema) is { } id ? Resolve(place.Base, id) : null) ?? place.Base);

    /// <summary>Returns the <c>$dynamicAnchor</c> of a schema, or an empty name for <c>$recursiveAnchor</c>; null if it has neither.</summary>
    public static string? DynamicAnchorOf(JsonElement schema) => schema.Flag("$recursiveAnchor") ? "" : schema.FindText("$dynamicAnchor");

    /// <summary>Returns the schemas with a <see cref="DynamicAnchorOf"/> in the resource that contains a place.</summary>
    public IReadOnlyList<(string Name, JsonPlace Place)> DynamicAnchorsAround(JsonPlace place) =>
        dynamicAnchors.Count == 0 ? [] : dynamicAnchors.GetValueOrDefault(Key(place.Base), []);

    /// <summary>Returns the schema that a reference names.</summary>
    /// <param name="name">An unambiguous name of the schema.</param>
    /// <exception cref="SchemaException">There is none.</exception>
    public JsonPlace Find(JsonPlace from, string reference, out string name)
    {
        string[] parts = reference.Split('#', 2);
        string fragment = parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "";
        Uri? address = Resolve(from.Base, parts[0]);
        string document = address is null ? parts[0] : Key(address);
        name = $"{document}#{fragment}";
        if (!documents.TryGetValue(document, out JsonPlace place) && !(parts[0].Length > 0 && documents.TryGetValue(parts[0], out place)))
            throw new SchemaException(
                $"the reference '{reference}' is not in the schema: register its schema, and add it to the references with the name '{parts[0]}'. Addresses are not fetched"
            );
        if (fragment.Length == 0)
            return place;
        if (fragment[0] != '/')
            return anchors.TryGetValue(name, out JsonPlace anchor) ? anchor : throw Missing(reference);
        string start = documents.ContainsKey(document) ? document : parts[0];
        return Walk(walked.TryGetValue(start, out Node? node) ? node : walked[start] = new Node(place), fragment, reference);
    }

    private Uri? Resolve(Uri start, string relative)
    {
        if (!Uri.TryCreate(start, relative, out Uri? address))
            return null;
        Chars.Spend(SchemaLimits.CheckName(address.AbsoluteUri).Length);
        return address;
    }

    private JsonPlace Walk(Node node, string pointer, string reference)
    {
        foreach (string segment in pointer[1..].Split('/'))
        {
            string key = segment.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            if (
                node.Place.Schema.ValueKind == JsonValueKind.Array
                && int.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
            )
                key = $"{index}";
            Dictionary<string, Node> parts = node.Parts ??= PartsOf(node.Place);
            // Definitions have two names, of earlier and later drafts.
            node = parts.GetValueOrDefault(key)
                ?? (key == "$defs" ? parts.GetValueOrDefault("definitions") : null)
                ?? throw Missing(reference);
        }

        return node.Place;
    }

    private Dictionary<string, Node> PartsOf(JsonPlace place)
    {
        Chars.Spend(JsonText.SizeOf(place.Schema) / 16);
        IEnumerable<KeyValuePair<string, JsonElement>> parts = place.Schema.ValueKind switch
        {
            JsonValueKind.Object => JsonText.PropertiesOf(place.Schema),
            JsonValueKind.Array => place.Schema.EnumerateArray().Select(static (item, index) => KeyValuePair.Create($"{index}", item)),
            _ => [],
        };
        return parts.ToDictionary(static part => part.Key, part => new Node(Enter(place, part.Value)), StringComparer.Ordinal);
    }

    private static SchemaException Missing(string reference) => new($"the reference '{reference}' leads to nothing in its schema");

    // Schemas inside can have addresses and anchors of their own.
    private void Index(JsonPlace place)
    {
        SchemaLimits.CheckStack();
        if (place.Schema.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement item in place.Schema.EnumerateArray())
                Index(Enter(place, item));
        }

        if (place.Schema.ValueKind != JsonValueKind.Object)
            return;
        if (IdOf(place.Schema) is not null)
            documents.TryAdd(Key(place.Base), place);
        if (DynamicAnchorOf(place.Schema) is { } dynamic)
        {
            Chars.Spend(place.Base.AbsoluteUri.Length);
            dynamicAnchors.TryAdd(Key(place.Base), []);
            dynamicAnchors[Key(place.Base)].Add((dynamic, place));
        }

        foreach (string keyword in (string[])["$anchor", "$dynamicAnchor", "$id", "id"])
        {
            if (place.Schema.FindText(keyword) is { } text && (keyword[^1] == 'r' || text.StartsWith('#')))
            {
                Chars.Spend(place.Base.AbsoluteUri.Length);
                anchors.TryAdd($"{Key(place.Base)}#{text.TrimStart('#')}", place);
            }
        }

        foreach (JsonProperty property in place.Schema.EnumerateObject())
        {
            if (property.Name is not ("enum" or "const" or "default" or "examples"))
                Index(Enter(place, property.Value));
        }
    }

    // A property can be called "id" too, whose schema is no text.
    private static string? IdOf(JsonElement schema) =>
        (schema.FindText("$id") ?? schema.FindText("id")) is { } id && !id.StartsWith('#') ? id : null;

    private static string Key(Uri address) => address.AbsoluteUri.Split('#')[0];

    private sealed class Node(JsonPlace place)
    {
        public JsonPlace Place => place;
        public Dictionary<string, Node>? Parts { get; set; }
    }
}
