using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Tags;

namespace Moldau.Schemas.Avro;

/// <summary>Represents an Avro schema with those that it uses.</summary>
public sealed class ParsedAvroSchema : ParsedSchema
{
    private readonly string[] known;

    internal ParsedAvroSchema(string text, IReadOnlyList<ReferencedSchema> references, bool isNew)
    {
        var parser = new AvroParser(isNew);
        known = [.. references.Select(reference => parser.Parse(reference.Text).FullName)];
        Schema = parser.Parse(text);
        Text = AvroPrinter.Print(Schema, known);
    }

    private ParsedAvroSchema(ParsedAvroSchema other)
    {
        known = other.known;
        Schema = other.Schema;
        Text = AvroPrinter.Print(Schema, known, isNormal: true);
    }

    /// <summary>Gets the schema.</summary>
    public AvroSchema Schema { get; }

    /// <inheritdoc/>
    public override SchemaType Type => SchemaType.Avro;

    /// <inheritdoc/>
    public override string Text { get; }

    /// <inheritdoc/>
    public override string? Name => (Schema as AvroRecordSchema)?.FullName;

    /// <summary>Gets the text of the schema with the types that other schemas define.</summary>
    public string ResolvedText => AvroPrinter.Print(Schema);

    /// <summary>Returns whether two schemas are the same but for an order without a meaning, and for references that one of them writes out.</summary>
    public bool IsEquivalentTo(ParsedAvroSchema other) =>
        AvroPrinter.Print(Schema, isNormal: true) == AvroPrinter.Print(other.Schema, isNormal: true);

    /// <inheritdoc/>
    public override string ChangeTags(IReadOnlyCollection<SchemaTags> added, IReadOnlyCollection<SchemaTags> removed) =>
        JsonNodeTags.Change(Text, AvroPlaces.Find, added, removed);

    /// <inheritdoc/>
    public override ParsedSchema Normalize() => new ParsedAvroSchema(this);

    /// <inheritdoc/>
    public override IReadOnlyList<SchemaDifference> FindDifferences(ParsedSchema writer) =>
        new AvroComparison().Compare(Schema, ((ParsedAvroSchema)writer).Schema);
}
