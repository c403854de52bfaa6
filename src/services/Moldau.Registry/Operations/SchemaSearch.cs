using Moldau.Registry.State;
using Moldau.Schemas;

namespace Moldau.Registry.Operations;

/// <summary>Finds the version of a subject that has a schema.</summary>
internal sealed class SchemaSearch(RequestScope scope)
{
    /// <summary>Returns the version; null if there is none.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="content">The schema, as a client has sent it.</param>
    /// <param name="isNormal">Whether to compare normal forms.</param>
    /// <param name="includeDeleted">Whether to find deleted versions, too.</param>
    /// <exception cref="RegistryException">The schema is invalid.</exception>
    public SchemaEntry? Find(SubjectName subject, SchemaContent content, bool isNormal, bool includeDeleted)
    {
        if (string.IsNullOrWhiteSpace(content.Text))
            return null;
        SizedSchema schema = scope.Parser.Parse(subject, content, isNormal);
        content = Complete(subject, content) with { Text = schema.Schema.Text };
        SchemaEntry[] versions = [.. scope.State.VersionsOf(subject).Where(entry => includeDeleted || !entry.IsDeleted).Reverse()];
        SchemaEntry? found = Array.Find(versions, entry => entry.Content.Equals(content))
            ?? Array.Find(versions, entry => IsSame(schema, content, entry));
        if (found is not null || versions.Length == 0 || content.Metadata is not null || content.RuleSet is not null)
            return found;
        // What a client leaves out is taken from the latest version, as in a registration.
        SchemaContent completed = Inherit(content, versions[0]);
        return Array.Find(versions, entry => IsSame(schema, completed, entry));
    }

    /// <summary>Returns the content with the versions of its references, where it says "latest".</summary>
    public SchemaContent Complete(SubjectName subject, SchemaContent content) =>
        content.References.Any(static reference => reference.Version == -1)
            ? content with
            {
                References =
                [
                    .. content.References.Select(reference =>
                        reference.Version == -1 ? reference with { Version = LatestOf(subject.Find(reference.Subject)) } : reference
                    ),
                ],
            }
            : content;

    /// <summary>Returns the content with the metadata and rules of an earlier version, if it has none.</summary>
    public static SchemaContent Inherit(SchemaContent content, SchemaEntry earlier) =>
        content with
        {
            Metadata = content.Metadata ?? earlier.Content.Metadata,
            RuleSet = content.RuleSet ?? earlier.Content.RuleSet,
        };

    /// <summary>Returns whether a version has a schema, though their texts may differ in an order, or by references that are written out.</summary>
    public bool IsSame(SizedSchema schema, SchemaContent content, SchemaEntry entry)
    {
        if (
            content.Type != entry.Content.Type
            || content.RuleSet != entry.Content.RuleSet
            || !content.Versioned.IsSame(entry.Content.Versioned, entry.Version)
        )
            return false;
        bool hasSameReferences = content.References.SequenceEqual(entry.Content.References);
        if (!hasSameReferences && (content.References.Count > 0 || content.Type != SchemaType.Avro))
            return false;
        return scope.Parser.FingerprintOf(schema) == scope.Parser.FingerprintOf(entry);
    }

    private int LatestOf(SubjectName subject) => scope.State.LatestOf(subject)?.Version ?? -1;
}
