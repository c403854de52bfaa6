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
        JsonElement value = JsonObjectText.Parse(data);
        int id = value.FindInt("id") ?? throw new JsonException("a schema has no id");
        SchemaContent content = ReadContent(value) with { StoredHash = ReadHash(value) };
        return new SchemaEntry(SubjectName.Parse(key.Subject), key.Version, id, content, value.Flag("deleted"));
    }

    /// <summary>Reads what a schema consists of, from a record or a request.</summary>
    /// <exception cref="JsonException">The value is damaged.</exception>
    public static SchemaContent ReadContent(JsonElement value) =>
        new(
            value.FindText("schemaType") ?? "AVRO",
            value.FindText("schema") ?? "",
            [.. value.Member("references").Items().Select(ReadReference)],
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
        value.Find("md5", JsonValueKind.String) is { } text && text.TryGetBytesFromBase64(out byte[]? hash) && hash.Length == 16
            ? hash
            : null;

    private static SchemaReference ReadReference(JsonElement reference) =>
        reference.FindText("name") is { } name
        && reference.FindText("subject") is { } subject
        && reference.FindInt("version") is { } version
            ? new SchemaReference(name, subject, version)
            : throw new JsonException($"a reference needs 'name', 'subject' and 'version': {reference.GetRawText()}");

    /// <summary>Returns a property that is an object, sorted so that the same metadata is the same text; otherwise null.</summary>
    private static string? JsonOf(JsonElement value, string property) =>
        value.Find(property, JsonValueKind.Object) is { } content ? JsonText.KeyOf(content) : null;
}
