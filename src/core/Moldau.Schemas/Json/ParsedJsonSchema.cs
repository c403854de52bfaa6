using System.Text;
using System.Text.Json;
using Moldau.Schemas.Compatibility;
using Moldau.Schemas.Tags;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>Represents a JSON schema with those that it uses.</summary>
public sealed class ParsedJsonSchema : ParsedSchema
{
    private readonly IReadOnlyList<ReferencedSchema> references;
    private readonly JsonElement root;
    private JsonRules? rules;
    private ParsedJsonSchema? normal;
    private JsonConstraints? constraints;

    internal ParsedJsonSchema(string text, IReadOnlyList<ReferencedSchema> references, bool isNew)
        : this(JsonText.Parse(text), references, isNormal: false)
    {
        // Registries contain schemas that were not checked.
        if (isNew)
            _ = Rules;
    }

    private ParsedJsonSchema(JsonElement root, IReadOnlyList<ReferencedSchema> references, bool isNormal)
    {
        this.root = root;
        this.references = references;
        StringBuilder target = new();
        JsonText.Append(target, root, isNormal, hasDecimals: true);
        Text = target.ToString();
    }

    /// <inheritdoc/>
    public override SchemaType Type => SchemaType.Json;

    /// <inheritdoc/>
    public override string Text { get; }

    /// <inheritdoc/>
    public override string? Name =>
        root.ValueKind == JsonValueKind.Object && root.TryGetProperty("title", out JsonElement title) ? title.ToString() : null;

    private JsonRules Rules => rules ??= JsonRulesReader.Read(root, references);

    /// <summary>Checks that the schema allows a value. As in the later drafts, <c>format</c> is not checked.</summary>
    /// <param name="json">The value, as well-formed JSON in UTF-8.</param>
    /// <exception cref="SchemaDataException">The schema forbids the value. The message names the place and the keyword.</exception>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public void Validate(ReadOnlySpan<byte> json)
    {
        if (FindViolation(json, budget: null) is { } violation)
            throw new SchemaDataException($"the schema forbids the value: {violation}");
    }

    /// <summary>Returns the place and the keyword by which the schema forbids a value of well-formed JSON; null if it allows the value.</summary>
    /// <exception cref="SchemaException">The schema is invalid, or the budget is exceeded.</exception>
    internal string? FindViolation(ReadOnlySpan<byte> json, SchemaBudget? budget)
    {
        constraints ??= JsonConstraints.Read(OpenDocuments());
        var value = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        value.Read();
        return new JsonValidation(budget).Check(constraints, value)?.Describe(json);
    }

    /// <summary>Returns the schema and those that it uses, for following references.</summary>
    internal JsonDocuments OpenDocuments() => new(root, references);

    /// <inheritdoc/>
    public override string ChangeTags(IReadOnlyCollection<SchemaTags> added, IReadOnlyCollection<SchemaTags> removed) =>
        JsonNodeTags.Change(Text, JsonSchemaPlaces.Find, added, removed);

    /// <inheritdoc/>
    public override ParsedSchema Normalize() => normal ??= new ParsedJsonSchema(root, references, isNormal: true);

    /// <inheritdoc/>
    public override IReadOnlyList<SchemaDifference> FindDifferences(ParsedSchema writer) => Compare(writer, isLenient: false);

    /// <inheritdoc/>
    public override IReadOnlyList<SchemaDifference> FindMajorDifferences(ParsedSchema writer) => Compare(writer, isLenient: true);

    private SchemaDifference[] Compare(ParsedSchema writer, bool isLenient) =>
        [
            .. new JsonComparison(isLenient)
                .Compare(((ParsedJsonSchema)writer).Rules, Rules)
                .Select(static change => JsonDifference.Create(change.Kind, $"#/{change.Path}")),
        ];
}
