using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>
/// Represents the keywords of a JSON schema for <see cref="JsonValidation"/>. <see cref="JsonRules"/> cannot serve for that: they leave out
/// what does not matter for compatibility. Immutable once it is read.
/// </summary>
internal sealed class JsonConstraints
{
    private static readonly string[] References = ["$ref", "$dynamicRef", "$recursiveRef"];

    public bool IsFalse { get; private set; }
    public string[]? Types { get; private set; }
    public JsonElement[]? Enum { get; private set; }
    public JsonElement? Const { get; private set; }

    /// <summary>Gets the schemas of <c>allOf</c> and of references.</summary>
    public List<JsonConstraints> All { get; } = [];
    public JsonConstraints[]? Any { get; private set; }
    public JsonConstraints[]? One { get; private set; }
    public JsonConstraints? Not { get; private set; }
    public JsonConstraints? If { get; private set; }
    public JsonConstraints? Then { get; private set; }
    public JsonConstraints? Else { get; private set; }

    /// <summary>Gets the limits of numbers. The sign is that of a comparison with a number that violates the limit.</summary>
    public List<(string Keyword, JsonElement Limit, int Sign, bool IsExclusive)> Bounds { get; } = [];
    public JsonElement? MultipleOf { get; private set; }
    public (long Min, long Max) Length { get; private set; } = (0, long.MaxValue);
    public JsonTextPattern? Pattern { get; private set; }

    public JsonConstraints[] FirstItems { get; private set; } = [];
    public JsonConstraints? MoreItems { get; private set; }
    public JsonConstraints? UnevaluatedItems { get; private set; }
    public JsonConstraints? Contains { get; private set; }
    public (long Min, long Max) ContainsCount { get; private set; }
    public (long Min, long Max) ItemCount { get; private set; } = (0, long.MaxValue);
    public bool HasUniqueItems { get; private set; }

    public Dictionary<string, JsonConstraints> Properties { get; } = new(StringComparer.Ordinal);
    public List<(JsonTextPattern Name, JsonConstraints Value)> PatternProperties { get; } = [];
    public JsonConstraints? MoreProperties { get; private set; }
    public JsonConstraints? UnevaluatedProperties { get; private set; }
    public JsonConstraints? PropertyNames { get; private set; }
    public HashSet<string> Required { get; private init; } = new(StringComparer.Ordinal);
    public List<(string Property, JsonConstraints Object)> Dependencies { get; } = [];
    public (long Min, long Max) PropertyCount { get; private set; } = (0, long.MaxValue);

    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static JsonConstraints Read(JsonDocuments documents) => new Reader(documents).Read(documents.Root, new JsonConstraints());

    private sealed class Reader
    {
        private readonly JsonDocuments documents;
        private readonly bool isModern;
        private readonly Dictionary<string, JsonConstraints> referenced = new(StringComparer.Ordinal);

        public Reader(JsonDocuments documents) => (this.documents, isModern) = (documents, documents.IsModern);

        public JsonConstraints Read(JsonPlace place, JsonConstraints target)
        {
            SchemaLimits.CheckStack();
            target.IsFalse = place.Schema.ValueKind == JsonValueKind.False;
            if (place.Schema.ValueKind != JsonValueKind.Object)
                return target;
            foreach (string keyword in References)
            {
                if (Find(place, keyword, JsonValueKind.String) is { } reference)
                    target.All.Add(Follow(place, reference.GetString()!));
            }

            // Earlier drafts ignore everything beside a reference.
            if (target.All.Count > 0 && !isModern)
                return target;
            ReadCommon(place, target);
            ReadScalar(place, target);
            ReadArray(place, target);
            ReadObject(place, target);
            return target;
        }

        private JsonConstraints Follow(JsonPlace place, string reference)
        {
            if (reference.Contains("json-schema.org/draft", StringComparison.Ordinal))
                return new JsonConstraints();
            JsonPlace found = documents.Find(place, reference, out string name);
            if (referenced.TryGetValue(name, out JsonConstraints? known))
                return known;
            documents.Chars.Spend(JsonText.SizeOf(found.Schema));
            return Read(found, referenced[name] = new JsonConstraints());
        }

        private void ReadCommon(JsonPlace place, JsonConstraints target)
        {
            target.Types =
                Find(place, "type", JsonValueKind.String) is { } type ? [type.GetString()!]
                : Find(place, "type", JsonValueKind.Array) is { } types ? [.. TextsOf(types)]
                : null;
            target.Enum = Find(place, "enum", JsonValueKind.Array)?.EnumerateArray().ToArray();
            target.Const = place.Schema.TryGetProperty("const", out JsonElement only) ? only : null;
            target.All.AddRange(ListAt(place, "allOf") ?? []);
            (target.Any, target.One, target.Not) = (ListAt(place, "anyOf"), ListAt(place, "oneOf"), At(place, "not"));
            (target.If, target.Then, target.Else) = (At(place, "if"), At(place, "then"), At(place, "else"));
        }

