using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Moldau.KafkaTools;

/// <summary>Writes and reads values as Java does.</summary>
internal static class JavaText
{
    public static string Of(bool value) => value ? "true" : "false";

    /// <summary>Returns the name of an enum value as a Java constant, such as <c>DESCRIBE_CONFIGS</c>.</summary>
    public static string Constant(Enum value) =>
        string.Concat($"{value}".Select(static (letter, at) => at > 0 && char.IsUpper(letter) ? $"_{letter}" : $"{letter}"))
            .ToUpperInvariant();

    /// <summary>Returns a floating-point number with at least one decimal, and with an exponent outside of 0.001 to 10,000,000.</summary>
    public static string Floating<T>(T value)
        where T : INumber<T>
    {
        string shortest = value.ToString("R", CultureInfo.InvariantCulture);
        if (!T.IsFinite(value))
            return shortest;
        if (double.CreateTruncating(T.Abs(value)) is 0 or (>= 1e-3 and < 1e7))
            return shortest.Contains('.') ? shortest : $"{shortest}.0";
        string[] parts = shortest.TrimStart('-').Split('E');
        string all = parts[0].Replace(".", "", StringComparison.Ordinal);
        int exponent =
            (parts is [_, var power] ? int.Parse(power, CultureInfo.InvariantCulture) : 0)
            + parts[0].Split('.')[0].Length
            - 1
            - all.AsSpan().IndexOfAnyExcept('0');
        string digits = all.Trim('0').PadRight(2, '0');
        return $"{(T.IsNegative(value) ? "-" : "")}{digits[0]}.{digits[1..]}E{exponent}";
    }

    /// <summary>Drops the empty parts at the end of a split text, as <c>String.split</c> does.</summary>
    public static string[] TrimSplit(string[] parts) =>
        parts.Length == 1 ? parts : parts[..(Array.FindLastIndex(parts, static part => part.Length > 0) + 1)];

    /// <summary>Compiles a regular expression of the user, with a bound on the time of a match.</summary>
    public static Regex Pattern(string expression) => new(expression, RegexOptions.CultureInvariant, TimeSpan.FromSeconds(10));

    /// <summary>Returns the test for a <c>--topic</c> expression, in which commas separate alternatives. Null selects all topics.</summary>
    public static Func<string, bool> TopicFilter(string? expression)
    {
        if (expression is null)
            return static _ => true;
        string cleaned = expression.Trim().Replace(',', '|').Replace(" ", "", StringComparison.Ordinal).Trim('"', '\'');
        try
        {
            return Pattern($@"\A(?:{Pattern(cleaned)})\z").IsMatch;
        }
        catch (RegexParseException e)
        {
            throw new JavaException("java.lang.RuntimeException", $"{cleaned} is an invalid regex.", e.Message);
        }
    }
}
