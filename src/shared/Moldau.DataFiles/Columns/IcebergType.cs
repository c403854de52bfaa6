using System.Text.Json.Nodes;

namespace Moldau.DataFiles.Columns;

/// <summary>Specifies the types of Iceberg's version 2.</summary>
internal enum TypeKind
{
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Decimal,
    Date,
    Time,
    Timestamp,
    TimestampTz,
    String,
    Uuid,
    Fixed,
    Binary,
    Struct,
    List,
    Map,
}

/// <summary>Represents a field of a struct, the element of a list, or the key or value of a map.</summary>
internal sealed record IcebergField(int Id, string Name, IcebergType Type, bool IsRequired = false, string? Doc = null)
{
    /// <summary>The start of the names of the columns that a table worker adds to those of the records.</summary>
    public const string OwnPrefix = "_kafka_";

    public ColumnOrigin Origin
    {
        get => field ?? new ColumnOrigin(Name);
        init;
    }

    /// <summary>Gets the name of the field in records, or the first name of a column of the worker's own.</summary>
    public string Source => Origin.Source;

    /// <summary>Gets whether a top-level column is the worker's own.</summary>
    public bool IsOwn => Source.StartsWith(OwnPrefix, StringComparison.Ordinal);
}

/// <summary>Represents a type, or as a struct the schema of a table. Immutable.</summary>
/// <param name="Fields">The fields of a struct, the element of a list, or the key and value of a map.</param>
/// <param name="Precision">The digits of a decimal, or the bytes of a fixed type.</param>
internal sealed record IcebergType(TypeKind Kind, IReadOnlyList<IcebergField> Fields, int Precision = 0, int Scale = 0)
{
    public const int PrecisionMax = 38;

    public bool IsNested => Kind >= TypeKind.Struct;

    public static IcebergType StructOf(IReadOnlyList<IcebergField> fields) => new(TypeKind.Struct, fields);

    public static string NameOf(TypeKind kind) => kind.ToString().ToLowerInvariant();

    /// <exception cref="InvalidDataException">It is no type of version 2.</exception>
    public static IcebergType Parse(JsonNode? json) =>
        json is JsonValue value && value.TryGetValue(out string? name)
            ? ParsePrimitive(name)
            : json.Text("type") switch
            {
                "struct" => StructOf([.. json.Objects("fields").Select(ParseField)]),
                "list" => new(TypeKind.List, [ParsePart(json, "element")]),
                "map" => new(TypeKind.Map, [ParsePart(json, "key") with { IsRequired = true }, ParsePart(json, "value")]),
                var other => throw new InvalidDataException($"the type '{other}' is unknown"),
            };

    public IcebergField? Find(string name) => Fields.FirstOrDefault(field => field.Name == name);

    public IcebergField? FindSource(string source) => Fields.FirstOrDefault(field => field.Source == source);

    /// <summary>Returns the type with each field, at any depth, replaced.</summary>
    public IcebergType Select(Func<IcebergField, IcebergField> replace) =>
        IsNested ? this with { Fields = [.. Fields.Select(field => replace(field with { Type = field.Type.Select(replace) }))] } : this;

    /// <summary>Returns the fields at any depth.</summary>
    public IEnumerable<IcebergField> Descendants() => Fields.SelectMany(static field => field.Type.Descendants().Prepend(field));

    public JsonNode ToJson()
    {
        if (!IsNested)
            return ToString();
        var json = new JsonObject { ["type"] = NameOf(Kind) };
        if (Kind == TypeKind.Struct)
        {
            json["fields"] = Fields.Select(ToJson).ToJsonArray();
            return json;
        }
        foreach (IcebergField part in Fields)
            (json[part.Name + "-id"], json[part.Name]) = (part.Id, part.Type.ToJson());
        json[Fields[^1].Name + "-required"] = Fields[^1].IsRequired;
        return json;
    }

    public override string ToString() =>
        Kind switch
        {
            TypeKind.Decimal => $"decimal({Precision}, {Scale})",
            TypeKind.Fixed => $"fixed[{Precision}]",
            TypeKind.Struct => $"struct<{string.Join(", ", Fields.Select(static field => $"{field.Name}: {field.Type}"))}>",
            TypeKind.List or TypeKind.Map => $"{NameOf(Kind)}<{string.Join(", ", Fields.Select(static field => field.Type))}>",
            _ => NameOf(Kind),
        };

    private static JsonObject ToJson(IcebergField field)
    {
        var json = new JsonObject
        {
            ["id"] = field.Id,
            ["name"] = field.Name,
            ["required"] = field.IsRequired,
            ["type"] = field.Type.ToJson(),
        };
        if (field.Doc is not null)
            json["doc"] = field.Doc;
        return json;
    }

    private static IcebergField ParseField(JsonObject json) =>
        new((int)json.Number("id"), json.Text("name"), Parse(json["type"]), json.Flag("required"), json.FindText("doc"));

    private static IcebergField ParsePart(JsonNode? json, string name) =>
        new((int)json.Number(name + "-id"), name, Parse(json.Member(name)), json.Flag(name + "-required"));

    private static IcebergType ParsePrimitive(string text) =>
        text.Split(['(', ',', ')', '[', ']', ' '], StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["decimal", var p, var s]
                when byte.TryParse(p, out byte digits) && digits <= PrecisionMax && byte.TryParse(s, out byte scale) => new(
                TypeKind.Decimal,
                [],
                digits,
                scale
            ),
            ["fixed", var length] when ushort.TryParse(length, out ushort bytes) => new(TypeKind.Fixed, [], bytes),
            [var name] when Enum.TryParse(name, ignoreCase: true, out TypeKind kind) && kind < TypeKind.Struct => new(kind, []),
            _ => throw new InvalidDataException($"the type '{text}' is unknown"),
        };
}
