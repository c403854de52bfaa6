using System.Text;
using Moldau.DataFiles.Columns;
using Moldau.Schemas.Json;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Represents a part of JSON as a column: as a schema describes it, as records suggest it, or as a table has it. Combined schemas give the
/// column that holds the values of all of them: objects have the properties of all, and different types make a union.
/// </summary>
internal sealed class JsonShape(TypeKind kind, params JsonShape[] parts) : Shape(kind, parts)
{
    /// <summary>Specifies how a value is written.</summary>
    public enum Reading
    {
        /// <summary>As the JSON type of its kind. Dates and times are text.</summary>
        Plain,

        /// <summary>As days, or as a number of <see cref="Unit"/>.</summary>
        Epoch,

        /// <summary>As Base64: bytes, or the unscaled value of a decimal, which may also be a number.</summary>
        Base64,

        /// <summary>As a number, or as the name of NaN or an infinity.</summary>
        RealOrName,

        /// <summary>As an object of a scale and an unscaled value.</summary>
        VariableDecimal,
    }

    public JsonShape[] Parts { get; } = parts;

    public Reading How { get; init; }

    public TimeUnit Unit { get; init; }

    /// <summary>Gets the scale of a decimal that is kept as text.</summary>
    public int TextScale { get; init; }

    /// <summary>Gets whether a schema demands the type, so that a record with another one is an error.</summary>
    public bool IsStrict { get; set; }

    /// <summary>Gets whether the schema forbids other properties.</summary>
    public bool IsClosed { get; init; }

    public byte[] Utf8Name => field ??= Encoding.UTF8.GetBytes(Name);

    public Dictionary<string, int> Positions => field ??= Parts.Index().ToDictionary(static p => p.Item.Name, static p => p.Index);

    /// <summary>Gets the number of shapes below this one.</summary>
    public int Size => Parts.Sum(static part => 1 + part.Size);

    /// <summary>Returns a shape that keeps any value as its JSON text.</summary>
    public static JsonShape Any() => new(TypeKind.String) { IsJson = true };

    /// <param name="isDefinition">Whether the schema is that of a table's definition, which can be inferred and declare epochs.</param>
    public static JsonShape Of(ParsedJsonSchema schema, bool isDefinition)
    {
        JsonDocuments documents = schema.OpenDocuments();
        return new JsonShapeBuilder(documents, isDefinition).Build([documents.Root], 0);
    }

    /// <summary>Returns the shape that fills a column. Of several columns for a field it takes the latest that needs no schema.</summary>
    public static JsonShape Of(IcebergField column)
    {
        IEnumerable<IcebergField> children =
            column.Type.Kind == TypeKind.Struct
                ? column
                    .Type.Fields.Where(static each => !NeedsSchema(each))
                    .GroupBy(static each => each.Source)
                    .Select(static same => same.MaxBy(static each => each.Id)!)
                : column.Type.Fields;
        return new JsonShape(column.Type.Kind, [.. children.Select(Of)])
        {
            Name = column.Source,
            IsJson = column.Origin.IsJson == true,
            Precision = column.Type.Precision,
            Scale = column.Type.Scale,
        };
    }

    public JsonShape? Find(string name) => IsRecord && Positions.TryGetValue(name, out int position) ? Parts[position] : null;

    public JsonShape Named(string name)
    {
        Name = name;
        return this;
    }

    /// <summary>Returns a struct, list or map like this one with other parts.</summary>
    public JsonShape With(IEnumerable<JsonShape> others) =>
        new(Kind, [.. others])
        {
            Name = Name,
            IsStrict = IsStrict,
            IsClosed = IsClosed,
        };

    /// <summary>Returns the fields of this shape of a definition and of a table's columns. A column decides unless the type was declared.</summary>
    public JsonShape Join(JsonShape? columns)
    {
        if (columns is null)
            return this;
        if (Kind != columns.Kind || Kind < TypeKind.Struct || IsUnion)
            return IsStrict || How == Reading.Epoch ? this : columns;
        if (!IsRecord)
            return With(Parts.Zip(columns.Parts, static (own, column) => own.Join(column)));
        IEnumerable<JsonShape> others = IsClosed ? [] : columns.Parts.Where(column => Find(column.Name) is null);
        return With(Parts.Select(part => part.Join(columns.Find(part.Name))).Concat(others));
    }

    // What has no type, or no properties, is a column of text.
    public override bool IsCompatibleWith(IcebergType type) =>
        !IsStrict || IsJson || (type.Kind == TypeKind.String && Kind >= TypeKind.Struct);

    private static bool NeedsSchema(IcebergField column) =>
        column.Origin.IsLogical || (column.Type.Kind != TypeKind.Struct && column.Type.Fields.Any(NeedsSchema));
}
