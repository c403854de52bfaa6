using System.Globalization;
using System.Text.Json;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>Encodes values of types without parts that are given as JSON. Numbers may stand in quotation marks.</summary>
internal static class ProtoScalarEncoder
{
    /// <summary>Adds a field.</summary>
    /// <exception cref="SchemaDataException">The type has no such value.</exception>
    public static void Add(ProtoOutput output, int number, string type, JsonElement value, string path)
    {
        if (value.ValueKind == JsonValueKind.String)
            Add(output, number, type, value.GetString()!, path);
        else if (type is "string" or "bytes")
            throw ProtoEncoder.Expected("a string", path);
        else
            Add(output, number, type, value.GetRawText(), path);
    }

    /// <summary>Adds a field whose value is given as text, as keys of maps are.</summary>
    /// <exception cref="SchemaDataException">The type has no such value.</exception>
    public static void Add(ProtoOutput output, int number, string type, string text, string path)
    {
        _ = type switch
        {
            "string" => output.AddText(number, text),
            "bytes" => output.AddBytes(number, BytesOf(text) ?? throw ProtoEncoder.Expected("Base64", path)),
            "bool" when text is "true" or "false" => output.AddNumber(number, text == "true" ? 1 : 0),
            "float" => output.AddFixed(number, BitConverter.SingleToInt32Bits((float)Real(float.MaxValue * (1 + 1e-8))), 4),
            "double" => output.AddFixed(number, BitConverter.DoubleToInt64Bits(Real(double.MaxValue)), 8),
            "int32" => output.AddNumber(number, Whole(int.MinValue, int.MaxValue)),
            "uint32" => output.AddNumber(number, Whole(0, uint.MaxValue)),
            "sint32" => output.AddNumber(number, (long)ZigZag.Encode(Whole(int.MinValue, int.MaxValue))),
            "int64" => output.AddNumber(number, Whole(long.MinValue, long.MaxValue)),
            "uint64" => output.AddNumber(number, Whole(0, ulong.MaxValue)),
            "sint64" => output.AddNumber(number, (long)ZigZag.Encode(Whole(long.MinValue, long.MaxValue))),
            "fixed32" => output.AddFixed(number, Whole(0, uint.MaxValue), 4),
            "sfixed32" => output.AddFixed(number, Whole(int.MinValue, int.MaxValue), 4),
            "fixed64" => output.AddFixed(number, Whole(0, ulong.MaxValue), 8),
            "sfixed64" => output.AddFixed(number, Whole(long.MinValue, long.MaxValue), 8),
            _ => throw Mismatch(),
        };

        long Whole(Int128 least, Int128 most) =>
            Int128.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out Int128 whole) && whole >= least && whole <= most
                ? unchecked((long)whole)
                : throw Mismatch();

        double Real(double most) =>
            double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real)
            && (Math.Abs(real) <= most || text is "NaN" or "Infinity" or "-Infinity")
                ? real
                : throw Mismatch();

        SchemaDataException Mismatch() => ProtoEncoder.Expected($"a value of the type {type}", path);
    }

    // Both alphabets are allowed, with or without padding.
    private static byte[]? BytesOf(string text) =>
        JavaBase64.Decode(text.Replace('-', '+').Replace('_', '/').PadRight((text.Length + 3) / 4 * 4, '='));
}