        private static void ReadScalar(JsonPlace place, JsonConstraints target)
        {
            foreach (
                (string inclusive, string exclusive, int sign) in new[]
                {
                    ("minimum", "exclusiveMinimum", -1),
                    ("maximum", "exclusiveMaximum", 1),
                }
            )
            {
                // In draft 4, a boolean makes the other keyword exclusive.
                if (Find(place, inclusive, JsonValueKind.Number) is { } limit)
                    target.Bounds.Add((inclusive, limit, sign, Find(place, exclusive, JsonValueKind.True) is not null));
                if (Find(place, exclusive, JsonValueKind.Number) is { } beyond)
                    target.Bounds.Add((exclusive, beyond, sign, true));
            }

            target.MultipleOf = Find(place, "multipleOf", JsonValueKind.Number) is { } factor && factor.GetDouble() > 0 ? factor : null;
            target.Length = RangeOf(place, "Length");
            target.Pattern = Find(place, "pattern", JsonValueKind.String) is { } pattern ? new JsonTextPattern(pattern.GetString()!) : null;
        }

        private void ReadArray(JsonPlace place, JsonConstraints target)
        {
            JsonConstraints[]? listed = ListAt(place, "items");
            target.FirstItems = listed ?? (isModern ? ListAt(place, "prefixItems") : null) ?? [];
            target.MoreItems = At(place, listed is null ? "items" : "additionalItems");
            target.UnevaluatedItems = isModern ? At(place, "unevaluatedItems") : null;
            target.Contains = At(place, "contains");
            target.ContainsCount = RangeOf(place, "Contains", least: 1);
            target.ItemCount = RangeOf(place, "Items");
            target.HasUniqueItems = Find(place, "uniqueItems", JsonValueKind.True) is not null;
        }

        private void ReadObject(JsonPlace place, JsonConstraints target)
        {
            foreach ((string name, JsonElement schema) in MembersOf(place, "properties"))
                target.Properties[name] = Inner(place, schema);
            foreach ((string pattern, JsonElement schema) in MembersOf(place, "patternProperties"))
                target.PatternProperties.Add((new JsonTextPattern(pattern), Inner(place, schema)));
            target.MoreProperties = At(place, "additionalProperties");
            target.UnevaluatedProperties = isModern ? At(place, "unevaluatedProperties") : null;
            target.PropertyNames = At(place, "propertyNames");
            target.PropertyCount = RangeOf(place, "Properties");
            if (Find(place, "required", JsonValueKind.Array) is { } required)
                target.Required.UnionWith(TextsOf(required));
            string[] keywords = isModern ? ["dependentRequired", "dependentSchemas"] : ["dependencies"];
            foreach ((string name, JsonElement needs) in keywords.SelectMany(keyword => MembersOf(place, keyword)))
                target.Dependencies.Add(
                    (
                        name,
                        needs.ValueKind == JsonValueKind.Array
                            ? new JsonConstraints { Required = [.. TextsOf(needs)] }
                            : Inner(place, needs)
                    )
                );
        }

        private JsonConstraints Inner(JsonPlace place, JsonElement schema) => Read(documents.Enter(place, schema), new JsonConstraints());

        private JsonConstraints? At(JsonPlace place, string keyword) =>
            place.Schema.TryGetProperty(keyword, out JsonElement schema) ? Inner(place, schema) : null;

        private JsonConstraints[]? ListAt(JsonPlace place, string keyword) =>
            Find(place, keyword, JsonValueKind.Array)?.EnumerateArray().Select(schema => Inner(place, schema)).ToArray();

        private static OrderedDictionary<string, JsonElement> MembersOf(JsonPlace place, string keyword) =>
            Find(place, keyword, JsonValueKind.Object) is { } members ? JsonText.PropertiesOf(members) : [];

        private static IEnumerable<string> TextsOf(JsonElement array) => array.EnumerateArray().Select(static text => text.ToString());

        private static (long Min, long Max) RangeOf(JsonPlace place, string what, long least = 0) =>
            (
                (long?)Find(place, $"min{what}", JsonValueKind.Number)?.GetDouble() ?? least,
                (long?)Find(place, $"max{what}", JsonValueKind.Number)?.GetDouble() ?? long.MaxValue
            );

        private static JsonElement? Find(JsonPlace place, string keyword, JsonValueKind kind) =>
            place.Schema.TryGetProperty(keyword, out JsonElement value) && value.ValueKind == kind ? value : null;
    }
}

/// <summary>Represents a pattern for values, which are too many for the counted steps of <see cref="JsonPattern"/>. Thread-safe.</summary>
internal sealed class JsonTextPattern(string text)
{
    private readonly Regex? linear = Compile(text);

    public string Text => text;

    /// <exception cref="SchemaException">The pattern is invalid, or the match takes too long.</exception>
    public bool IsMatch(ReadOnlySpan<char> value) =>
        linear?.IsMatch(value) ?? new JsonPattern(text, SchemaBudget.ForComparison()).IsMatch(value.ToString());

    private static Regex? Compile(string text)
    {
        try
        {
            return new Regex(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is NotSupportedException or ArgumentException)
        {
            // For example a lookahead, or a class of characters that only Java has.
            return null;
        }
    }
}
