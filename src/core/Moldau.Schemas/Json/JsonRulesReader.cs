using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Json;

/// <summary>Reads the rules of a schema of the drafts 4, 6, 7, 2019-09 and 2020-12.</summary>
internal sealed class JsonRulesReader
{
    private static readonly string[] ArrayKeywords = ["items", "additionalItems", "uniqueItems", "minItems", "maxItems", "contains"];

    private static readonly string[] ModernArrayKeywords = [.. ArrayKeywords, "prefixItems", "unevaluatedItems"];

    private static readonly string[] ObjectKeywords =
    [
        "properties",
        "required",
        "minProperties",
        "maxProperties",
        "dependencies",
        "patternProperties",
        "additionalProperties",
        "propertyNames",
    ];

    private static readonly string[] ModernObjectKeywords =
    [
        .. ObjectKeywords,
        "dependentRequired",
        "dependentSchemas",
        "unevaluatedProperties",
    ];

    private static readonly string[] NumberKeywords = ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"];

    private static readonly string[] StringKeywords = ["minLength", "maxLength", "pattern", "format"];

    private static readonly (string, JsonCriterion)[] Combinations =
    [
        ("allOf", JsonCriterion.All),
        ("anyOf", JsonCriterion.Any),
        ("oneOf", JsonCriterion.One),
    ];

    private readonly JsonDocuments documents;
    private readonly bool isModern;
    private readonly Dictionary<string, ReferenceRules> references = new(StringComparer.Ordinal);
    private readonly Queue<(ReferenceRules, JsonPlace)> unread = [];

    private JsonRulesReader(JsonDocuments documents)
    {
        this.documents = documents;
        isModern = documents.IsModern;
    }

    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public static JsonRules Read(JsonElement root, IReadOnlyList<ReferencedSchema> references)
    {
        var reader = new JsonRulesReader(new JsonDocuments(root, references));
        JsonRules rules = reader.Read(reader.documents.Root);
        // Referenced schemas can contain those that refer to them.
        while (reader.unread.TryDequeue(out (ReferenceRules Reference, JsonPlace Place) next))
        {
            reader.documents.Chars.Spend(JsonText.SizeOf(next.Place.Schema));
            next.Reference.Target = reader.Read(next.Place);
        }

        return rules;
    }

    private JsonRules Read(JsonPlace place)
    {
        SchemaLimits.CheckStack();
        JsonElement schema = place.Schema;
        if (schema.ValueKind is JsonValueKind.True or JsonValueKind.False)
            return new SimpleRules(schema.GetBoolean() ? JsonRuleKind.Anything : JsonRuleKind.Nothing);
        if (schema.ValueKind != JsonValueKind.Object)
            throw new SchemaException($"expected a schema, which is an object or a boolean, instead of {JsonText.Shorten(schema)}");
        List<JsonRules> parts = [.. ReadParts(place)];
        JsonRules rules = parts.Count switch
        {
            0 => new SimpleRules(JsonRuleKind.Anything),
            1 => parts[0],
            _ => new CombinedRules(JsonCriterion.All, parts),
        };
        rules.HasDefault = schema.TryGetProperty("default", out _);
        rules.ConnectType = schema.TryGetProperty("connect.type", out JsonElement type) ? type.ToString() : null;
        return rules;
    }

    private IEnumerable<JsonRules> ReadParts(JsonPlace place)
    {
        JsonElement schema = place.Schema;
        if (schema.TryGetProperty("$ref", out JsonElement reference) && reference.ValueKind == JsonValueKind.String)
        {
            yield return ReadReference(place, reference.GetString()!);
            // Earlier drafts ignore everything beside a reference.
            if (!isModern)
                yield break;
        }

        if (schema.TryGetProperty("enum", out JsonElement values))
            yield return new EnumRules([.. Expect(values, JsonValueKind.Array, "enum").EnumerateArray().Select(JsonText.KeyOf)]);
        foreach ((string keyword, JsonCriterion criterion) in Combinations)
        {
            if (schema.TryGetProperty(keyword, out JsonElement parts))
                yield return new CombinedRules(
                    criterion,
                    [.. Distinct(Expect(parts, JsonValueKind.Array, keyword)).Select(part => ReadAt(place, part))]
                );
        }

        if (schema.TryGetProperty("not", out JsonElement excluded))
            yield return new NotRules(ReadAt(place, excluded));
        if (schema.TryGetProperty("const", out JsonElement value))
            yield return new ConstRules(value);
        HashSet<string> types = [];
        if (schema.TryGetProperty("type", out JsonElement type))
        {
            types = type.ValueKind == JsonValueKind.Array ? [.. type.EnumerateArray().Select(TextOf)] : [TextOf(type)];
            JsonRules[] typed = [.. types.Select(name => ReadType(name, place))];
            yield return type.ValueKind == JsonValueKind.Array ? new CombinedRules(JsonCriterion.Any, typed) : typed[0];
        }

        foreach (JsonRules rules in ReadUntyped(place, types))
            yield return rules;
    }

