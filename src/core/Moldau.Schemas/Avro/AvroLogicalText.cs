using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Writes values of logical types as people write them: decimals as numbers, times in the form of ISO 8601. A value outside the range of
/// its logical type is written without it. <see cref="AvroLogicalReader"/> is the reverse.
/// </summary>
internal static class AvroLogicalText
{
    private const long TicksPerMicro = TimeSpan.TicksPerMicrosecond;

    public static bool TryWrite(Utf8JsonWriter writer, AvroSchema schema, object? value)
    {
        if (schema.LogicalType is not { } logical)
            return false;
        if (logical.Kind is AvroLogicalKind.Decimal or AvroLogicalKind.BigDecimal)
        {
            if (DecimalText(logical, value) is not { } digits)
                return false;
            writer.WriteRawValue(digits);
            return true;
        }

        string? text = value switch
        {
            int number => TextOf(logical.Kind, number),
            long number => TextOf(logical.Kind, number),
            AvroFixed bytes when logical.Kind == AvroLogicalKind.Uuid => new Guid(bytes.Bytes, bigEndian: true).ToString(),
            AvroFixed bytes when logical.Kind == AvroLogicalKind.Duration => DurationText(bytes.Bytes),
            _ => null,
        };
        if (text is null)
            return false;
        writer.WriteStringValue(text);
        return true;
    }

    /// <summary>Returns whether a number is a time of day, or a date or timestamp in the years 1 to 9999.</summary>
    public static bool IsInRange(AvroLogicalKind kind, long value) => TextOf(kind, value) is not null;

    private static string? TextOf(AvroLogicalKind kind, long value) =>
        kind switch
        {
            AvroLogicalKind.Date => TimeText(value, TimeSpan.TicksPerDay, "yyyy-MM-dd"),
            AvroLogicalKind.TimeMillis => ClockText(value, TimeSpan.TicksPerMillisecond, "HH:mm:ss.fff"),
            AvroLogicalKind.TimeMicros => ClockText(value, TicksPerMicro, "HH:mm:ss.ffffff"),
            AvroLogicalKind.TimestampMillis => TimeText(value, TimeSpan.TicksPerMillisecond, "yyyy-MM-ddTHH:mm:ss.fffZ"),
            AvroLogicalKind.TimestampMicros => TimeText(value, TicksPerMicro, "yyyy-MM-ddTHH:mm:ss.ffffffZ"),
            AvroLogicalKind.TimestampNanos => NanosText(value) + "Z",
            AvroLogicalKind.LocalTimestampMillis => TimeText(value, TimeSpan.TicksPerMillisecond, "yyyy-MM-ddTHH:mm:ss.fff"),
            AvroLogicalKind.LocalTimestampMicros => TimeText(value, TicksPerMicro, "yyyy-MM-ddTHH:mm:ss.ffffff"),
            AvroLogicalKind.LocalTimestampNanos => NanosText(value),
            _ => null,
        };

    private static string? TimeText(long value, long ticks, string format)
    {
        long first = -DateTime.UnixEpoch.Ticks / ticks;
        long last = (DateTime.MaxValue.Ticks - DateTime.UnixEpoch.Ticks) / ticks;
        return value >= first && value <= last
            ? DateTime.UnixEpoch.AddTicks(value * ticks).ToString(format, CultureInfo.InvariantCulture)
            : null;
    }

    private static string? ClockText(long value, long ticks, string format) =>
        value >= 0 && value < TimeSpan.TicksPerDay / ticks
            ? new TimeOnly(value * ticks).ToString(format, CultureInfo.InvariantCulture)
            : null;

    // All 64-bit numbers of nanoseconds are between the years 1677 and 2262.
    private static string NanosText(long value)
    {
        (long seconds, long nanos) = Math.DivRem(value, 1_000_000_000);
        if (nanos < 0)
            (seconds, nanos) = (seconds - 1, nanos + 1_000_000_000);
        string time = DateTime.UnixEpoch.AddSeconds(seconds).ToString("yyyy-MM-ddTHH:mm:ss", CultureInfo.InvariantCulture);
        return string.Create(CultureInfo.InvariantCulture, $"{time}.{nanos:D9}");
    }

    private static string DurationText(byte[] bytes)
    {
        (uint months, uint days, uint millis) = (Part(bytes, 0), Part(bytes, 4), Part(bytes, 8));
        return string.Create(CultureInfo.InvariantCulture, $"P{months}M{days}DT{millis / 1000}.{millis % 1000:D3}S");
    }

    private static uint Part(byte[] bytes, int start) => BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(start));

    private static string? DecimalText(AvroLogicalType logical, object? value)
    {
        byte[]? bytes = value as byte[] ?? (value as AvroFixed)?.Bytes;
        int scale = logical.Scale;
        if (bytes is null || bytes.Length == 0 || bytes.Length > SchemaLimits.DecimalBytesMax)
            return null;
        if (logical.Kind == AvroLogicalKind.BigDecimal && !TryReadBigDecimal(bytes, out bytes, out scale))
            return null;
        if (scale < 0 || scale > SchemaLimits.DecimalBytesMax)
            return null;
        BigInteger number = new(bytes, isBigEndian: true);
        string digits = BigInteger.Abs(number).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        return (number.Sign < 0 ? "-" : "") + (scale == 0 ? digits : $"{digits[..^scale]}.{digits[^scale..]}");
    }

    // The number as bytes, then its scale.
    private static bool TryReadBigDecimal(byte[] data, out byte[] number, out int scale)
    {
        (number, scale) = ([], 0);
        try
        {
            AvroInput input = new(data);
            number = input.ReadBytes().ToArray();
            scale = input.ReadInt();
            return number.Length > 0;
        }
        catch (SchemaDataException)
        {
            return false;
        }
    }
}
