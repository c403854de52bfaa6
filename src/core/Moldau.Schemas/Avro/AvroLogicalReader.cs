using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Reads values of logical types as people type them, and as <see cref="AvroLogicalText"/> writes them. A value is stored exactly, or
/// refused. Only a time that is finer than its type is truncated, with a warning, because programs print all the digits of their clocks.
/// </summary>
/// <param name="style">With <see cref="AvroJsonStyle.Avro"/>, every string for bytes has one character for each byte.</param>
/// <param name="warn">Receives what is doubtful about a value that is stored.</param>
internal sealed partial class AvroLogicalReader(AvroJsonStyle style, Action<string> warn)
{
    private const long NanosPerMilli = 1_000_000,
        NanosPerMicro = 1_000;

    /// <summary>Reads a value; false if it is to be read as the underlying type.</summary>
    /// <exception cref="SchemaDataException">The logical type has no such value.</exception>
    public bool TryRead(AvroSchema schema, JsonElement value, out object? result)
    {
        AvroLogicalKind kind = schema.LogicalType!.Kind;
        result = (value.ValueKind, schema.Type) switch
        {
            (JsonValueKind.Number, _) when IsDecimal(schema) => ReadDecimal(schema, value.GetRawText(), value),
            (JsonValueKind.String, AvroType.Bytes or AvroType.Fixed) => ReadBinary(schema, value),
            (JsonValueKind.String, AvroType.Int or AvroType.Long) => ReadTime(kind, value),
            _ => null,
        };
        if (value.ValueKind == JsonValueKind.Number && kind >= AvroLogicalKind.Date && value.TryGetInt64(out long number))
            CheckUnit(kind, number);
        if (value.ValueKind == JsonValueKind.String && schema.Type == AvroType.String && !Guid.TryParseExact(value.GetString(), "D", out _))
            warn("the text is stored as it is, but is no UUID of the form 8-4-4-4-12, so that consumers may fail on it");
        return result is not null;
    }

    /// <summary>Returns whether a schema is a decimal of either kind.</summary>
    public static bool IsDecimal(AvroSchema schema) => schema.LogicalType?.Kind is AvroLogicalKind.Decimal or AvroLogicalKind.BigDecimal;

    private static SchemaDataException Refusal(JsonElement value, string problem) => new($"{JsonText.Shorten(value)} {problem}");

    // Nobody types control characters, so text with one is in Avro's encoding whichever style was asked for. The text of a UUID is also
    // ASCII, whereas a typed amount can have a sign such as £.
    private static bool IsBytes(AvroSchema schema, string text) =>
        text.Any(static each => char.IsControl(each) && each is not ('\t' or '\n' or '\r'))
        || (schema is AvroFixedSchema { LogicalType.Kind: AvroLogicalKind.Uuid } id && text.Length == id.Size && !Ascii.IsValid(text));

    private object? ReadBinary(AvroSchema schema, JsonElement value)
    {
        string text = value.GetString()!;
        if (style == AvroJsonStyle.Readable && !IsBytes(schema, text))
        {
            return schema.LogicalType!.Kind switch
            {
                AvroLogicalKind.Uuid => ReadUuid((AvroFixedSchema)schema, text) ?? throw Refusal(value, "is no UUID"),
                AvroLogicalKind.Duration => ReadDuration((AvroFixedSchema)schema, text)
                    ?? throw Refusal(value, "is no duration such as \"P1M2DT3H4M5.006S\", in whole milliseconds below 2^32"),
                _ => ReadDecimal(schema, text, value),
            };
        }

        if (style == AvroJsonStyle.Readable && IsDecimal(schema))
            warn("the decimal is read as bytes in Avro's JSON encoding. Without --avro-encoding, bytes such as \"12\" are read as numbers");
        if (schema.LogicalType is { Kind: AvroLogicalKind.Decimal } type)
            CheckPrecision(type, new BigInteger(Encoding.Latin1.GetBytes(text), isBigEndian: true), value, " as bytes");
        return null;
    }