    private JsonRules ReadType(string type, JsonPlace place) =>
        type switch
        {
            "string" => ReadString(place.Schema),
            "integer" or "number" => ReadNumber(place.Schema, type == "integer"),
            "boolean" => new SimpleRules(JsonRuleKind.Boolean),
            "null" => new SimpleRules(JsonRuleKind.Null),
            "array" => ReadArray(place),
            "object" => ReadObject(place),
            _ => throw new SchemaException($"the type '{type}' is none of string, integer, number, boolean, null, array and object"),
        };

    // Keywords that belong to no type of the schema demand something if the value has their type.
    private IEnumerable<JsonRules> ReadUntyped(JsonPlace place, HashSet<string> types)
    {
        JsonElement schema = place.Schema;
        if (!types.Contains("array") && HasAny(schema, isModern ? ModernArrayKeywords : ArrayKeywords))
            yield return ReadArray(place);
        if (!types.Contains("object") && HasAny(schema, isModern ? ModernObjectKeywords : ObjectKeywords))
            yield return ReadObject(place);
        if (!types.Contains("number") && !types.Contains("integer") && HasAny(schema, NumberKeywords))
            yield return ReadNumber(schema, isInteger: false);
        if (!types.Contains("string") && HasAny(schema, StringKeywords))
            yield return ReadString(schema);
        if (schema.TryGetProperty("if", out _))
            yield return new SimpleRules(JsonRuleKind.Conditional);
    }

    private ReferenceRules ReadReference(JsonPlace place, string reference)
    {
        // The schemas of the drafts themselves, which are not at hand, stand for any schema.
        if (reference.Contains("json-schema.org/draft", StringComparison.Ordinal))
            return new ReferenceRules { Target = new SimpleRules(JsonRuleKind.Anything) };
        JsonPlace target = documents.Find(place, reference, out string name);
        if (!references.TryGetValue(name, out ReferenceRules? rules))
        {
            references[name] = rules = new ReferenceRules();
            unread.Enqueue((rules, target));
        }

        // The places that refer to a schema can have defaults of their own.
        return new ReferenceRules { Target = rules };
    }

    private static StringRules ReadString(JsonElement schema) =>
        new()
        {
            LengthMax = CountOf(schema, "maxLength"),
            LengthMin = CountOf(schema, "minLength"),
            Pattern = schema.TryGetProperty("pattern", out JsonElement pattern) ? TextOf(pattern) : null,
        };

    private static NumberRules ReadNumber(JsonElement schema, bool isInteger) =>
        new()
        {
            IsInteger = isInteger,
            Max = NumberOf(schema, "maximum"),
            Min = NumberOf(schema, "minimum"),
            ExclusiveMax = NumberOf(schema, "exclusiveMaximum"),
            ExclusiveMin = NumberOf(schema, "exclusiveMinimum"),
            MultipleOf =
                schema.TryGetProperty("multipleOf", out JsonElement value)
                && value.ValueKind == JsonValueKind.Number
                && value.TryGetDecimal(out decimal factor)
                    ? factor
                    : null,
        };

    private ArrayRules ReadArray(JsonPlace place)
    {
        JsonElement schema = place.Schema;
        bool hasPrefix = isModern && schema.TryGetProperty("prefixItems", out _);
        bool hasList = !hasPrefix && schema.TryGetProperty("items", out JsonElement items) && items.ValueKind == JsonValueKind.Array;
        string more = hasPrefix ? "items" : "additionalItems";
        // In later drafts, false stands for an array that has no more items.
        bool isEmpty = isModern && !hasPrefix && !hasList && schema.Member("items").ValueKind == JsonValueKind.False;
        return new ArrayRules
        {
            AllItems = hasPrefix || hasList || isEmpty || (isModern && schema.Flag("items")) ? null : ReadOptional(place, "items"),
            Items =
                hasPrefix || hasList
                    ?
                    [
                        .. Expect(schema.GetProperty(hasPrefix ? "prefixItems" : "items"), JsonValueKind.Array, "prefixItems")
                            .EnumerateArray()
                            .Select(item => ReadAt(place, item)),
                    ]
                    : [],
            PermitsMore = !isEmpty && schema.Member(more).ValueKind != JsonValueKind.False,
            MoreItems = schema.Member(more).ValueKind == JsonValueKind.Object ? ReadOptional(place, more) : null,
            Unevaluated = isModern ? ReadOptional(place, "unevaluatedItems") : null,
            CountMax = CountOf(schema, "maxItems"),
            CountMin = CountOf(schema, "minItems"),
            ContainsMax = CountOf(schema, "maxContains"),
            ContainsMin = CountOf(schema, "minContains") ?? (isModern && schema.TryGetProperty("contains", out _) ? BigInteger.One : null),
            AreUnique = schema.Flag("uniqueItems"),
        };
    }

