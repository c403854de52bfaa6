using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Iceberg;

/// <summary>
/// Finds the column of each shape, and adds or widens columns. It never removes, renames or narrows one, so that records of old and new schemas
/// can alternate. Methods throw a <see cref="SchemaDataException"/> for a shape that does not fit.
/// </summary>
/// <param name="schema">The schema of the table.</param>
/// <param name="lastId">The highest id that a field has ever had.</param>
/// <param name="partitionNames">The names of partition fields, which no new column may have.</param>
internal sealed class SchemaEvolution(IcebergType schema, int lastId, IReadOnlyCollection<string> partitionNames)
{
    public const string OwnPrefix = IcebergField.OwnPrefix;

    // What precedes the name of a field that has the name of a column of the worker or of an engine.
    private const string ValuePrefix = "value.";

    // Engines add these to every Iceberg table.
    private static readonly string[] EngineColumns =
    [
        "_file",
        "_pos",
        "_partition",
        "_spec_id",
        "_deleted",
        "_row_id",
        "_last_updated_sequence_number",
    ];

    private readonly Dictionary<Shape, int> ids = [];

    private enum Fit
    {
        Yes,

        // Registries call the change compatible, but Iceberg cannot change the column so.
        Beside,
        No,
    }

    public IcebergType Schema { get; private set; } = schema;

    public int LastId { get; private set; } = lastId;

    public bool IsChanged { get; private set; }

    /// <summary>Gets whether a field gets another column for each change of its type, as a database allows any.</summary>
    public bool AllowsAnyChange { get; init; }

    /// <summary>Gets whether a field that changes from bytes to text stays in its column as UTF-8, as in the tables of the first release.</summary>
    public bool KeepsTextAsBytes { get; init; }

    /// <summary>Returns the source of the top-level column for a field of values.</summary>
    public static string SourceOf(string field) => IsReserved(field) ? ValuePrefix + field : field;

    /// <summary>Returns the field of values for the source of a top-level column.</summary>
    public static string FieldOf(string source) =>
        source.StartsWith(ValuePrefix, StringComparison.Ordinal) && IsReserved(source[ValuePrefix.Length..])
            ? source[ValuePrefix.Length..]
            : source;

    /// <summary>Returns a schema whose names have no capitals. They stay distinct, since no two differ only in case.</summary>
    public static IcebergType ToLowerCase(IcebergType schema) =>
        schema.Select(static field =>
            field.Name.ToLowerInvariant() is var name && name != field.Name
                ? field with
                {
                    Name = name,
                    Origin = field.Origin,
                    Doc = field.Doc ?? ColumnOrigin.SourceDoc + field.Source,
                }
                : field
        );

    /// <summary>Returns the id of a shape's column; null if it has none.</summary>
    public int? IdOf(Shape shape) => ids.TryGetValue(shape, out int id) ? id : null;

    /// <summary>Adds a column of the worker's own, at the end.</summary>
    public void AddOwn(string name, Shape shape)
    {
        List<IcebergField> fields = [.. Schema.Fields];
        Place(fields, fields.Count, new Wanted(name, name, shape), [], partitionNames);
        Set(fields);
    }

    /// <summary>Adds the fields of a value, before the worker's columns.</summary>
    public void AddFields(IEnumerable<(string Name, Shape Shape)> shapes)
    {
        List<IcebergField> fields = [.. Schema.Fields];
        Wanted[] all =
        [
            .. shapes.Select(static each => new Wanted(
                IsReserved(each.Name) ? "value" + each.Name : each.Name,
                SourceOf(each.Name),
                each.Shape
            )),
        ];
        HashSet<string> taken =
        [
            .. all.Select(static each => each.Source),
            .. fields.Where(static f => f.IsOwn).Select(static f => f.Source),
        ];
        foreach (Wanted wanted in all)
        {
            int end = fields.FindLastIndex(static field => !field.IsOwn) + 1;
            Place(fields, end, wanted, taken, partitionNames);
        }
        Set(fields);
    }

    private static bool IsReserved(string name) =>
        name.StartsWith(OwnPrefix, StringComparison.OrdinalIgnoreCase) || EngineColumns.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static string SuffixOf(Shape shape, List<IcebergField> known) =>
        shape switch
        {
            { IsLogical: true } => shape.Kind == TypeKind.Long ? "time" : "decimal",
            { IsJson: true } when known.Exists(static field => field.Type.Kind == TypeKind.String) => "json",
            _ => shape.TypeName,
        };

    private Fit FitOf(IcebergField column, Shape shape) =>
        (column.Type.Kind, shape.Kind) switch
        {
            (TypeKind.List, TypeKind.List) => FitOf(column.Type.Fields[0], shape.Children[0]),
            (TypeKind.Map, TypeKind.Map) when column.Type.Fields[0].Type.Kind != shape.Children[0].Kind => Fit.Beside,
            (TypeKind.Map, TypeKind.Map) => FitOf(column.Type.Fields[1], shape.Children[1]),
            // A filter would find the text of some rows with quotes, and that of others without.
            (TypeKind.String, TypeKind.String) when column.Origin.IsJson == !shape.IsJson => Fit.Beside,
            // Some rows would have milliseconds and others microseconds, or Base64 and digits.
            _ when column.Origin.IsLogical != shape.IsLogical && FitOf(column.Type, shape) == Fit.Yes => Fit.Beside,
            _ => FitOf(column.Type, shape),
        };

