using System.Text.Json;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas.Json;
using Moldau.Schemas.Text;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Finds the shape that holds the values of some parts of a JSON schema, following references and combinations.</summary>
/// <param name="isDefinition">Whether the additions of <see cref="DefinitionSchema"/> apply.</param>
internal sealed class JsonShapeBuilder(JsonDocuments documents, bool isDefinition)
{
    private const int StepsMax = 100 * Shape.CountMax;

    private static readonly string[] Order = ["boolean", "integer", "number", "string", "array", "object"];

    // The references that lead to the current part.
    private readonly HashSet<string> open = ["mem://input/#"];
    private readonly bool isInferred = isDefinition && documents.Root.Schema.Flag(DefinitionSchema.Inferred);
    private int count;
    private int steps;

    public JsonShape Build(IEnumerable<JsonPlace> places, int depth)
    {
        JsonShape shape = Combine(places, depth);
        shape.IsStrict = !isInferred;
        return shape;
    }

    private JsonShape Combine(IEnumerable<JsonPlace> places, int depth)
    {
        Shape.Count(ref count);
        List<(string Type, JsonPlace Place)> found = [];
        HashSet<string> entered = [];
        if (!places.All(place => Collect(place, found, entered, 0)))
            return JsonShape.Any();
        open.UnionWith(entered);
        bool hasReals = found.Exists(static each => each.Type == "number");
        ILookup<string, JsonPlace> byType = found.ToLookup(
            each => hasReals && each.Type == "integer" ? "number" : each.Type,
            each => each.Place
        );
        string[] types = [.. Order.Where(byType.Contains)];
        JsonShape[] members = [.. types.Select(type => TypeShape(type, [.. byType[type]], types.Length > 1 ? depth + 1 : depth))];
        open.ExceptWith(entered);
        foreach (JsonShape member in members)
            (member.Name, member.IsStrict) = (member.TypeName, !isInferred);
        return members switch
        {
            [] => new(TypeKind.String) { IsJson = true, IsNull = found.Count > 0 },
            [var only] => only,
            _ when members.Any(static member => member.IsJson) => JsonShape.Any(),
            _ => new(TypeKind.Struct, members) { IsUnion = true },
        };
    }

    private static JsonElement Keyword(JsonPlace place, string name) => place.Schema.Member(name);

    private static JsonElement[] ItemsOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Undefined => [],
            JsonValueKind.Array => [.. value.EnumerateArray()],
            _ => [value],
        };

    private static bool Has(JsonPlace place, string name) => Keyword(place, name).ValueKind != JsonValueKind.Undefined;

    private static IEnumerable<string> TypesOf(JsonPlace place) =>
        Has(place, "type") ? ItemsOf(Keyword(place, "type")).Select(static type => type.ToString())
        : Has(place, "const") ? [TypeOf(Keyword(place, "const"))]
        : Has(place, "enum") ? ItemsOf(Keyword(place, "enum")).Select(TypeOf).Distinct()
        : Has(place, "properties") ? ["object"]
        : Has(place, "items") ? ["array"]
        : [];

    private static string TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => "boolean",
            JsonValueKind.Number when value.TryGetInt64(out _) => "integer",
            var other => other.ToString().ToLowerInvariant(),
        };

    // Returns false if a value may have any type, or contains itself.
    private bool Collect(JsonPlace place, List<(string, JsonPlace)> found, HashSet<string> entered, int level)
    {
        if (++steps > StepsMax || level > Shape.DepthMax)
            return false;
        int before = found.Count;
        found.AddRange(TypesOf(place).Select(type => (type, place)));
        if (place.Schema.FindText("$ref") is { } reference)
        {
            JsonPlace target = documents.Find(place, reference, out string name);
            if (open.Contains(name))
                return false;
            entered.Add(name);
            if (!Collect(target, found, entered, level + 1) && found.Count == before)
                return false;
        }
        foreach (JsonElement part in ItemsOf(Keyword(place, "allOf")))
            Collect(documents.Enter(place, part), found, entered, level + 1);
        bool isTyped = found.Count > before;
        foreach (JsonElement part in ItemsOf(Keyword(place, "anyOf")).Concat(ItemsOf(Keyword(place, "oneOf"))))
        {
            if (!Collect(documents.Enter(place, part), found, entered, level + 1) && !isTyped)
                return false;
        }
        return found.Count > before;
    }

    private JsonShape TypeShape(string type, JsonPlace[] places, int depth) =>
        type switch
        {
            "boolean" => new(TypeKind.Boolean),
            "integer" or "number" => NumberOf(places) ?? new(type == "integer" ? TypeKind.Long : TypeKind.Double),
            "string" when places.All(static place => Keyword(place, "format").ToString() == "date-time") => new(TypeKind.TimestampTz),
            "string" when places.All(static place => Keyword(place, "format").ToString() == "date") => new(TypeKind.Date),
            "string" => new(TypeKind.String),
            _ when depth >= Shape.DepthMax => JsonShape.Any(),
            "array" => new(
                TypeKind.List,
                places.Any(static place => Has(place, "prefixItems")) ? JsonShape.Any() : PartOf(places, "items", depth)
            ),
            _ => ObjectOf(places, depth),
        };

    private JsonShape? NumberOf(JsonPlace[] places)
    {
        if (!isDefinition || places is not [var place])
            return null;
        string format = Keyword(place, "format").ToString();
        if (DefinitionSchema.UnitOf(format) is { } unit)
            return new(TypeKind.TimestampTz) { How = JsonShape.Reading.Epoch, Unit = unit };
        return
            format == DefinitionSchema.Decimal
            && byte.TryParse(Keyword(place, "scale").ToString(), out byte scale)
            && scale <= IcebergType.PrecisionMax
            ? new(TypeKind.Decimal) { Precision = IcebergType.PrecisionMax, Scale = scale }
            : null;
    }

    private JsonShape PartOf(JsonPlace[] places, string keyword, int depth) =>
        Build(places.Where(place => Has(place, keyword)).Select(place => documents.Enter(place, Keyword(place, keyword))), depth + 1);

    private JsonShape ObjectOf(JsonPlace[] places, int depth)
    {
        JsonShape[] fields =
        [
            .. places
                .SelectMany(place =>
                    Keyword(place, "properties").Properties().Select(p => (p.Name, Place: documents.Enter(place, p.Value)))
                )
                .GroupBy(static property => property.Name, static property => property.Place)
                .Select(same => Build(same, depth + 1).Named(same.Key)),
        ];
        bool hasPatterns = places.Any(static place => Has(place, "patternProperties"));
        bool isClosed = !hasPatterns && places.All(static place => Keyword(place, "additionalProperties").ValueKind == JsonValueKind.False);
        if (fields.Length > 0 || isClosed || (isInferred && depth == 0))
            return new(TypeKind.Struct, fields) { IsClosed = isClosed };
        return !hasPatterns && places.Any(static place => Keyword(place, "additionalProperties").ValueKind == JsonValueKind.Object)
            ? new(TypeKind.Map, new(TypeKind.String), PartOf(places, "additionalProperties", depth))
            : JsonShape.Any();
    }
}