    private ObjectRules ReadObject(JsonPlace place)
    {
        JsonElement schema = place.Schema;
        ObjectRules rules = new()
        {
            Properties = ReadMap(place, "properties"),
            // Draft 3 had a boolean here, which others ignore.
            Required = [.. schema.Member("required").Items().Select(TextOf)],
            Patterns = ReadMap(place, "patternProperties"),
            PermitsMore = schema.Member("additionalProperties").ValueKind != JsonValueKind.False,
            MoreProperties =
                schema.Member("additionalProperties").ValueKind == JsonValueKind.Object
                    ? ReadOptional(place, "additionalProperties")
                    : null,
            Unevaluated = isModern ? ReadOptional(place, "unevaluatedProperties") : null,
            RulesWith = isModern ? ReadMap(place, "dependentSchemas") : [],
            CountMax = CountOf(schema, "maxProperties"),
            CountMin = CountOf(schema, "minProperties"),
        };
        ReadDependencies(place, isModern ? "dependentRequired" : "dependencies", rules);
        return rules;
    }

    private void ReadDependencies(JsonPlace place, string keyword, ObjectRules rules)
    {
        if (!place.Schema.TryGetProperty(keyword, out JsonElement dependencies))
            return;
        foreach ((string name, JsonElement value) in JsonText.PropertiesOf(Expect(dependencies, JsonValueKind.Object, keyword)))
        {
            if (value.ValueKind == JsonValueKind.Array)
                rules.RequiredWith[name] = [.. value.EnumerateArray().Select(TextOf)];
            else
                rules.RulesWith[name] = ReadAt(place, value);
        }
    }

    private OrderedDictionary<string, JsonRules> ReadMap(JsonPlace place, string keyword)
    {
        OrderedDictionary<string, JsonRules> map = new(StringComparer.Ordinal);
        if (!place.Schema.TryGetProperty(keyword, out JsonElement schemas))
            return map;
        foreach ((string name, JsonElement schema) in JsonText.PropertiesOf(Expect(schemas, JsonValueKind.Object, keyword)))
            map[name] = ReadAt(place, schema);
        return map;
    }

    private JsonRules? ReadOptional(JsonPlace place, string keyword) =>
        place.Schema.TryGetProperty(keyword, out JsonElement schema) ? ReadAt(place, schema) : null;

    private JsonRules ReadAt(JsonPlace place, JsonElement schema) => Read(documents.Enter(place, schema));

    private static bool HasAny(JsonElement schema, string[] keywords) => keywords.Any(keyword => schema.TryGetProperty(keyword, out _));

    private IEnumerable<JsonElement> Distinct(JsonElement schemas)
    {
        documents.Chars.Spend(JsonText.SizeOf(schemas));
        return schemas.EnumerateArray().DistinctBy(JsonText.KeyOf);
    }

    private static JsonElement Expect(JsonElement value, JsonValueKind kind, string keyword) =>
        value.ValueKind == kind
            ? value
            : throw new SchemaException($"'{keyword}' must be an {kind.ToString().ToLowerInvariant()}, not {JsonText.Shorten(value)}");

    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : throw new SchemaException($"expected text instead of {JsonText.Shorten(value)}");

    // In draft 4, exclusiveMaximum is a boolean.
    private static double? NumberOf(JsonElement schema, string keyword) => schema.Find(keyword, JsonValueKind.Number)?.GetDouble();

    private static BigInteger? CountOf(JsonElement schema, string keyword)
    {
        if (!schema.TryGetProperty(keyword, out JsonElement value))
            return null;
        return
            value.ValueKind == JsonValueKind.Number
            && value.GetDouble() is >= 0 and var number
            && number == Math.Floor(number)
            && double.IsFinite(number)
            ? new BigInteger(number)
            : throw new SchemaException($"'{keyword}' must be a count, not {JsonText.Shorten(value)}");
    }
}
