using Moldau.Registry.State;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;

namespace Moldau.Registry.Operations;

/// <summary>
/// Finds a Protobuf schema that an earlier release stored in its reduced form (<see cref="ParsedProtoSchema.ReducedText"/>). Only look-ups
/// use this: a registration must store what the reduced form lacks.
/// </summary>
internal sealed class ReducedSearch(RequestScope scope, bool isNormal)
{
    private readonly Dictionary<(SchemaEntry, SchemaEntry), bool> compared = [];

    /// <summary>Returns the version; null if there is none.</summary>
    /// <exception cref="RegistryException">The schema is invalid.</exception>
    /// <exception cref="SchemaException">It has no reduced form or no descriptor.</exception>
    public SchemaEntry? Find(SubjectName subject, SchemaContent content, bool includeDeleted)
    {
        if (content.Type != SchemaType.Protobuf || string.IsNullOrWhiteSpace(content.Text))
            return null;
        content = new SchemaSearch(scope).Complete(subject, content);
        SizedSchema schema = scope.Parser.Parse(subject, content, isNormal);
        return scope
            .State.VersionsOf(subject)
            .LastOrDefault(entry =>
                (includeDeleted || !entry.IsDeleted)
                && (content.Metadata is null || content.Metadata == entry.Content.Metadata)
                && (content.RuleSet is null || content.RuleSet == entry.Content.RuleSet)
                && IsStoredAs(schema, content, entry)
            );
    }

    private bool IsStoredAs(SizedSchema schema, SchemaContent content, SchemaEntry entry) =>
        entry.Content.Type == SchemaType.Protobuf
        && HasText(schema, entry.Content.Text)
        && content.References.Count == entry.Content.References.Count
        && content.References.Zip(entry.Content.References).All(pair => IsSameImport(entry.Subject, pair.First, pair.Second));

    private bool HasText(SizedSchema schema, string text) =>
        text == schema.Schema.Text
        || text == scope.Once(("reduced", schema), schema.Size, () => ((ParsedProtoSchema)schema.Schema).ReducedText);

    // Another client may have registered an import again, in its whole form. Look-ups of the import then yield that version.
    private bool IsSameImport(SubjectName user, SchemaReference sent, SchemaReference stored)
    {
        if (sent == stored)
            return true;
        if (sent.Name != stored.Name || sent.Subject != stored.Subject)
            return false;
        SubjectName subject = user.Find(sent.Subject);
        if (
            scope.State.Find(subject, sent.Version) is not { Content.Type: SchemaType.Protobuf } whole
            || scope.State.Find(subject, stored.Version) is not { } reduced
        )
            return false;
        if (!compared.TryAdd((whole, reduced), false))
            return compared[(whole, reduced)];
        SizedSchema parsed = scope.Parser.Parse(subject, whole.Content, isNormal);
        // For each pair, although the schema is parsed only once.
        scope.Budget.Spend(parsed.Size);
        string descriptor = Convert.ToBase64String(((ParsedProtoSchema)parsed.Schema).ToDescriptor());
        SizedSchema described = scope.Parser.Parse(subject, whole.Content with { Text = descriptor }, isNormal);
        return compared[(whole, reduced)] = IsStoredAs(described, whole.Content, reduced);
    }
}
