using System.Globalization;
using System.Text;
using Moldau.Connect.Data;

namespace Moldau.Connect.Java;

/// <summary>Represents a pattern of Java's <c>SimpleDateFormat</c>, in UTC and with the names and weeks of the United States.</summary>
/// <remarks>Its habits are kept: <c>Y</c> is the year of the week, and <c>SSSSSS</c> is milliseconds with leading zeros, not microseconds.</remarks>
internal sealed class JavaDatePattern
{
    private const string Letters = "GyMdkHmsSEDFwWahKzZYuXL";

    private static readonly DateTimeFormatInfo Names = DateTimeFormatInfo.InvariantInfo;

    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public JavaDatePattern(string pattern)
    {
        Text = pattern;
        Parts = [.. Split(pattern)];
        if (Parts.FirstOrDefault(static part => part.Literal is null && !Letters.Contains(part.Letter)) is { Count: > 0 } unknown)
            throw new FormatException($"'{unknown.Letter}' is no letter of a date pattern; put text in single quotes");
        if (Parts.Any(static part => part is { Letter: 'X', Count: > 3 }))
            throw new FormatException("a time zone has at most three X");
    }

    public string Text { get; }

    public IReadOnlyList<Part> Parts { get; }

    /// <summary>Returns what is wrong with a pattern, or null. It suits the check of a configuration key.</summary>
    public static string? Check(object pattern)
    {
        try
        {
            _ = new JavaDatePattern((string)pattern);
            return null;
        }
        catch (FormatException invalid)
        {
            return invalid.Message;
        }
    }

    /// <summary>Divides a pattern into runs of one letter, and literal text. Joda-Time's patterns have the same form.</summary>
    public static IEnumerable<Part> Split(string pattern)
    {
        bool isQuoted = false;
        for (int at = 0, length; at < pattern.Length; at += length)
        {
            char next = pattern[at];
            length = 1;
            if (pattern.AsSpan(at).StartsWith("''"))
            {
                length = 2;
                yield return new(default, 0, "'");
            }
            else if (next == '\'')
                isQuoted = !isQuoted;
            else if (isQuoted || !char.IsAsciiLetter(next))
                yield return new(default, 0, next.ToString());
            else
            {
                length = pattern.AsSpan(at).IndexOfAnyExcept(next) is >= 0 and var run ? run : pattern.Length - at;
                yield return new(next, length, null);
            }
        }
        if (isQuoted)
            throw new FormatException("a single quote is not closed");
    }

    public string Format(Instant instant)
    {
        (long days, long ms) = JavaCalendar.Divide(instant.UnixMs, Instant.MsPerDay);
        (long, int, int) date = JavaCalendar.DateOf(days);
        StringBuilder text = new();
        foreach (Part part in Parts)
            text.Append(part.Literal ?? FormatTime(part, ms) ?? FormatDate(part, days, date));
        return text.ToString();
    }

    private static string? FormatTime(Part part, long ms)
    {
        long hour = ms / 3_600_000;
        return part.Letter switch
        {
            'H' => part.Pad(hour),
            'k' => part.Pad(hour == 0 ? 24 : hour),
            'K' => part.Pad(hour % 12),
            'h' => part.Pad(hour % 12 == 0 ? 12 : hour % 12),
            'm' => part.Pad(ms / 60_000 % 60),
            's' => part.Pad(ms / 1000 % 60),
            'S' => part.Pad(ms % 1000),
            'a' => hour < 12 ? "AM" : "PM",
            'z' => part.Count < 4 ? "UTC" : "Coordinated Universal Time",
            'Z' => "+0000",
            'X' => "Z",
            _ => null,
        };
    }

    private static string FormatDate(Part part, long days, (long Year, int Month, int Day) date)
    {
        int weekday = JavaCalendar.WeekdayOf(days);
        long weekYear = days >= JavaCalendar.FirstWeekOf(date.Year + 1) ? date.Year + 1 : date.Year;
        return part.Letter switch
        {
            'G' => date.Year > 0 ? "AD" : "BC",
            'y' => Year(date.Year > 0 ? date.Year : 1 - date.Year),
            'Y' => Year(weekYear),
            'M' or 'L' when part.Count >= 3 => (part.Count == 3 ? Names.AbbreviatedMonthNames : Names.MonthNames)[date.Month - 1],
            'M' or 'L' => part.Pad(date.Month),
            'd' => part.Pad(date.Day),
            'D' => part.Pad(days - JavaCalendar.DaysOf(date.Year, 1, 1) + 1),
            'E' => (part.Count < 4 ? Names.AbbreviatedDayNames : Names.DayNames)[weekday],
            'u' => part.Pad(weekday == 0 ? 7 : weekday),
            'F' => part.Pad(((date.Day - 1) / 7) + 1),
            'w' => part.Pad(((days - JavaCalendar.FirstWeekOf(weekYear)) / 7) + 1),
            _ => part.Pad(((date.Day - 1 + JavaCalendar.WeekdayOf(days - date.Day + 1)) / 7) + 1),
        };

        string Year(long year) => part.Pad(part.Count == 2 ? year % 100 : year);
    }

    /// <summary>Represents a run of one letter, or literal text.</summary>
    public readonly record struct Part(char Letter, int Count, string? Literal)
    {
        public string Pad(long number) => number.ToString($"D{Count}", CultureInfo.InvariantCulture);
    }
}
