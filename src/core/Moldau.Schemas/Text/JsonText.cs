using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Moldau.Encodings;

namespace Moldau.Schemas.Text;

/// <summary>
/// Reads and writes the JSON of schemas. The output is that of Jackson, byte for byte: registries compare schemas as text, and other
/// registries wrote theirs with it.
/// </summary>
internal static class JsonText
{
    private static readonly JsonDocumentOptions Options = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = SchemaLimits.JsonDepthMax,
    };

    /// <exception cref="SchemaException">The text is no JSON.</exception>
    public static JsonElement Parse(string text)
    {
        try
        {
            // The reader counts only line feeds as ends of lines, and does not know the byte order mark of a file that was read as text.
            string lines = text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
            JsonElement root = JsonElement.Parse(lines.AsSpan().TrimStart('\uFEFF'), Options);
            if (text.Contains("\\u", StringComparison.Ordinal))
                CheckStrings(root);
            return root;
        }
        catch (JsonException error)
        {
            throw new SchemaException(
                $"the schema is no valid JSON at line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}: {ReasonOf(error)}",
                error
            );
        }
        catch (InvalidOperationException error)
        {
            throw new SchemaException($"the schema has text that is no valid Unicode: {error.Message}", error);
        }
    }

    /// <summary>Returns the properties of an object in their order. The last one of several with the same name counts, as with Jackson.</summary>
    public static OrderedDictionary<string, JsonElement> PropertiesOf(JsonElement value)
    {
        OrderedDictionary<string, JsonElement> properties = new(StringComparer.Ordinal);
        foreach (JsonProperty property in value.EnumerateObject())
            properties[property.Name] = property.Value;
        return properties;
    }

    /// <summary>Returns the number of bytes of a value in its document, without copying them.</summary>
    public static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    /// <summary>Returns the beginning of a value, for a message.</summary>
    public static string Shorten(JsonElement value, int length = 60)
    {
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(value);
        string text = Encoding.UTF8.GetString(raw[..Math.Min(raw.Length, 4 * length)]);
        return text.Length > length ? string.Concat(text.AsSpan(0, length), "…") : text;
    }

    /// <summary>Appends a value without blanks.</summary>
    /// <param name="sorted">Whether to write the properties of objects by name.</param>
    /// <param name="hasDecimals">Whether numbers with a fraction keep their digits, instead of becoming the nearest double.</param>
    public static void Append(StringBuilder target, JsonElement value, bool sorted = false, bool hasDecimals = false)
    {
        // The caller can be deep in a chain of types already.
        SchemaLimits.CheckStack();
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                AppendObject(target, value, sorted, hasDecimals);
                break;
            case JsonValueKind.Array:
                target.Append('[');
                int start = target.Length;
                foreach (JsonElement item in value.EnumerateArray())
                {
                    if (target.Length > start)
                        target.Append(',');
                    Append(target, item, sorted, hasDecimals);
                }

                target.Append(']');
                break;
            case JsonValueKind.String:
                AppendString(target, value.GetString()!);
                break;
            case JsonValueKind.Number:
                target.Append(hasDecimals ? DecimalOf(value.GetRawText()) : NumberOf(value));
                break;
            default:
                target.Append(value.GetRawText());
                break;
        }
    }

    /// <summary>Returns a text that is the same for the same value, whatever the order of its properties.</summary>
    public static string KeyOf(JsonElement value)
    {
        StringBuilder text = new();
        Append(text, value, sorted: true);
        return text.ToString();
    }

    /// <summary>Appends text in quotes. Only what must be escaped is escaped.</summary>
    public static void AppendString(StringBuilder target, string text)
    {
        target.Append('"');
        foreach (char character in text)
        {
            _ = character switch
            {
                '"' => target.Append("\\\""),
                '\\' => target.Append("\\\\"),
                '\b' => target.Append("\\b"),
                '\f' => target.Append("\\f"),
                '\n' => target.Append("\\n"),
                '\r' => target.Append("\\r"),
                '\t' => target.Append("\\t"),
                < ' ' => target.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}"),
                _ => target.Append(character),
            };
        }

        target.Append('"');
    }

    /// <summary>Returns a number as Java writes it: integers of any size unchanged, others as the nearest double.</summary>
    public static string NumberOf(JsonElement value)
    {
        string text = value.GetRawText();
        if (text.AsSpan().IndexOfAny('.', 'e', 'E') < 0)
            return text == "-0" ? "0" : text;
        return NumberOf(value.GetDouble());
    }

    /// <summary>Returns a number as Java's <c>Double.toString</c> writes it.</summary>
    public static string NumberOf(double value) =>
        double.IsFinite(value) ? JavaNumber.Text(value) : throw new SchemaException("a number is too large for a double");

    /// <summary>Returns a number as Java's <c>BigDecimal.toString</c> writes it.</summary>
    internal static string DecimalOf(string text)
    {
        string[] parts = text.Split('e', 'E');
        if (parts.Length == 1)
            return text;
        int point = parts[0].IndexOf('.');
        if (!int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int exponent))
            throw new SchemaException($"the number {text} is too large");
        int scale = (point < 0 ? 0 : parts[0].Length - point - 1) - exponent;
        string digits = parts[0].Replace(".", "", StringComparison.Ordinal).TrimStart('-', '0').PadLeft(1, '0');
        string sign = text[0] == '-' && digits != "0" ? "-" : "";
        int adjusted = digits.Length - 1 - scale;
        if (scale == 0)
            return sign + digits;
        if (scale > 0 && adjusted >= -6)
        {
            digits = digits.PadLeft(scale + 1, '0');
            return $"{sign}{digits[..^scale]}.{digits[^scale..]}";
        }

        string fraction = digits.Length > 1 ? "." + digits[1..] : "";
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{digits[0]}{fraction}E{(adjusted < 0 ? "" : "+")}{adjusted}");
    }

    private static void AppendObject(StringBuilder target, JsonElement value, bool sorted, bool hasDecimals)
    {
        IEnumerable<KeyValuePair<string, JsonElement>> properties = PropertiesOf(value);
        if (sorted)
            properties = properties.OrderBy(static property => property.Key, StringComparer.Ordinal);
        target.Append('{');
        int start = target.Length;
        foreach ((string name, JsonElement content) in properties)
        {
            if (target.Length > start)
                target.Append(',');
            AppendString(target, name);
            target.Append(':');
            Append(target, content, sorted, hasDecimals);
        }

        target.Append('}');
    }

    // The position is in the message already.
    private static string ReasonOf(JsonException error) => error.Message.Split(" LineNumber:")[0].Split(" Path:")[0].TrimEnd('.');

    // Escapes such as \ud800 alone are found only when the text is read.
    private static void CheckStrings(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.String:
                _ = value.GetString();
                break;
            case JsonValueKind.Array:
                foreach (JsonElement item in value.EnumerateArray())
                    CheckStrings(item);
                break;
            case JsonValueKind.Object:
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    _ = property.Name;
                    CheckStrings(property.Value);
                }

                break;
        }
    }
}