    private static object ReadDecimal(AvroSchema schema, string text, JsonElement value)
    {
        if (!TypedDecimal.TryParse(text, out TypedDecimal number))
            throw Refusal(
                value,
                TypedDecimal.ExplainSeparators(text)
                    ?? "is no decimal number such as 19.99. If it is bytes, choose Avro's JSON encoding (--avro-encoding)"
            );
        AvroLogicalType type = schema.LogicalType!;
        if (type.Kind == AvroLogicalKind.BigDecimal)
            return BigDecimalOf(number);
        if (type.Scale > SchemaLimits.DecimalBytesMax)
            throw Refusal(value, $"must be given as bytes, because the scale is greater than {SchemaLimits.DecimalBytesMax}");
        BigInteger digits = number.Rescale(type.Scale)
            ?? throw Refusal(value, $"has more than {type.Scale} digits after the decimal point");
        CheckPrecision(type, digits, value, "");
        return schema is AvroFixedSchema bytes ? Extend(digits, bytes) : digits.ToByteArray(isBigEndian: true);
    }

    // A digit takes more than three bits. The first comparison avoids a power that is far larger than the input.
    private static void CheckPrecision(AvroLogicalType type, BigInteger digits, JsonElement value, string reading)
    {
        if (digits.GetBitLength() > 3L * type.Precision && BigInteger.Abs(digits) >= BigInteger.Pow(10, type.Precision))
            throw Refusal(
                value,
                $"is too large{reading} for decimal({type.Precision}, {type.Scale}), which has {type.Precision - type.Scale} digits before the decimal point"
            );
    }

    // The number as bytes, then its scale.
    private static byte[] BigDecimalOf(TypedDecimal number)
    {
        int scale = Math.Max(0, number.Scale);
        byte[] content = number.Rescale(scale)!.Value.ToByteArray(isBigEndian: true);
        ArrayBufferWriter<byte> buffer = new();
        AvroEncoder.WriteLong(buffer, content.Length);
        buffer.Write(content);
        AvroEncoder.WriteLong(buffer, scale);
        return buffer.WrittenSpan.ToArray();
    }

    // A valid precision fits into the bytes.
    private static AvroFixed Extend(BigInteger number, AvroFixedSchema schema)
    {
        byte[] content = number.ToByteArray(isBigEndian: true),
            bytes = new byte[schema.Size];
        Array.Fill(bytes, number.Sign < 0 ? (byte)0xff : (byte)0);
        content.CopyTo(bytes, bytes.Length - content.Length);
        return new AvroFixed(schema, bytes);
    }

    private static AvroFixed? ReadUuid(AvroFixedSchema schema, string text) =>
        Guid.TryParse(text, out Guid id) ? new AvroFixed(schema, id.ToByteArray(bigEndian: true)) : null;

    private static AvroFixed? ReadDuration(AvroFixedSchema schema, string text)
    {
        if (Duration().Match(text) is not { Success: true, Groups: var parts })
            return null;
        long Part(string name) => parts[name].Success ? long.Parse(parts[name].ValueSpan, CultureInfo.InvariantCulture) : 0;
        long seconds = (Part("hours") * 3600) + (Part("minutes") * 60) + Part("seconds");
        long[] numbers =
        [
            (Part("years") * 12) + Part("months"),
            (Part("weeks") * 7) + Part("days"),
            (seconds * 1000) + int.Parse(parts["millis"].Value.PadRight(3, '0'), CultureInfo.InvariantCulture),
        ];
        if (numbers.Max() > uint.MaxValue)
            return null;
        byte[] bytes = new byte[schema.Size];
        for (int i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(i * sizeof(uint)), (uint)numbers[i]);
        return new AvroFixed(schema, bytes);
    }

