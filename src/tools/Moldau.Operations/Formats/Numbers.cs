using System.Globalization;
using Moldau.Schemas.Text;

namespace Moldau.Operations.Formats;

/// <summary>Formats numbers and times for people, and parses the numbers that they type.</summary>
internal static class Numbers
{
    /// <summary>Parses a number with an optional sign, decimal point and exponent.</summary>
    public static bool TryParse(string text, out double number)
    {
        bool isNumber = TypedDecimal.TryParse(text, out TypedDecimal typed);
        number = typed.ToDouble();
        return isNumber;
    }

    /// <inheritdoc cref="TypedDecimal.ExplainSeparators"/>
    public static string? ExplainSeparators(string text) => TypedDecimal.ExplainSeparators(text);

    /// <summary>Returns a whole number with thousands separated; a dash if it is unknown.</summary>
    public static string Of(long? number) => number is { } known ? known.ToString("N0", CultureInfo.InvariantCulture) : "–";

    /// <summary>Returns a number with the name of what was counted: <c>1 topic</c>, <c>3 topics</c>.</summary>
    public static string Of(long number, string name) => $"{Of(number)} {name}{(number == 1 ? "" : "s")}";

    /// <summary>Returns the same without separators, for lines that scripts read: <c>1 record</c>, <c>1000 records</c>.</summary>
    public static string Count(long number, string name) => FormattableString.Invariant($"{number} {name}{(number == 1 ? "" : "s")}");

    /// <summary>Returns a count with the verb that agrees with it: <c>1 record was</c>, <c>2 records were</c>.</summary>
    public static string Count(long number, string name, string verbOfOne, string verbOfMany) =>
        $"{Count(number, name)} {(number == 1 ? verbOfOne : verbOfMany)}";

    /// <summary>Returns a number without its fraction.</summary>
    public static string Rounded(double number) => number.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Returns a number of seconds as people say it: <c>3 min</c>.</summary>
    public static string Duration(long? seconds) =>
        seconds switch
        {
            null => "–",
            < 120 => $"{seconds} s",
            < 7200 => $"{seconds / 60} min",
            < 172_800 => $"{seconds / 3600} h",
            _ => $"{seconds / 86_400} days",
        };

    /// <summary>Returns a timestamp of Kafka in UTC; a dash if there is none.</summary>
    public static string Time(long timestampMs) =>
        timestampMs is >= 0 and <= 253_402_300_799_999
            ? DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture)
            : "–";
}
