using System.Globalization;

namespace Moldau.Protocol;

/// <summary>Parses durations as Java's <c>Duration.parse</c> does, which Kafka uses for <c>by_duration</c>.</summary>
/// <remarks>
/// The form is <c>PnDTnHnMn.nS</c> in upper or lower case, with an optional sign before the whole and before each number. Unlike ISO 8601 it
/// has no years, months or weeks.
/// </remarks>
public static class JavaDuration
{
    private const int FractionDigits = 9;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly (char Unit, int Seconds)[] TimeUnits = [('h', 3600), ('m', 60), ('s', 1)];

    /// <summary>
    /// Parses a duration that is not negative. One that is too long for a <see cref="TimeSpan"/> becomes <see cref="TimeSpan.MaxValue"/>.
    /// </summary>
    public static bool TryParseAge(ReadOnlySpan<char> text, out TimeSpan age)
    {
        age = default;
        if (NanosecondsOf(text) is not { } nanoseconds || nanoseconds < 0)
            return false;
        age = new TimeSpan(long.CreateSaturating(nanoseconds / TimeSpan.NanosecondsPerTick));
        return true;
    }

    private static Int128? NanosecondsOf(ReadOnlySpan<char> text)
    {
        int sign = text is ['-', ..] ? -1 : 1;
        text = text is ['-' or '+', ..] ? text[1..] : text;
        if (text is not ['P' or 'p', ..])
            return null;
        text = text[1..];
        Int128? days = Take(ref text, 'd', 86_400),
            time = null;
        // Java refuses an empty time after an upper-case T only.
        if (text is ['T', _, ..] or ['t', ..])
        {
            text = text[1..];
            foreach ((char unit, int seconds) in TimeUnits)
            {
                if (Take(ref text, unit, seconds) is { } part)
                    time = (time ?? 0) + part;
            }
        }

        if (!text.IsEmpty || (days is null && time is null))
            return null;
        Int128 sum = (days ?? 0) + (time ?? 0);
        return FitsInSeconds(time ?? 0) && FitsInSeconds(sum) ? sign * sum : null;
    }

    // Returns the nanoseconds of a number with a unit at the start of the text, and removes it. Otherwise the text stays as it is.
    private static Int128? Take(ref ReadOnlySpan<char> text, char unit, int seconds)
    {
        int end = text.IndexOfAny(unit, char.ToUpperInvariant(unit));
        if (end < 0)
            return null;
        ReadOnlySpan<char> whole = text[..end],
            fraction = [];
        if (unit == 's' && whole.IndexOfAny('.', ',') is >= 0 and var point)
        {
            fraction = whole[(point + 1)..];
            whole = whole[..point];
        }

        if (
            whole[(whole is ['-' or '+', ..] ? 1 : 0)..].ContainsAnyExceptInRange('0', '9')
            || fraction.ContainsAnyExceptInRange('0', '9')
            || fraction.Length > FractionDigits
            || !long.TryParse(whole, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        )
            return null;
        int part = int.Parse(fraction.ToString().PadRight(FractionDigits, '0'), CultureInfo.InvariantCulture);
        Int128 nanoseconds = (Int128)number * seconds * NanosecondsPerSecond + (whole[0] == '-' ? -part : part);
        if (!FitsInSeconds(nanoseconds))
            return null;
        text = text[(end + 1)..];
        return nanoseconds;
    }

    private static bool FitsInSeconds(Int128 nanoseconds) =>
        nanoseconds / NanosecondsPerSecond is var seconds && seconds >= long.MinValue && seconds <= long.MaxValue;
}
