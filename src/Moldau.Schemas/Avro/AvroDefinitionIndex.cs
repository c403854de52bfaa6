using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Finds the definitions of named types in the text of a schema, for references that stand before them.</summary>
internal sealed class AvroDefinitionIndex
{
    private readonly Dictionary<string, (JsonElement Element, string? Around)> definitions = new(StringComparer.Ordinal);
    private readonly Func<string, string?, AvroName> resolve;

    /// <param name="resolve">Returns the name that a text stands for within a namespace.</param>
    public AvroDefinitionIndex(JsonElement root, Func<string, string?, AvroName> resolve)
    {
        this.resolve = resolve;
        Add(root, null);
    }

    /// <param name="around">The namespace around the definition.</param>
    public bool TryGet(string fullName, out JsonElement element, out string? around)
    {
        bool isKnown = definitions.TryGetValue(fullName, out (JsonElement Element, string? Around) found);
        (element, around) = found;
        return isKnown;
    }

    private void Add(JsonElement element, string? around)
    {
        SchemaLimits.CheckStack();
        if (element.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement branch in element.EnumerateArray())
                Add(branch, around);
            return;
        }

        if (element.ValueKind != JsonValueKind.Object)
            return;
        if (TextOf(element, "type") is "record" or "error" or "enum" or "fixed" && TextOf(element, "name") is { } text)
        {
            AvroName name = resolve(text, TextOf(element, "namespace") ?? around);
            definitions.TryAdd(name.FullName, (element, around));
            around = name.Namespace;
        }

        if (element.TryGetProperty("items", out JsonElement items))
            Add(items, around);
        if (element.TryGetProperty("values", out JsonElement values))
            Add(values, around);
        if (!element.TryGetProperty("fields", out JsonElement fields) || fields.ValueKind != JsonValueKind.Array)
            return;
        foreach (JsonElement field in fields.EnumerateArray())
        {
            if (field.ValueKind == JsonValueKind.Object && field.TryGetProperty("type", out JsonElement type))
                Add(type, around);
        }
    }

    private static string? TextOf(JsonElement element, string property) =>
        element.TryGetProperty(property, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
