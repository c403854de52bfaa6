using System.Text;
using System.Text.Json;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;
using static Moldau.Tables.Decoding.JsonShape;

namespace Moldau.Tables.Decoding;

/// <summary>Specifies what a column has taken of a value.</summary>
internal enum Taken
{
    Nothing,

    /// <summary>The nearest double, or the time rounded down to microseconds.</summary>
    Rounded,
    All,
}

/// <summary>Reads the strings, numbers and booleans of JSON into columns.</summary>
internal static class JsonScalar
{
    // Each number of this length without an exponent is the shortest text of its double.
    private const int ShortNumberLength = 15;

    public static Taken Read(ref Utf8JsonReader reader, JsonShape shape, Binding target, int slot)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.String when shape is { Kind: TypeKind.String, How: Reading.Plain }:
                target.SetText(slot, JsonParts.TextOf(ref reader));
                return Taken.All;
            case JsonTokenType.String:
                return shape.How == Reading.Base64
                    ? ReadBase64(ref reader, shape, target, slot)
                    : ReadText(JsonParts.TextOf(ref reader), shape, target, slot);
            case JsonTokenType.Number when shape is { Kind: TypeKind.Long, How: Reading.Plain } && reader.TryGetInt64(out long integer):
                target.SetInteger(slot, integer);
                return Taken.All;
            case JsonTokenType.Number:
                return shape.Kind == TypeKind.Double
                    ? ReadReal(ref reader, target, slot)
                    : ReadNumber(reader.ValueSpan, shape, target, slot);
            case JsonTokenType.True or JsonTokenType.False when shape.Kind == TypeKind.Boolean:
                target.SetInteger(slot, reader.TokenType == JsonTokenType.True ? 1 : 0);
                return Taken.All;
            default:
                return Taken.Nothing;
        }
    }

    /// <summary>Reads Debezium's <c>VariableScaleDecimal</c> as text.</summary>
    public static Taken ReadVariableDecimal(ReadOnlySpan<byte> json, Binding target, int slot)
    {
        var value = new Utf8JsonReader(JsonParts.Find(json, "value"u8) is [(byte)'"', ..] text ? text : "0"u8);
        value.Read();
        if (
            !int.TryParse(JsonParts.Find(json, "scale"u8), out int scale)
            || value.TokenType != JsonTokenType.String
            || !value.TryGetBytesFromBase64(out byte[]? unscaled)
        )
            return Taken.Nothing;
        target.SetText(slot, Decimals.ToText(unscaled, scale));
        return Taken.All;
    }

    private static Taken ReadText(ReadOnlySpan<byte> text, JsonShape shape, Binding target, int slot)
    {
        switch (shape.Kind)
        {
            case TypeKind.Date when TimeText.TryReadDate(text, out int days):
                target.SetInteger(slot, days);
                return Taken.All;
            case TypeKind.Timestamp or TypeKind.TimestampTz when TimeText.TryReadTime(text, out long micros, out bool isExact):
                target.SetInteger(slot, micros);
                return isExact ? Taken.All : Taken.Rounded;
            case TypeKind.Double
                when shape.How == Reading.RealOrName && Encoding.UTF8.GetString(text) is "NaN" or "Infinity" or "-Infinity":
                target.SetReal(
                    slot,
                    text[0] == 'N' ? double.NaN
                        : text[0] == '-' ? double.NegativeInfinity
                        : double.PositiveInfinity
                );
                return Taken.All;
            default:
                return Taken.Nothing;
        }
    }

    private static Taken ReadBase64(ref Utf8JsonReader reader, JsonShape shape, Binding target, int slot)
    {
        if (!reader.TryGetBytesFromBase64(out byte[]? bytes))
            return Taken.Nothing;
        if (shape.Kind == TypeKind.Binary)
            target.SetBytes(slot, bytes);
        else if (shape.Kind == TypeKind.String)
            target.SetText(slot, Decimals.ToText(bytes, shape.TextScale));
        else if (bytes.Length is > 0 and <= 16 && Decimals.Read(bytes) is var unscaled && Decimals.Fits(unscaled, shape.Precision))
            target.SetDecimal(slot, unscaled);
        else
            return Taken.Nothing;
        return Taken.All;
    }

    private static Taken ReadReal(ref Utf8JsonReader reader, Binding target, int slot)
    {
        if (!reader.TryGetDouble(out double real) || !double.IsFinite(real))
            return Taken.Nothing;
        bool isExact = reader.ValueSpan.Length <= ShortNumberLength && !reader.ValueSpan.ContainsAny("eE"u8);
        if (!isExact && JsonNumber.Parse(reader.ValueSpan) is var number && !(isExact = number.IsExactly(real)) && number.IsInteger)
            // A rounded id would be that of something else.
            return Taken.Nothing;
        target.SetReal(slot, real);
        return isExact ? Taken.All : Taken.Rounded;
    }

    private static Taken ReadNumber(ReadOnlySpan<byte> text, JsonShape shape, Binding target, int slot)
    {
        if (shape is { Kind: TypeKind.String, How: Reading.Base64 })
        {
            target.SetText(slot, text);
            return Taken.All;
        }
        bool isTime = shape is { How: Reading.Epoch, Kind: not TypeKind.Date };
        if (
            !JsonNumber.Parse(text).TryScale(isTime ? 6 - (3 * (int)shape.Unit) : shape.Scale, out Int128 value, out bool isExact)
            || !(isExact || isTime)
        )
            return Taken.Nothing;
        switch (shape.Kind)
        {
            case TypeKind.Decimal when Decimals.Fits(value, shape.Precision):
                target.SetDecimal(slot, value);
                return Taken.All;
            case TypeKind.Int when value == (int)value:
            case TypeKind.Date when shape.How == Reading.Epoch && value == (int)value:
            case TypeKind.Long when value == (long)value:
            case TypeKind.Timestamp or TypeKind.TimestampTz when isTime && value == (long)value:
                target.SetInteger(slot, (long)value);
                return isExact ? Taken.All : Taken.Rounded;
            default:
                return Taken.Nothing;
        }
    }
}
