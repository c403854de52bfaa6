using Moldau.Registry.Storage;
using Moldau.Schemas;

namespace Moldau.Registry.State;

/// <summary>Represents a version of a subject.</summary>
internal sealed record SchemaEntry(SubjectName Subject, int Version, int Id, SchemaContent Content, bool IsDeleted)
{
    /// <summary>Gets the offset of its record, which tells it from an equal version that was deleted permanently.</summary>
    public long? Offset { get; init; }

    public RegistryKey Key => new(RegistryKeyType.Schema, Subject.FullName, Version);
}

/// <summary>Represents another schema that a schema uses.</summary>
/// <param name="Name">The name by which the schema refers to it.</param>
/// <param name="Subject">Its subject.</param>
/// <param name="Version">Its version; -1 for the latest one.</param>
internal readonly record struct SchemaReference(string Name, string Subject, int Version);

/// <summary>Represents what a schema consists of. The same content has one id in all subjects of a context.</summary>
/// <param name="TypeName">The language: AVRO, JSON or PROTOBUF.</param>
/// <param name="Text">The text of the schema.</param>
/// <param name="References">The schemas that it uses.</param>
/// <param name="Metadata">Tags and properties, as JSON; null if there are none.</param>
/// <param name="RuleSet">The rules, as JSON; null if there are none.</param>
internal sealed record SchemaContent(
    string TypeName,
    string Text,
    IReadOnlyList<SchemaReference> References,
    string? Metadata = null,
    string? RuleSet = null
)
{
    private string? guid;
    private VersionedMetadata? versioned;

    // A copy may have another text, and so another id.
    private SchemaContent(SchemaContent other)
    {
        (TypeName, Text, References, Metadata, RuleSet) = (other.TypeName, other.Text, other.References, other.Metadata, other.RuleSet);
    }

    /// <summary>
    /// Gets the hash that came with the record. Confluent's registry stores it when it encrypts sensitive metadata, because it cannot be
    /// computed from the ciphertext. A copy does not have it.
    /// </summary>
    public byte[]? StoredHash { get; init; }

    /// <summary>Gets the global id, which is the same in all registries: a hash of the content.</summary>
    public string Guid => guid ??= StoredHash is { } hash ? new System.Guid(hash, bigEndian: true).ToString() : ContentHash.Compute(this);

    /// <summary>Gets the metadata, prepared for comparisons.</summary>
    public VersionedMetadata Versioned => versioned ??= ContractText.Split(Metadata);

    /// <summary>Gets whether the text may have tags. Protobuf has them in the options <c>field_meta</c> and <c>message_meta</c>.</summary>
    public bool MayHaveTags =>
        Type == SchemaType.Protobuf
            ? Text.Contains("_meta)", StringComparison.Ordinal) && Text.Contains("tags", StringComparison.Ordinal)
            : Text.Contains("confluent:tags", StringComparison.Ordinal);

    /// <summary>Gets the language; null if it is unknown.</summary>
    public SchemaType? Type =>
        TypeName.ToUpperInvariant() switch
        {
            "AVRO" => SchemaType.Avro,
            "JSON" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            _ => null,
        };

    public bool Equals(SchemaContent? other) => other is not null && Guid == other.Guid && Type == other.Type;

    public override int GetHashCode() => Guid.GetHashCode(StringComparison.Ordinal);
}
