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
    public const string OwnPrefix = "_kafka_";

    // The doc of a column whose name is not that of its field. It keeps the pair together across schemas and workers.
    private const string SourceDoc = "From the field ";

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
            .. shapes.Select(static each =>
                each.Name.StartsWith(OwnPrefix, StringComparison.OrdinalIgnoreCase)
                || EngineColumns.Contains(each.Name, StringComparer.OrdinalIgnoreCase)
                    ? new Wanted("value" + each.Name, "value." + each.Name, each.Shape)
                    : new Wanted(each.Name, each.Name, each.Shape)
            ),
        ];
        HashSet<string> taken = [.. all.Select(static each => each.Source), .. fields.Select(SourceOf).Where(IsOwn)];
        foreach (Wanted wanted in all)
        {
            int end = fields.FindLastIndex(static field => !IsOwn(field.Name)) + 1;
            Place(fields, end, wanted, taken, partitionNames);
        }
        Set(fields);
    }

    private static bool IsOwn(string name) => name.StartsWith(OwnPrefix, StringComparison.Ordinal);

    private static string SourceOf(IcebergField field) =>
        field.Doc?.StartsWith(SourceDoc, StringComparison.Ordinal) == true ? field.Doc[SourceDoc.Length..] : field.Name;

    private static Fit FitOf(IcebergType type, Shape shape) =>
        (type.Kind, shape.Kind) switch
        {
            (TypeKind.List, TypeKind.List) => FitOf(type.Fields[0].Type, shape.Children[0]),
            (TypeKind.Map, TypeKind.Map) when type.Fields[0].Type.Kind != shape.Children[0].Kind => Fit.Beside,
            (TypeKind.Map, TypeKind.Map) => FitOf(type.Fields[1].Type, shape.Children[1]),
            (TypeKind.Decimal, TypeKind.Decimal) => type.Scale == shape.Scale ? Fit.Yes : Fit.Beside,
            var (have, want) when have == want => Fit.Yes,
            (TypeKind.Int, TypeKind.Long) or (TypeKind.Long, TypeKind.Int) or (TypeKind.Float, TypeKind.Double) => Fit.Yes,
            (TypeKind.Double, TypeKind.Int or TypeKind.Long or TypeKind.Float) or (TypeKind.Binary, TypeKind.String) => Fit.Yes,
            (>= TypeKind.Int and <= TypeKind.TimestampTz, >= TypeKind.Int and <= TypeKind.TimestampTz) => Fit.Beside,
            (TypeKind.String, TypeKind.Binary or TypeKind.Date or TypeKind.TimestampTz) => Fit.Beside,
            (TypeKind.Date or TypeKind.TimestampTz, TypeKind.String) => Fit.Beside,
            (TypeKind.Binary, TypeKind.Decimal) or (TypeKind.Decimal, TypeKind.Binary) => Fit.Beside,
            // A type has become a union, or a union one of its types.
            _ when shape.IsUnion || (type.Kind == TypeKind.Struct && type.Find(shape.TypeName) is not null) => Fit.Beside,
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
        List<IcebergField> known = fields.FindAll(field => SourceOf(field) == source);
        if (
            known.Count == 0
            && shape.Aliases.FirstOrDefault(alias => fields.Exists(f => SourceOf(f) == alias) && taken.Add(alias)) is { } old
        )
            known = fields.FindAll(field => SourceOf(field) == old);
        if (known.Find(field => FitOf(field.Type, shape) == Fit.Yes) is { } fitting)
        {
            fields[fields.FindIndex(field => field.Id == fitting.Id)] = Merge(fitting, shape);
            return;
        }
        if (known.Count > 0 && known.TrueForAll(field => FitOf(field.Type, shape) == Fit.No))
            throw new SchemaDataException($"the field '{source}' is {shape.TypeName}, but its column is {known[0].Type}");
        // Iceberg joins the names of nested fields with dots, and Spark ignores case.
        string stem = (name.Length == 0 ? "_" : name.Replace('.', '_')) + (known.Count > 0 ? "_" + shape.TypeName : "");
        name = stem;
        for (int number = 2; !IsFree(name); number++)
            name = $"{stem}_{number}";
        fields.Insert(end, Create(name, shape) with { Doc = name == source ? null : SourceDoc + source });

        bool IsFree(string candidate) =>
            (candidate == source || !taken.Contains(candidate))
            && !reserved.Contains(candidate, StringComparer.OrdinalIgnoreCase)
            && !fields.Exists(field => field.Name.Equals(candidate, StringComparison.OrdinalIgnoreCase));
    }

    private IcebergField Create(string name, Shape shape)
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
        return new IcebergField(id, name, new IcebergType(shape.Kind, parts, shape.Precision, shape.Scale));
    }

    private IcebergField Merge(IcebergField field, Shape shape)
    {
        ids[shape] = field.Id;
        IcebergType type = field.Type;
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