    private object ReadTime(AvroLogicalKind kind, JsonElement value)
    {
        if (!TypedTime.TryParse(value.GetString()!, out TypedTime time, out string? problem) || FindMismatch(kind, time) is not null)
            throw Refusal(value, problem ?? FindMismatch(kind, time) ?? ExpectedOf(kind));
        (long nanos, string unit) = UnitOf(kind);
        if (time.NanosOfDay % nanos > 0)
            warn($"the time is more precise than {unit}, the unit of its type, and is truncated");
        if (kind == AvroLogicalKind.Date)
            return time.UnixDays;
        Int128 count = (time.UnixNanos - (time.NanosOfDay.GetValueOrDefault() % nanos)) / nanos;
        if (count < long.MinValue || count > long.MaxValue)
            throw Refusal(value, "is outside the years 1677 to 2262, the range of its type");
        return kind == AvroLogicalKind.TimeMillis ? (int)count : (object)(long)count;
    }

    // Finds the part of a time that its type would lose, or lacks.
    private static string? FindMismatch(AvroLogicalKind kind, TypedTime time)
    {
        bool isTimeOfDay = kind is AvroLogicalKind.TimeMillis or AvroLogicalKind.TimeMicros;
        if (isTimeOfDay ? time.Date is not null || time.NanosOfDay is null : time.Date is null)
            return ExpectedOf(kind);
        if (kind == AvroLogicalKind.Date)
        {
            return time.NanosOfDay > 0 && time.Instant?.UtcDateTime.Day != time.Date?.Day
                ? "is another day in UTC than in its own zone: write the date alone"
                : null;
        }

        return (isTimeOfDay || kind >= AvroLogicalKind.LocalTimestampMillis) && time.Offset.GetValueOrDefault() != TimeSpan.Zero
            ? "has a zone, which its type cannot store: write the time without it"
            : null;
    }

    private static string ExpectedOf(AvroLogicalKind kind) =>
        kind switch
        {
            AvroLogicalKind.Date => "is no date such as \"2026-01-31\"",
            AvroLogicalKind.TimeMillis or AvroLogicalKind.TimeMicros => "is no time of day such as \"12:00:00\"",
            >= AvroLogicalKind.LocalTimestampMillis => "is no date and time such as \"2026-01-31T12:00:00\"",
            _ => "is no date and time such as \"2026-01-31T12:00:00Z\"",
        };

    private static (long Nanos, string Name) UnitOf(AvroLogicalKind kind) =>
        kind switch
        {
            AvroLogicalKind.Date => (TypedTime.NanosPerDay, "days"),
            AvroLogicalKind.TimeMillis or AvroLogicalKind.TimestampMillis or AvroLogicalKind.LocalTimestampMillis => (
                NanosPerMilli,
                "milliseconds"
            ),
            AvroLogicalKind.TimestampNanos or AvroLogicalKind.LocalTimestampNanos => (1, "nanoseconds"),
            _ => (NanosPerMicro, "microseconds"),
        };

    // A number is Avro's own form, and is stored. But a present time in a finer unit is out of range, and in a coarser unit it is in 1970.
    private void CheckUnit(AvroLogicalKind kind, long number)
    {
        (long nanos, string unit) = UnitOf(kind);
        if (!AvroLogicalText.IsInRange(kind, number))
            warn($"the number is stored as {unit}, and is then outside the range of its type");
        else if (kind >= AvroLogicalKind.TimestampMillis && number >= 1_000_000_000 && number < 365 * TypedTime.NanosPerDay / nanos)
            warn($"the number is stored as {unit}, and is then a time in 1970");
    }

    [GeneratedRegex(
        """
            \A \s* P (?=T?[0-9])
            ((?<years>[0-9]{1,10})Y)? ((?<months>[0-9]{1,10})M)? ((?<weeks>[0-9]{1,10})W)? ((?<days>[0-9]{1,10})D)?
            ( T (?=[0-9]) ((?<hours>[0-9]{1,10})H)? ((?<minutes>[0-9]{1,10})M)? ((?<seconds>[0-9]{1,10}) ([.,](?<millis>[0-9]{1,3})0*)? S)? )?
            \s* \z
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Duration();
}
