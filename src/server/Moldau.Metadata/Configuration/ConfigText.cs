using System.Globalization;
using Moldau.Configuration;
using Moldau.Encodings;

namespace Moldau.Metadata.Configuration;

/// <summary>Parses and formats configuration values as Kafka does.</summary>
internal static class ConfigText
{
    public static bool Bool(string key, string text) =>
        text.Equals("true", StringComparison.OrdinalIgnoreCase) ? true
        : text.Equals("false", StringComparison.OrdinalIgnoreCase) ? false
        : throw new ConfigException(key, text, "Expected value to be either true or false");

    public static int Int(string key, string text) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int value)
            ? value
            : throw NotANumber(key, text, "INT");

    public static short Short(string key, string text) =>
        short.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out short value)
            ? value
            : throw NotANumber(key, text, "SHORT");

    public static long Long(string key, string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
            ? value
            : throw NotANumber(key, text, "LONG");

    public static double Double(string key, string text) =>
        TryDouble(text, out double value) ? value : throw NotANumber(key, text, "DOUBLE");

    public static IReadOnlyList<string> List(string text) =>
        Trim(text) is { Length: > 0 } trimmed ? [.. trimmed.Split(',').Select(Trim)] : [];

    public static bool TryDouble(string text, out double value)
    {
        string number = Trim(text);
        // Java accepts the suffixes of its literals: 0.5f, 1d.
        if (number.Length > 1 && number[^1] is 'd' or 'D' or 'f' or 'F' && (char.IsAsciiDigit(number[^2]) || number[^2] == '.'))
            number = number[..^1];
        return double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
    }

    public static bool TryWhole(string text, out long value) =>
        long.TryParse(Trim(text), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);

    /// <summary>
    /// Removes whitespace at both ends: all characters up to U+0020, as Java's <c>trim</c> does, and Unicode whitespace such as no-break
    /// spaces.
    /// </summary>
    public static string Trim(string text)
    {
        int start = 0,
            end = text.Length;
        while (start < end && IsWhitespace(text[start]))
            start++;
        while (end > start && IsWhitespace(text[end - 1]))
            end--;
        return text[start..end];
    }

    private static bool IsWhitespace(char character) => character <= ' ' || char.IsWhiteSpace(character);

    /// <summary>Formats a double as Java does, such as <c>1.0</c> or <c>1.0E-5</c>.</summary>
    public static string JavaDouble(double value) => JavaNumber.Text(value);

    private static ConfigException NotANumber(string key, string text, string type) => new(key, text, $"Not a number of type {type}");
}
