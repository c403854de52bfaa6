using Moldau.Schemas.Avro;
using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Json;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tags;

namespace Moldau.Schemas;

/// <summary>Represents a schema whose types another one uses.</summary>
/// <param name="Name">The name by which the other one refers to it: a type in Avro, a URI in JSON Schema, an imported file in Protobuf.</param>
/// <param name="Text">The text of the schema.</param>
public readonly record struct ReferencedSchema(string Name, string Text);

/// <summary>Represents a schema in any of the languages, as registries need it. Immutable.</summary>
public abstract class ParsedSchema
{
    /// <summary>Gets the language.</summary>
    public abstract SchemaType Type { get; }

    /// <summary>Gets the text, as registries store it.</summary>
    public abstract string Text { get; }

    /// <summary>Gets the name of the main type; null if it has none.</summary>
    public abstract string? Name { get; }

    /// <summary>Reads a schema.</summary>
    /// <param name="type">The language.</param>
    /// <param name="text">The text.</param>
    /// <param name="references">The schemas that it uses, directly or not, each after those that it uses itself.</param>
    /// <param name="isNew">Whether to check what earlier versions of registries did not check, such as the defaults of Avro.</param>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static ParsedSchema Parse(SchemaType type, string text, IReadOnlyList<ReferencedSchema>? references = null, bool isNew = true) =>
        type switch
        {
            SchemaType.Avro => new ParsedAvroSchema(text, references ?? [], isNew),
            SchemaType.Json => new ParsedJsonSchema(text, references ?? [], isNew),
            SchemaType.Protobuf => new ParsedProtoSchema(text, references ?? [], isNew),
            _ => throw new ArgumentOutOfRangeException(nameof(type)),
        };

    /// <summary>Returns the schema in its normal form, which is the same for schemas that differ only in an order without a meaning.</summary>
    public abstract ParsedSchema Normalize();

    /// <summary>Returns the text of the schema with other tags.</summary>
    /// <param name="added">The tags to add.</param>
    /// <param name="removed">The tags to remove after that.</param>
    /// <exception cref="SchemaException">The schema does not have one of the records and fields.</exception>
    public abstract string ChangeTags(IReadOnlyCollection<SchemaTags> added, IReadOnlyCollection<SchemaTags> removed);

    /// <summary>Returns why this schema cannot read all data of another one in the same language; nothing if it can.</summary>
    /// <exception cref="SchemaException">The schemas cannot be compared.</exception>
    public abstract IReadOnlyList<SchemaDifference> FindDifferences(ParsedSchema writer);

    /// <summary>Returns the same, with the lenient rules for properties that JSON Schema has: those of objects can come and go.</summary>
    /// <exception cref="SchemaException">The schemas cannot be compared.</exception>
    public virtual IReadOnlyList<SchemaDifference> FindMajorDifferences(ParsedSchema writer) => FindDifferences(writer);
}
