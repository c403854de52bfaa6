using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Moldau.Web.Producing;

/// <summary>
/// Writes JSON in the form that Confluent's REST proxy gives to keys, which is that of Jackson. The bytes of a key decide its partition and
/// what compaction keeps, so that they must not depend on how the sender's library formats it.
/// </summary>
internal static class CompactJson
{
    // The characters with a short escape, and the letters that stand for them.
    private const string Escaped = "\"\\\b\f\n\r\t",
        Letters = "\"\\bfnrt";

    /// <summary>Returns whether a valid JSON value is a text without escapes and surrogates, which is compact as it is.</summary>
    public static bool IsPlainText(ReadOnlySpan<byte> json) =>
        json[0] == '"' && !json.Contains((byte)'\\') && !json.ContainsAnyInRange((byte)0xF0, byte.MaxValue);

    /// <summary>Returns the compact form of a valid JSON value.</summary>
    public static byte[] Of(ReadOnlyMemory<byte> json)
    {
        using JsonDocument document = JsonDocument.Parse(json);
        var text = new StringBuilder();
        Write(document.RootElement, text);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static void Write(JsonElement value, StringBuilder text)
    {
        string separator = "";
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                // A repeated name has its first place and its last value.
                OrderedDictionary<string, JsonElement> fields = new(StringComparer.Ordinal);
                foreach (JsonProperty field in value.EnumerateObject())
                    fields[Quote(JsonMarshal.GetRawUtf8PropertyName(field))] = field.Value;
                text.Append('{');
                foreach ((string name, JsonElement each) in fields)
                {
                    Write(each, text.Append(separator).Append(name).Append(':'));
                    separator = ",";
                }

                text.Append('}');
                break;
            case JsonValueKind.Array:
                text.Append('[');
                foreach (JsonElement each in value.EnumerateArray())
                {
                    Write(each, text.Append(separator));
                    separator = ",";
                }

                text.Append(']');
                break;
            case JsonValueKind.String:
                text.Append(Quote(JsonMarshal.GetRawUtf8Value(value)[1..^1]));
                break;
            default:
                text.Append(value.ValueKind == JsonValueKind.Number ? Number(value.GetRawText()) : value.GetRawText());
                break;
        }
    }

    // Control characters and surrogates are escaped, and nothing else. The escapes are read here, since .NET refuses half of a pair.
    private static string Quote(ReadOnlySpan<byte> written)
    {
        string source = Encoding.UTF8.GetString(written);
        StringBuilder text = new StringBuilder(source.Length + 2).Append('"');
        for (int i = 0; i < source.Length; i++)
        {
            char letter = source[i];
            if (letter == '\\' && source[++i] == 'u')
                (letter, i) = (
                    (char)int.Parse(source.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
                    i + 4
                );
            else if (letter == '\\')
                letter = source[i] == '/' ? '/' : Escaped[Letters.IndexOf(source[i])];
            if (Escaped.IndexOf(letter) is >= 0 and var index)
                text.Append('\\').Append(Letters[index]);
            else if (letter < ' ' || char.IsSurrogate(letter))
                text.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:X4}");
            else
                text.Append(letter);
        }

        return text.Append('"').ToString();
    }

    // Integers keep their digits. Other numbers are doubles as Java prints them: 100.0, 0.001, 1.0E7, 1.0E-4.
    private static string Number(string written)
    {
        if (!written.AsSpan().ContainsAny('.', 'e', 'E'))
            return written == "-0" ? "0" : written;
        double number = double.Parse(written, CultureInfo.InvariantCulture);
        // Jackson would give all of these one key.
        if (double.IsInfinity(number))
            return written;
        string shortest = Math.Abs(number).ToString("R", CultureInfo.InvariantCulture),
            sign = double.IsNegative(number) ? "-" : "";
        if (Math.Abs(number) is 0 or (>= 1e-3 and < 1e7))
            return shortest.Contains('.') ? $"{sign}{shortest}" : $"{sign}{shortest}.0";
        string[] parts = shortest.Split('E');
        string all = parts[0].Replace(".", "", StringComparison.Ordinal),
            digits = all.Trim('0');
        int exponent =
            (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0)
            + parts[0].Split('.')[0].Length
            - (all.Length - all.TrimStart('0').Length)
            - 1;
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{digits[0]}.{digits[1..].PadRight(1, '0')}E{exponent}");
    }
}
