using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Defines the logical types, which say what a value means.</summary>
public enum AvroLogicalKind
{
    /// <summary>A decimal number with a fixed scale.</summary>
    Decimal,

    /// <summary>A decimal number that contains its scale.</summary>
    BigDecimal,

    /// <summary>Months, days and milliseconds.</summary>
    Duration,

    /// <summary>A UUID.</summary>
    Uuid,

    /// <summary>Days since 1970-01-01.</summary>
    Date,

    /// <summary>Milliseconds since midnight.</summary>
    TimeMillis,

    /// <summary>Microseconds since midnight.</summary>
    TimeMicros,

    /// <summary>Milliseconds since 1970-01-01 in UTC.</summary>
    TimestampMillis,

    /// <summary>Microseconds since 1970-01-01 in UTC.</summary>
    TimestampMicros,

    /// <summary>Nanoseconds since 1970-01-01 in UTC.</summary>
    TimestampNanos,

    /// <summary>Milliseconds since 1970-01-01 on the clock of any time zone.</summary>
    LocalTimestampMillis,

    /// <summary>Microseconds since 1970-01-01 on the clock of any time zone.</summary>
    LocalTimestampMicros,

    /// <summary>Nanoseconds since 1970-01-01 on the clock of any time zone.</summary>
    LocalTimestampNanos,
}

/// <summary>Represents a logical type.</summary>
/// <param name="Kind">The meaning.</param>
/// <param name="Precision">The number of digits of a <see cref="AvroLogicalKind.Decimal"/>.</param>
/// <param name="Scale">The number of those after the decimal point.</param>
public sealed record AvroLogicalType(AvroLogicalKind Kind, int Precision = 0, int Scale = 0)
{
    /// <summary>Returns the logical type of a schema; null if it has none, or an invalid one.</summary>
    internal static AvroLogicalType? Find(AvroType type, int size, IReadOnlyDictionary<string, JsonElement> properties)
    {
        if (!properties.TryGetValue("logicalType", out JsonElement name) || name.ValueKind != JsonValueKind.String)
            return null;
        return (name.GetString(), type) switch
        {
            ("decimal", AvroType.Bytes or AvroType.Fixed) => FindDecimal(type, size, properties),
            ("big-decimal", AvroType.Bytes) => new(AvroLogicalKind.BigDecimal),
            ("duration", AvroType.Fixed) when size == 12 => new(AvroLogicalKind.Duration),
            ("uuid", AvroType.String) => new(AvroLogicalKind.Uuid),
            ("uuid", AvroType.Fixed) when size == 16 => new(AvroLogicalKind.Uuid),
            ("date", AvroType.Int) => new(AvroLogicalKind.Date),
            ("time-millis", AvroType.Int) => new(AvroLogicalKind.TimeMillis),
            ("time-micros", AvroType.Long) => new(AvroLogicalKind.TimeMicros),
            ("timestamp-millis", AvroType.Long) => new(AvroLogicalKind.TimestampMillis),
            ("timestamp-micros", AvroType.Long) => new(AvroLogicalKind.TimestampMicros),
            ("timestamp-nanos", AvroType.Long) => new(AvroLogicalKind.TimestampNanos),
            ("local-timestamp-millis", AvroType.Long) => new(AvroLogicalKind.LocalTimestampMillis),
            ("local-timestamp-micros", AvroType.Long) => new(AvroLogicalKind.LocalTimestampMicros),
            ("local-timestamp-nanos", AvroType.Long) => new(AvroLogicalKind.LocalTimestampNanos),
            _ => null,
        };
    }

    private static AvroLogicalType? FindDecimal(AvroType type, int size, IReadOnlyDictionary<string, JsonElement> properties)
    {
        int scale = 0;
        if (!TryGetInt(properties, "precision", out int precision) || precision <= 0)
            return null;
        if (properties.ContainsKey("scale") && !TryGetInt(properties, "scale", out scale))
            return null;
        // The digits that fit into the bytes, of which one bit is the sign.
        double digitsMax = type == AvroType.Fixed ? Math.Floor(Math.Log10(2) * (8.0 * size - 1)) : int.MaxValue;
        return scale >= 0 && scale <= precision && precision <= digitsMax ? new(AvroLogicalKind.Decimal, precision, scale) : null;
    }

    private static bool TryGetInt(IReadOnlyDictionary<string, JsonElement> properties, string name, out int value)
    {
        value = 0;
        return properties.TryGetValue(name, out JsonElement number)
            && number.ValueKind == JsonValueKind.Number
            && number.TryGetInt32(out value);
    }
}