    private Fit FitOf(IcebergType type, Shape shape) =>
        (type.Kind, shape.Kind) switch
        {
            (TypeKind.Decimal, TypeKind.Decimal) => type.Scale == shape.Scale ? Fit.Yes : Fit.Beside,
            var (have, want) when have == want => Fit.Yes,
            (TypeKind.Int, TypeKind.Long) or (TypeKind.Long, TypeKind.Int) or (TypeKind.Float, TypeKind.Double) => Fit.Yes,
            (TypeKind.Double, TypeKind.Int or TypeKind.Long or TypeKind.Float) => Fit.Yes,
            // A reader could not tell the rows with text from those with bytes.
            (TypeKind.Binary, TypeKind.String) => shape.IsRaw || KeepsTextAsBytes ? Fit.Yes : Fit.Beside,
            (>= TypeKind.Int and <= TypeKind.TimestampTz, >= TypeKind.Int and <= TypeKind.TimestampTz) => Fit.Beside,
            (TypeKind.String, TypeKind.Binary or TypeKind.Date or TypeKind.TimestampTz) => Fit.Beside,
            (TypeKind.Date or TypeKind.TimestampTz, TypeKind.String) => Fit.Beside,
            (TypeKind.Binary, TypeKind.Decimal) or (TypeKind.Decimal, TypeKind.Binary) => Fit.Beside,
            // A type has become a union, or a union one of its types.
            _ when shape.IsUnion || (type.Kind == TypeKind.Struct && type.Find(shape.TypeName) is not null) => Fit.Beside,
            _ when shape.IsCompatibleWith(type) => Fit.Beside,
            _ => Fit.No,
        };

    private void Set(List<IcebergField> fields)
    {
        Schema = IcebergType.StructOf(fields);
        if (IsChanged && Schema.Descendants().Count() > Shape.CountMax)
            throw new SchemaDataException($"the table would have more than {Shape.CountMax} fields");
    }

    private void Place(List<IcebergField> fields, int end, Wanted wanted, HashSet<string> taken, IReadOnlyCollection<string> reserved)
    {
        (string name, string source, Shape shape) = wanted;
        if (shape.IsNull)
            return;
        List<IcebergField> known = fields.FindAll(field => field.Source == source);
        if (known.Count == 0 && shape.Aliases.FirstOrDefault(alias => fields.Exists(f => f.Source == alias) && taken.Add(alias)) is { } old)
            known = fields.FindAll(field => field.Source == old);
        // Earlier versions added a column again after it was renamed, and went on writing to that one.
        if (known.OrderBy(field => field.Name != source).FirstOrDefault(field => FitOf(field, shape) == Fit.Yes) is { } fitting)
        {
            fields[fields.FindIndex(field => field.Id == fitting.Id)] = Merge(fitting, shape);
            return;
        }
        if (!AllowsAnyChange && known.Count > 0 && known.TrueForAll(field => FitOf(field, shape) == Fit.No))
            throw new SchemaDataException($"the field '{source}' is {shape.TypeName}, but its column is {known[0].Type}");
        // Iceberg joins the names of nested fields with dots, and Spark ignores case.
        string stem = (name.Length == 0 ? "_" : name.Replace('.', '_')) + (known.Count > 0 ? "_" + SuffixOf(shape, known) : "");
        name = stem;
        for (int number = 2; !IsFree(name); number++)
            name = $"{stem}_{number}";
        fields.Insert(end, Create(name, shape, source) with { Doc = name == source ? null : ColumnOrigin.SourceDoc + source });

        bool IsFree(string candidate) =>
            (candidate == source || !taken.Contains(candidate))
            && !reserved.Contains(candidate, StringComparer.OrdinalIgnoreCase)
            && !fields.Exists(field => field.Name.Equals(candidate, StringComparison.OrdinalIgnoreCase));
    }

    private IcebergField Create(string name, Shape shape, string? source = null)
    {
        IsChanged = true;
        int id = ids[shape] = ++LastId;
        IcebergField[] parts = shape.Kind switch
        {
            TypeKind.Struct => MergeFields([], shape),
            TypeKind.List => [Create("element", shape.Children[0])],
            TypeKind.Map => [Create("key", shape.Children[0]) with { IsRequired = true }, Create("value", shape.Children[1])],
            _ => [],
        };
        return new IcebergField(id, name, new IcebergType(shape.Kind, parts, shape.Precision, shape.Scale))
        {
            Origin = new ColumnOrigin(source ?? name, shape.IsJson) { IsLogical = shape.IsLogical },
        };
    }

    private IcebergField Merge(IcebergField field, Shape shape)
    {
        ids[shape] = field.Id;
        IcebergType type = field.Type;
        if (field.Origin.IsJson is null)
        {
            IsChanged = true;
            return field with { Origin = field.Origin with { IsJson = shape.IsJson } };
        }
        if (type.Kind == TypeKind.Struct)
            return field with { Type = IcebergType.StructOf(MergeFields([.. type.Fields], shape)) };
        if (type.IsNested)
            return field with { Type = type with { Fields = [.. type.Fields.Zip(shape.Children, Merge)] } };
        if (
            (type.Kind, shape.Kind) is not ((TypeKind.Int, TypeKind.Long) or (TypeKind.Float, TypeKind.Double))
            && shape.Precision <= type.Precision
        )
            return field;
        IsChanged = true;
        return field with { Type = new IcebergType(shape.Kind, [], shape.Precision, shape.Scale) };
    }

    private IcebergField[] MergeFields(List<IcebergField> fields, Shape shape)
    {
        HashSet<string> taken = [.. shape.Children.Select(static child => child.Name)];
        foreach (Shape child in shape.Children)
            Place(fields, fields.Count, new Wanted(child.Name, child.Name, child), taken, []);
        // Parquet has no group without a column.
        return fields.Count > 0 ? [.. fields] : [Create("_empty", new Shape(TypeKind.Boolean))];
    }

    private sealed record Wanted(string Name, string Source, Shape Shape);
}
