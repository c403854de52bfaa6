using System.Globalization;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Gives the types of the data model their columns in PostgreSQL, and writes values as the text that it reads.</summary>
internal static class PostgresText
{
    private const long MicrosPerDay = 86_400_000_000;

    // The Gregorian calendar repeats after 400 years, which lets DateOnly serve for any year.
    private const int DaysPerCycle = 146_097;

    public static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns a constant, for statements that take no parameters. This form means the same with any setting of the server.</summary>
    public static string Literal(string text) =>
        $"E'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Returns the type of a new column. What has no type of its own becomes JSON.</summary>
    public static string TypeOf(Schema schema) =>
        schema switch
        {
            { Logical: LogicalType.Decimal } => "numeric",
            { Logical: LogicalType.Date } => "date",
            { Logical: LogicalType.Time } => "time",
            { Logical: LogicalType.Timestamp } => "timestamp",
            { Type: DataType.Int8 or DataType.Int16 } => "smallint",
            { Type: DataType.Int32 } => "integer",
            { Type: DataType.Int64 } => "bigint",
            { Type: DataType.Float32 } => "real",
            { Type: DataType.Float64 } => "double precision",
            { Type: DataType.Boolean } => "boolean",
            { Type: DataType.String } => "text",
            { Type: DataType.Bytes } => "bytea",
            { Type: DataType.Array, ValueSchema: { Type: < DataType.Array } elements } => TypeOf(elements) + "[]",
            _ => "jsonb",
        };

    /// <summary>Returns the text of a value for a column of a type, as <c>format_type</c> names it.</summary>
    /// <exception cref="DataException">The value does not fit its schema.</exception>
    public static string? Of(Schema schema, object? value, string type) =>
        value switch
        {
            null => null,
            string text => text,
            int or long when DebeziumTime(schema.Name, Convert.ToInt64(value, null), type) is { } time => time,
            byte[] bytes => @"\x" + Convert.ToHexStringLower(bytes),
            BigDecimal number => number.ToPlainString(),
            Instant instant => TimeOf(schema.Logical, (Int128)instant.UnixMs * 1000),
            IReadOnlyList<object?> elements when type.EndsWith("[]", StringComparison.Ordinal) =>
                $"{{{string.Join(',', elements.Select(element => Element(schema.ValueSchema!, element, type[..^2])))}}}",
            Struct { Values: [int scale, byte[] digits] } when type == "numeric" => BigDecimal.FromBytes(digits, scale).ToPlainString(),
            Struct or IReadOnlyList<object?> or IReadOnlyDictionary<object, object?> => Json(schema, value),
            _ => JavaText.Of(value),
        };

    // Debezium sends times as named numbers. They stay numbers, unless the table has a column for times.
    private static string? DebeziumTime(string? name, long number, string type) =>
        name is null || !(type == "date" || type == "interval" || type.StartsWith("time", StringComparison.Ordinal))
            ? null
            : name switch
            {
                "io.debezium.time.Date" => TimeOf(LogicalType.Date, (Int128)number * MicrosPerDay),
                "io.debezium.time.Time" => TimeOf(LogicalType.Time, (Int128)number * 1000),
                "io.debezium.time.MicroTime" => TimeOf(LogicalType.Time, number),
                "io.debezium.time.NanoTime" => TimeOf(LogicalType.Time, number / 1000),
                "io.debezium.time.Timestamp" => TimeOf(LogicalType.Timestamp, (Int128)number * 1000),
                "io.debezium.time.MicroTimestamp" => TimeOf(LogicalType.Timestamp, number),
                "io.debezium.time.NanoTimestamp" => TimeOf(LogicalType.Timestamp, number / 1000),
                "io.debezium.time.MicroDuration" => string.Create(CultureInfo.InvariantCulture, $"{number} microseconds"),
                _ => null,
            };

    private static string TimeOf(LogicalType type, Int128 micros)
    {
        // Sources use the ends of a long for PostgreSQL's infinity, and it has no finite time there.
        if (Int128.Abs(micros) >= long.MaxValue - MicrosPerDay)
            return micros > 0 ? "infinity" : "-infinity";
        (long days, long rest) = type == LogicalType.Time ? (0, (long)micros) : JavaCalendar.Divide((long)micros, MicrosPerDay);
        string time = string.Create(
            CultureInfo.InvariantCulture,
            $"{rest / 3_600_000_000:D2}:{rest / 60_000_000 % 60:D2}:{rest / 1_000_000 % 60:D2}.{rest % 1_000_000:D6}"
        );
        if (type == LogicalType.Time)
            return time;
        (long cycles, long day) = JavaCalendar.Divide(days, DaysPerCycle);
        DateOnly date = new DateOnly(1970, 1, 1).AddDays((int)day);
        long year = date.Year + (400 * cycles);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{(year > 0 ? year : 1 - year):D4}-{date.Month:D2}-{date.Day:D2}{(type == LogicalType.Date ? "" : " " + time)}{(year > 0 ? "" : " BC")}"
        );
    }

    private static string Element(Schema schema, object? value, string type) =>
        Of(schema, value, type) is { } text
            ? $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\""
            : "NULL";

    private static string Json(Schema schema, object value)
    {
        JsonOutput json = new();
        new JsonValueWriter(json, hasNumericDecimals: true, replacesNull: false).WriteValue(schema, value);
        return Encoding.UTF8.GetString(json.Written);
    }
}
