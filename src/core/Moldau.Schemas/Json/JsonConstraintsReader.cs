using System.Collections.Immutable;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>Reads the <see cref="JsonConstraints"/> of a schema and of those that it references.</summary>
internal sealed class JsonConstraintsReader(JsonDocuments documents)
{
    private static readonly string[] References = ["$ref", "$dynamicRef", "$recursiveRef"];

    private readonly bool isModern = documents.IsModern;
    private readonly Dictionary<string, JsonConstraints> referenced = new(StringComparer.Ordinal);

    // For each name of a dynamic anchor, its schema in the outermost resource on the way to the place that is being read.
    private ImmutableSortedDictionary<string, JsonPlace> scope = ImmutableSortedDictionary.Create<string, JsonPlace>(
        StringComparer.Ordinal
    );

    public JsonConstraints Read(JsonPlace place, JsonConstraints target)
    {
        SchemaLimits.CheckStack();
        ImmutableSortedDictionary<string, JsonPlace> outer = scope;
        foreach ((string name, JsonPlace anchor) in documents.DynamicAnchorsAround(place))
        {
            documents.Chars.Spend(1);
            if (!scope.ContainsKey(name))
                scope = scope.Add(name, anchor);
        }

        ReadKeywords(place, target);
        scope = outer;
        return target;
    }

    private void ReadKeywords(JsonPlace place, JsonConstraints target)
    {
        target.IsFalse = place.Schema.ValueKind == JsonValueKind.False;
        if (place.Schema.ValueKind != JsonValueKind.Object)
            return;
        foreach (string keyword in References)
        {
            if (place.Schema.FindText(keyword) is { } reference)
                target.All.Add(Follow(place, reference, isDynamic: keyword != "$ref"));
        }

        // Earlier drafts ignore everything beside a reference.
        if (target.All.Count > 0 && !isModern)
            return;
        ReadCommon(place, target);
        ReadScalar(place, target);
        ReadArray(place, target);
        ReadObject(place, target);
    }

    private JsonConstraints Follow(JsonPlace place, string reference, bool isDynamic)
    {
        if (reference.Contains("json-schema.org/draft", StringComparison.Ordinal))
            return new JsonConstraints();
        JsonPlace found = documents.Find(place, reference, out string name);
        if (
            isDynamic
            && JsonDocuments.DynamicAnchorOf(found.Schema) is { } anchor
            && reference.EndsWith($"#{anchor}", StringComparison.Ordinal)
            && scope.TryGetValue(anchor, out JsonPlace outermost)
        )
        {
            found = outermost;
            name = $"dynamic {anchor}";
        }

        // The same schema has other constraints in another scope.
        string bindings = string.Concat(scope.Select(static each => $" {each.Key}={each.Value.Base}"));
        documents.Chars.Spend(bindings.Length);
        name += bindings;
        if (referenced.TryGetValue(name, out JsonConstraints? known))
            return known;
        documents.Chars.Spend(JsonText.SizeOf(found.Schema));
        return Read(found, referenced[name] = new JsonConstraints());
    }

    private void ReadCommon(JsonPlace place, JsonConstraints target)
    {
        target.Types =
            place.Schema.FindText("type") is { } type ? [type]
            : place.Schema.Find("type", JsonValueKind.Array) is { } types ? [.. TextsOf(types)]
            : null;
        target.Enum = place.Schema.Find("enum", JsonValueKind.Array)?.EnumerateArray().ToArray();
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
            if (place.Schema.Find(inclusive, JsonValueKind.Number) is { } limit)
                target.Bounds.Add((inclusive, limit, sign, place.Schema.Flag(exclusive)));
            if (place.Schema.Find(exclusive, JsonValueKind.Number) is { } beyond)
                target.Bounds.Add((exclusive, beyond, sign, true));
        }

        target.MultipleOf = place.Schema.Find("multipleOf", JsonValueKind.Number) is { } factor && factor.GetDouble() > 0 ? factor : null;
        target.Length = RangeOf(place, "Length");
        target.Pattern = place.Schema.FindText("pattern") is { } pattern ? new JsonTextPattern(pattern) : null;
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
        target.HasUniqueItems = place.Schema.Flag("uniqueItems");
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
        if (place.Schema.Find("required", JsonValueKind.Array) is { } required)
            target.Required = Numbered(required);
        string[] keywords = isModern ? ["dependentRequired", "dependentSchemas"] : ["dependencies"];
        foreach ((string name, JsonElement needs) in keywords.SelectMany(keyword => MembersOf(place, keyword)))
            target.Dependencies.Add(
                (name, needs.ValueKind == JsonValueKind.Array ? new JsonConstraints { Required = Numbered(needs) } : Inner(place, needs))
            );
    }

    private JsonConstraints Inner(JsonPlace place, JsonElement schema) => Read(documents.Enter(place, schema), new JsonConstraints());

    private JsonConstraints? At(JsonPlace place, string keyword) =>
        place.Schema.TryGetProperty(keyword, out JsonElement schema) ? Inner(place, schema) : null;

    private JsonConstraints[]? ListAt(JsonPlace place, string keyword) =>
        place.Schema.Find(keyword, JsonValueKind.Array)?.EnumerateArray().Select(schema => Inner(place, schema)).ToArray();

    private static OrderedDictionary<string, JsonElement> MembersOf(JsonPlace place, string keyword) =>
        place.Schema.Find(keyword, JsonValueKind.Object) is { } members ? JsonText.PropertiesOf(members) : [];

    private static IEnumerable<string> TextsOf(JsonElement array) => array.EnumerateArray().Select(static text => text.ToString());

    private static Dictionary<string, int> Numbered(JsonElement names) =>
        TextsOf(names).Distinct().Index().ToDictionary(static each => each.Item, static each => each.Index, StringComparer.Ordinal);

    private static (long Min, long Max) RangeOf(JsonPlace place, string what, long least = 0) =>
        (
            (long?)place.Schema.Find($"min{what}", JsonValueKind.Number)?.GetDouble() ?? least,
            (long?)place.Schema.Find($"max{what}", JsonValueKind.Number)?.GetDouble() ?? long.MaxValue
        );
}
