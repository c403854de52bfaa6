using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>
/// Represents the keywords of a JSON schema for <see cref="JsonValidation"/>. <see cref="JsonRules"/> cannot serve for that: they leave out
/// what does not matter for compatibility. Immutable once it is read.
/// </summary>
internal sealed class JsonConstraints
{
    public bool IsFalse { get; set; }
    public string[]? Types { get; set; }
    public JsonElement[]? Enum { get; set; }
    public JsonElement? Const { get; set; }

    /// <summary>Gets the schemas of <c>allOf</c> and of references.</summary>
    public List<JsonConstraints> All { get; } = [];
    public JsonConstraints[]? Any { get; set; }
    public JsonConstraints[]? One { get; set; }
    public JsonConstraints? Not { get; set; }
    public JsonConstraints? If { get; set; }
    public JsonConstraints? Then { get; set; }
    public JsonConstraints? Else { get; set; }

    /// <summary>Gets the limits of numbers. The sign is that of a comparison with a number that violates the limit.</summary>
    public List<(string Keyword, JsonElement Limit, int Sign, bool IsExclusive)> Bounds { get; } = [];
    public JsonElement? MultipleOf { get; set; }
    public (long Min, long Max) Length { get; set; } = (0, long.MaxValue);
    public JsonTextPattern? Pattern { get; set; }

    public JsonConstraints[] FirstItems { get; set; } = [];
    public JsonConstraints? MoreItems { get; set; }
    public JsonConstraints? UnevaluatedItems { get; set; }
    public JsonConstraints? Contains { get; set; }
    public (long Min, long Max) ContainsCount { get; set; }
    public (long Min, long Max) ItemCount { get; set; } = (0, long.MaxValue);
    public bool HasUniqueItems { get; set; }

    public Dictionary<string, JsonConstraints> Properties { get; } = new(StringComparer.Ordinal);
    public List<(JsonTextPattern Name, JsonConstraints Value)> PatternProperties { get; } = [];
    public JsonConstraints? MoreProperties { get; set; }
    public JsonConstraints? UnevaluatedProperties { get; set; }
    public JsonConstraints? PropertyNames { get; set; }

    /// <summary>Gets the names of the required properties, numbered from 0.</summary>
    public Dictionary<string, int> Required { get; set; } = new(StringComparer.Ordinal);
    public List<(string Property, JsonConstraints Object)> Dependencies { get; } = [];
    public (long Min, long Max) PropertyCount { get; set; } = (0, long.MaxValue);

    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static JsonConstraints Read(JsonDocuments documents) =>
        new JsonConstraintsReader(documents).Read(documents.Root, new JsonConstraints());
}
