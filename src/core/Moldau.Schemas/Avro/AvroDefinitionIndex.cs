using System.Text.Json;
using Moldau.Schemas.Text;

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
        foreach (JsonElement branch in element.Items())
            Add(branch, around);
        if (element.ValueKind != JsonValueKind.Object)
            return;
        if (element.FindText("type") is "record" or "error" or "enum" or "fixed" && element.FindText("name") is { } text)
        {
            AvroName name = resolve(text, element.FindText("namespace") ?? around);
            definitions.TryAdd(name.FullName, (element, around));
            around = name.Namespace;
        }

        Add(element.Member("items"), around);
        Add(element.Member("values"), around);
        foreach (JsonElement field in element.Member("fields").Items())
            Add(field.Member("type"), around);
    }
}
