namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Chooses the types of columns for the schemas of fields.</summary>
internal static class FieldTypes
{
    private const string DebeziumTime = TimeUnit.DebeziumPrefix;

    /// <summary>Returns the type of a new column. What has no type of its own becomes JSON.</summary>
    public static ColumnType NewColumn(Schema schema) => new(NamedType(schema) ?? PlainType(schema));

    /// <summary>
    /// Returns a type that holds all numbers of a column and all numbers of a field, or null if the column cannot gain by one.
    /// </summary>
    public static string? Widened(Schema schema, ColumnType column)
    {
        if (column.Element is { } element)
            return schema.Type == DataType.Array && Widened(schema.ValueSchema!, element) is { } elements ? elements + "[]" : null;
        if (schema.Logical is not (LogicalType.None or LogicalType.Decimal))
            return null;
        ColumnType needed = new(VariableDecimal.Is(schema) ? "numeric" : PlainType(schema));
        bool isNumber = needed.Kind is TypeKind.Integer or TypeKind.Numeric or TypeKind.Real or TypeKind.Double;
        return (column.Kind, needed.Kind) switch
        {
            (TypeKind.Integer, TypeKind.Integer) => needed.Bits > column.Bits ? needed.Name : null,
            (TypeKind.Integer, _) when isNumber => "numeric",
            (TypeKind.Numeric, _) when isNumber && column.Limit is not null => "numeric",
            (TypeKind.Real, TypeKind.Double or TypeKind.Integer) => "double precision",
            _ => null,
        };
    }

    private static string? NamedType(Schema schema) =>
        (TimeUnit.Of(schema)?.Kind, schema.Name) switch
        {
            (TimeKind.Date, _) or (_, DebeziumTime + "IsoDate") => "date",
            (TimeKind.Time, _) or (_, DebeziumTime + "IsoTime") => "time without time zone",
            (TimeKind.Timestamp, _) or (_, DebeziumTime + "IsoTimestamp") => "timestamp without time zone",
            (TimeKind.Interval, _) or (_, DebeziumTime + "Interval") => "interval",
            (_, DebeziumTime + "ZonedTime") => "time with time zone",
            (_, DebeziumTime + "ZonedTimestamp") => "timestamp with time zone",
            (_, "io.debezium.data.Uuid") => "uuid",
            // Unlike jsonb, it keeps the text as it is.
            (_, "io.debezium.data.Json") => "json",
            _ => VariableDecimal.Is(schema) ? "numeric" : null,
        };

    private static string PlainType(Schema schema) =>
        schema switch
        {
            { Logical: LogicalType.Decimal } => "numeric",
            { Type: DataType.Int8 or DataType.Int16 } => "smallint",
            { Type: DataType.Int32 } => "integer",
            { Type: DataType.Int64 } => "bigint",
            { Type: DataType.Float32 } => "real",
            { Type: DataType.Float64 } => "double precision",
            { Type: DataType.Boolean } => "boolean",
            { Type: DataType.String } => "text",
            { Type: DataType.Bytes } => "bytea",
            { Type: DataType.Array, ValueSchema: { } elements } when elements.Type < DataType.Array || VariableDecimal.Is(elements) =>
                NewColumn(elements).Name + "[]",
            _ => "jsonb",
        };
}
