using System.Text;
using System.Text.Json;
using Moldau.Registry.State;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Storage;

/// <summary>Reads and writes the values of schemas.</summary>
internal static class SchemaFormat
{
    public static byte[] Write(SchemaEntry entry) =>
        new JsonObjectText()
            .Add("subject", entry.Subject.FullName)
            .Add("version", entry.Version)
            .Add("id", entry.Id)
            .Add("md5", entry.Content.StoredHash is { } hash ? Convert.ToBase64String(hash) : null)
            .Add("schemaType", entry.Content.TypeName)
            .AddJson("references", WriteReferences(entry.Content.References))
            .AddJson("metadata", entry.Content.Metadata)
            .AddJson("ruleSet", entry.Content.RuleSet)
            .Add("schema", entry.Content.Text)
            .Add("deleted", entry.IsDeleted)
            .ToBytes();

    /// <exception cref="JsonException">The value is damaged.</exception>
    public static SchemaEntry Read(RegistryKey key, byte[] data)
    {
        JsonElement value = JsonFields.ParseObject(data);
        int id = JsonFields.NumberOf(value, "id") ?? throw new JsonException("a schema has no id");
        SchemaContent content = ReadContent(value) with { StoredHash = ReadHash(value) };
        return new SchemaEntry(SubjectName.Parse(key.Subject), key.Version, id, content, JsonFields.IsTrue(value, "deleted"));
    }

    /// <summary>Reads what a schema consists of, from a record or a request.</summary>
    /// <exception cref="JsonException">The value is damaged.</exception>
    public static SchemaContent ReadContent(JsonElement value) =>
        new(
            JsonFields.TextOf(value, "schemaType") ?? "AVRO",
            JsonFields.TextOf(value, "schema") ?? "",
            [.. ReadReferences(value)],
            JsonOf(value, "metadata"),
            JsonOf(value, "ruleSet")
        );

    public static string? WriteReferences(IReadOnlyList<SchemaReference> references) =>
        references.Count == 0
            ? null
            : JsonObjectText.ArrayOf(
                references.Select(static reference =>
                    new JsonObjectText()
                        .Add("name", reference.Name)
                        .Add("subject", reference.Subject)
                        .Add("version", reference.Version)
                        .ToString()
                )
            );

    private static byte[]? ReadHash(JsonElement value) =>
        value.TryGetProperty("md5", out JsonElement text)
        && text.ValueKind == JsonValueKind.String
        && text.TryGetBytesFromBase64(out byte[]? hash)
        && hash.Length == 16
            ? hash
            : null;

    private static IEnumerable<SchemaReference> ReadReferences(JsonElement value)
    {
        if (!value.TryGetProperty("references", out JsonElement references) || references.ValueKind != JsonValueKind.Array)
            yield break;
        foreach (JsonElement reference in references.EnumerateArray())
        {
            if (
                reference.ValueKind != JsonValueKind.Object
                || JsonFields.TextOf(reference, "name") is not { } name
                || JsonFields.TextOf(reference, "subject") is not { } subject
                || JsonFields.NumberOf(reference, "version") is not { } number
            )
                throw new JsonException($"a reference needs 'name', 'subject' and 'version': {reference.GetRawText()}");
            yield return new SchemaReference(name, subject, number);
        }
    }

    /// <summary>Returns an object with its properties sorted by name, so that the same metadata is the same text.</summary>
    public static string Sort(JsonElement value)
    {
        StringBuilder text = new();
        JsonText.Append(text, value, sorted: true);
        return text.ToString();
    }

    /// <summary>Returns a property that is an object, sorted; otherwise null.</summary>
    private static string? JsonOf(JsonElement value, string property) =>
        value.TryGetProperty(property, out JsonElement content) && content.ValueKind == JsonValueKind.Object ? Sort(content) : null;
}
