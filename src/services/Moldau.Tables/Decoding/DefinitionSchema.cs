using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Schemas.Json;

namespace Moldau.Tables.Decoding;

/// <summary>Reads and writes the JSON Schema of a definition, which has three additions to the standard.</summary>
internal static class DefinitionSchema
{
    /// <summary>The keyword of a schema that was proposed from records. Its types are a start, and no contract.</summary>
    public const string Inferred = "inferred";

    /// <summary>The format of numbers that are a decimal, with the keyword <c>scale</c>.</summary>
    public const string Decimal = "decimal";

    /// <summary>Gets an inferred schema without fields.</summary>
    public static string Empty { get; } = Of(new JsonShape(TypeKind.Struct));

    /// <exception cref="FormatException">The schema is invalid or too large.</exception>
    public static JsonShape Parse(string schema) =>
        JsonShape.Of((ParsedJsonSchema)ParsedSchema.Parse(SchemaType.Json, schema.TrimStart('\uFEFF')), isDefinition: true);

    /// <summary>Returns the schema of an inferred shape.</summary>
    public static string Of(JsonShape shape)
    {
        JsonObject schema = ToJson(shape);
        schema.Insert(0, Inferred, true);
        return schema.ToJsonString();
    }

    /// <summary>Returns the unit of a format such as <c>epoch-millis</c>; null for another format.</summary>
    public static TimeUnit? UnitOf(string format) =>
        Enum.GetValues<TimeUnit>().Cast<TimeUnit?>().FirstOrDefault(unit => FormatOf(unit!.Value) == format);

    /// <summary>Returns a schema in which some fields are timestamps.</summary>
    /// <param name="declarations">For each the field, with dots between the names of nested ones, an equals sign, and the unit.</param>
    /// <exception cref="FormatException">A declaration is invalid.</exception>
    public static string WithEpochs(string schema, IEnumerable<string> declarations)
    {
        JsonObject root = JsonAccess.ParseObject(Encoding.UTF8.GetBytes(schema.TrimStart('\uFEFF')));
        // Without a sample nothing is known about the fields yet.
        bool creates = root.Flag(Inferred) && root["properties"] is JsonObject { Count: 0 };
        foreach (string declaration in declarations)
        {
            (string path, TimeUnit unit) = ParseEpoch(declaration);
            JsonObject field = root;
            foreach (string name in path.Split('.'))
            {
                if (creates)
                    (field["properties"] ??= new JsonObject())[name] ??= new JsonObject();
                field = field["properties"].Member(name) as JsonObject ?? throw new FormatException($"the values have no field '{path}'");
            }
            field.Clear();
            (field["type"], field["format"]) = ("number", FormatOf(unit));
        }
        return root.ToJsonString();
    }

    /// <summary>Returns the field and the unit of <c>FIELD=UNIT</c>.</summary>
    /// <exception cref="FormatException">The declaration is invalid.</exception>
    public static (string Field, TimeUnit Unit) ParseEpoch(string declaration) =>
        declaration.LastIndexOf('=') is > 0 and var split
        && UnitOf("epoch-" + declaration[(split + 1)..].Trim().ToLowerInvariant()) is { } unit
            ? (declaration[..split].Trim(), unit)
            : throw new FormatException($"'{declaration}' is not FIELD=seconds, FIELD=millis, FIELD=micros or FIELD=nanos");

    private static string FormatOf(TimeUnit unit) => "epoch-" + unit.ToString().ToLowerInvariant();

    private static JsonObject ToJson(JsonShape shape) =>
        shape.Kind switch
        {
            _ when shape.IsJson => [],
            TypeKind.Long => new() { ["type"] = "integer" },
            TypeKind.Double => new() { ["type"] = "number" },
            TypeKind.Decimal => new()
            {
                ["type"] = "number",
                ["format"] = Decimal,
                ["scale"] = shape.Scale,
            },
            TypeKind.Date or TypeKind.TimestampTz => new()
            {
                ["type"] = "string",
                ["format"] = shape.Kind == TypeKind.Date ? "date" : "date-time",
            },
            TypeKind.List => new() { ["type"] = "array", ["items"] = ToJson(shape.Parts[0]) },
            TypeKind.Map => new() { ["type"] = "object", ["additionalProperties"] = ToJson(shape.Parts[1]) },
            TypeKind.Struct => new()
            {
                ["type"] = "object",
                ["properties"] = new JsonObject(shape.Parts.Select(static part => KeyValuePair.Create(part.Name, (JsonNode?)ToJson(part)))),
            },
            _ => new() { ["type"] = shape.TypeName },
        };
}
