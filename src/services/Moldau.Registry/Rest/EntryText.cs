using System.Globalization;
using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Rest;

/// <summary>Writes schemas as responses contain them.</summary>
internal static class EntryText
{
    /// <summary>Writes a version of a subject.</summary>
    /// <param name="entry">The version.</param>
    /// <param name="text">The text of the schema, if the client asked for another form than the registered one.</param>
    /// <param name="isQualified">Whether references name the contexts of their subjects.</param>
    /// <param name="aliases">Other names of the subject.</param>
    /// <param name="tags">The tags that the client asked for, as JSON.</param>
    /// <param name="withOffset">Whether the client asked for the offset of its record.</param>
    public static string Write(
        SchemaEntry entry,
        string? text = null,
        bool isQualified = false,
        string[]? aliases = null,
        string? tags = null,
        bool withOffset = false
    ) =>
        AddContent(
                new JsonObjectText()
                    .Add("subject", entry.Subject.FullName)
                    .Add("version", entry.Version)
                    .Add("id", entry.Id)
                    .Add("guid", entry.Content.Guid),
                entry,
                text,
                isQualified
            )
            .AddJson("schemaTags", tags)
            .AddJson("offset", withOffset ? entry.Offset?.ToString(CultureInfo.InvariantCulture) : null)
            .AddJson("aliases", aliases is { Length: > 0 } ? JsonObjectText.TextsOf(aliases) : null)
            .ToString();

    /// <summary>Writes the response to a registration.</summary>
    public static string WriteRegistered(SchemaEntry entry, string? text = null) =>
        AddContent(
                new JsonObjectText().Add("id", entry.Id).Add("version", entry.Version).Add("guid", entry.Content.Guid),
                entry,
                text,
                isQualified: false
            )
            .ToString();

    /// <summary>Writes a schema that was found by its id.</summary>
    /// <param name="isNamed">Whether to write the subject, which is one of several.</param>
    public static string WriteSchema(SchemaEntry entry, string text, bool isNamed, int? lastId, bool isQualified, string? tags = null)
    {
        JsonObjectText target = new();
        if (isNamed)
            target.Add("subject", entry.Subject.FullName).Add("version", entry.Version);
        return AddContent(target.Add("guid", entry.Content.Guid), entry, text, isQualified)
            .AddJson("schemaTags", tags)
            .Add("maxId", lastId)
            .ToString();
    }

    private static JsonObjectText AddContent(JsonObjectText target, SchemaEntry entry, string? text, bool isQualified) =>
        target
            .Add("schemaType", entry.Content.TypeName)
            .AddJson("references", SchemaFormat.WriteReferences(isQualified ? Qualify(entry) : entry.Content.References))
            .AddJson("metadata", entry.Content.Metadata)
            .AddJson("ruleSet", entry.Content.RuleSet)
            .Add("schema", text ?? entry.Content.Text)
            .Add("deleted", entry.IsDeleted ? true : null);

    private static SchemaReference[] Qualify(SchemaEntry entry) =>
        [.. entry.Content.References.Select(reference => reference with { Subject = entry.Subject.Find(reference.Subject).FullName })];
}
