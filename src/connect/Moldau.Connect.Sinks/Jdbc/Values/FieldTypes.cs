namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Describes a field whose values are times: Connect's, or the named numbers of Debezium.</summary>
/// <param name="Kind">A date, time, timestamp or interval.</param>
/// <param name="Nanoseconds">The unit of the numbers.</param>
internal sealed record TimeUnit(TypeKind Kind, long Nanoseconds);

/// <summary>Chooses the types of columns for the schemas of fields.</summary>
internal static class FieldTypes
{
    private const string DebeziumTime = "io.debezium.time.";
    private const long Micro = 1000;
    private const long Milli = 1000 * Micro;

    public static bool IsVariableDecimal(Schema schema) => schema.Name == "io.debezium.data.VariableScaleDecimal";

    /// <summary>Returns what the numbers of a field mean, or null if they are no times.</summary>
    public static TimeUnit? TimeUnitOf(Schema schema) =>
        (schema.Logical, schema.Name) switch
        {
            (LogicalType.Date, _) => new(TypeKind.Date, Milli),
            (LogicalType.Time, _) or (_, DebeziumTime + "Time") => new(TypeKind.Time, Milli),
            (LogicalType.Timestamp, _) or (_, DebeziumTime + "Timestamp") => new(TypeKind.Timestamp, Milli),
            (_, DebeziumTime + "Date") => new(TypeKind.Date, Instant.MsPerDay * Milli),
            (_, DebeziumTime + "MicroTime") => new(TypeKind.Time, Micro),
            (_, DebeziumTime + "NanoTime") => new(TypeKind.Time, 1),
            (_, DebeziumTime + "MicroTimestamp") => new(TypeKind.Timestamp, Micro),
            (_, DebeziumTime + "NanoTimestamp") => new(TypeKind.Timestamp, 1),
            (_, DebeziumTime + "MicroDuration") => new(TypeKind.Interval, Micro),
            (_, DebeziumTime + "NanoDuration") => new(TypeKind.Interval, 1),
            _ => null,
        };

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
        ColumnType needed = new(IsVariableDecimal(schema) ? "numeric" : PlainType(schema));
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
        (TimeUnitOf(schema)?.Kind, schema.Name) switch
        {
            (TypeKind.Date, _) or (_, DebeziumTime + "IsoDate") => "date",
            (TypeKind.Time, _) or (_, DebeziumTime + "IsoTime") => "time without time zone",
            (TypeKind.Timestamp, _) or (_, DebeziumTime + "IsoTimestamp") => "timestamp without time zone",
            (TypeKind.Interval, _) or (_, DebeziumTime + "Interval") => "interval",
            (_, DebeziumTime + "ZonedTime") => "time with time zone",
            (_, DebeziumTime + "ZonedTimestamp") => "timestamp with time zone",
            (_, "io.debezium.data.Uuid") => "uuid",
            // Unlike jsonb, it keeps the text as it is.
            (_, "io.debezium.data.Json") => "json",
            _ => IsVariableDecimal(schema) ? "numeric" : null,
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
            { Type: DataType.Array, ValueSchema: { } elements } when elements.Type < DataType.Array || IsVariableDecimal(elements) =>
                NewColumn(elements).Name + "[]",
            _ => "jsonb",
        };
}
