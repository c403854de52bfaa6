using System.Globalization;
using Moldau.Connect.Data;

namespace Moldau.Connect.Java;

/// <summary>
/// Reads a time as Java's <c>SimpleDateFormat.parse</c> does. It is lenient: the 32nd of January is the 1st of February, and text after the
/// pattern's end is ignored.
/// </summary>
internal ref struct JavaDateReader
{
    // Java places a year of two digits within the 80 years before and the 20 after its clock. A record must not depend on the day of its reading.
    private const int FirstYearOfTwoDigits = 1947;

    private static readonly DateTimeFormatInfo Names = DateTimeFormatInfo.InvariantInfo;

    private static readonly string[] ZoneNames =
    [
        "UTC",
        "GMT",
        "EST",
        "EDT",
        "CST",
        "CDT",
        "MST",
        "MDT",
        "PST",
        "PDT",
        "CET",
        "CEST",
        "JST",
    ];
    private static readonly int[] ZoneHours = [0, 0, -5, -4, -6, -5, -7, -6, -8, -7, 1, 2, 9];

    private ReadOnlySpan<char> rest;
    private long year = 1970,
        month = 1,
        day = 1,
        hour,
        minute,
        second,
        ms,
        offsetMinutes;
    private long? dayOfYear,
        weekYear,
        week,
        weekday,
        hourOfHalfDay;
    private bool isAfternoon,
        isBeforeChrist;

    private JavaDateReader(ReadOnlySpan<char> text) => rest = text;

    /// <summary>Returns the time, or null if the text does not follow the pattern.</summary>
    public static Instant? Read(JavaDatePattern pattern, string text)
    {
        JavaDateReader reader = new(text);
        IReadOnlyList<JavaDatePattern.Part> parts = pattern.Parts;
        for (int i = 0; i < parts.Count; i++)
        {
            bool isAbutting = i + 1 < parts.Count && IsNumeric(parts[i + 1]);
            if (!(parts[i].Literal is { } literal ? reader.Take(literal) : reader.ReadField(parts[i], isAbutting)))
                return null;
        }
        return reader.Result();
    }

    private static bool IsNumeric(JavaDatePattern.Part part) =>
        part.Letter is 'M' or 'L' ? part.Count < 3 : "ydkHmsSDFwWhKYu".Contains(part.Letter);

    private readonly Instant Result()
    {
        long days = JavaCalendar.DaysOf(isBeforeChrist ? 1 - year : year, dayOfYear is null ? month : 1, dayOfYear ?? day);
        // With a week's year, Java ignores month and day: "YYYY-MM-dd" gives the first day of the first week.
        if (weekYear is not null || week is not null)
            days = JavaCalendar.FirstWeekOf(weekYear ?? year) + (7 * ((week ?? 1) - 1)) + (weekday ?? 0);
        long hours = (hourOfHalfDay + (isAfternoon ? 12 : 0)) ?? hour;
        return new((days * Instant.MsPerDay) + (((((hours * 60) + minute - offsetMinutes) * 60) + second) * 1000) + ms);
    }

    private bool ReadField(JavaDatePattern.Part part, bool isAbutting)
    {
        rest = rest.TrimStart(" \t");
        if (IsNumeric(part))
            return ReadNumber(part, isAbutting ? part.Count : int.MaxValue);
        int index = part.Letter switch
        {
            'M' or 'L' => TakeName(Names.MonthNames, Names.AbbreviatedMonthNames),
            'E' => TakeName(Names.DayNames, Names.AbbreviatedDayNames),
            'a' => TakeName(["AM", "PM"], []),
            'G' => TakeName(["AD", "BC"], []),
            _ => ReadZone(part) ? 0 : -1,
        };
        if (part.Letter is 'M' or 'L')
            month = index + 1;
        if (part.Letter == 'E')
            weekday = index;
        isAfternoon |= part.Letter == 'a' && index == 1;
        isBeforeChrist |= part.Letter == 'G' && index == 1;
        return index >= 0;
    }

    private bool ReadNumber(JavaDatePattern.Part part, int lengthMax)
    {
        int before = rest.Length;
        bool isNegative = Take("-");
        if (TakeDigits(1, lengthMax - (isNegative ? 1 : 0)) is not { } digits)
            return false;
        long value = isNegative ? -digits : digits;
        if (part is { Letter: 'y' or 'Y', Count: <= 2 } && before - rest.Length == 2 && !isNegative)
            value = FirstYearOfTwoDigits + JavaCalendar.Divide(value - FirstYearOfTwoDigits, 100).Remainder;
        SetDate(part.Letter, value);
        SetTime(part.Letter, value);
        return true;
    }

    private void SetDate(char letter, long value)
    {
        switch (letter)
        {
            case 'y':
                year = value;
                break;
            case 'Y':
                weekYear = value;
                break;
            case 'M' or 'L':
                month = value;
                break;
            case 'd':
                day = value;
                break;
            case 'D':
                dayOfYear = value;
                break;
            case 'w':
                week = value;
                break;
            case 'u':
                weekday = value % 7;
                break;
        }
    }

    private void SetTime(char letter, long value)
    {
        switch (letter)
        {
            case 'H':
                hour = value;
                break;
            case 'k':
                hour = value == 24 ? 0 : value;
                break;
            case 'K':
                hourOfHalfDay = value;
                break;
            case 'h':
                hourOfHalfDay = value == 12 ? 0 : value;
                break;
            case 'm':
                minute = value;
                break;
            case 's':
                second = value;
                break;
            case 'S':
                ms = value;
                break;
        }
    }

    // X: Z, +01, +0100 or +01:00 by its count. z and Z: +0100, GMT+01:00 or a name.
    private bool ReadZone(JavaDatePattern.Part part)
    {
        if (part.Letter == 'X')
            return Take("Z") || ReadOffset(hourDigitsMin: 2, hasMinutes: part.Count > 1, hasColon: part.Count == 3);
        if (rest is ['+' or '-', ..])
            return ReadOffset(hourDigitsMin: 2, hasMinutes: true, hasColon: false);
        if (TakeName(ZoneNames, []) is not (>= 0 and var zone))
            return false;
        offsetMinutes = ZoneHours[zone] * 60;
        return ZoneNames[zone] != "GMT" || rest is not ['+' or '-', ..] || ReadOffset(hourDigitsMin: 1, hasMinutes: true, hasColon: true);
    }

    private bool ReadOffset(int hourDigitsMin, bool hasMinutes, bool hasColon)
    {
        bool isEast = Take("+");
        if (!isEast && !Take("-"))
            return false;
        if (TakeDigits(hourDigitsMin, 2) is not (<= 23 and var hours) || (hasColon && !Take(":")))
            return false;
        if ((hasMinutes ? TakeDigits(2, 2) : 0) is not (<= 59 and var minutes))
            return false;
        offsetMinutes = (isEast ? 1 : -1) * ((hours * 60) + minutes);
        return true;
    }

    private long? TakeDigits(int lengthMin, int lengthMax)
    {
        int length = Math.Min(rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : rest.Length, lengthMax);
        if (length < lengthMin || !int.TryParse(rest[..length], NumberStyles.None, CultureInfo.InvariantCulture, out int value))
            return null;
        rest = rest[length..];
        return value;
    }

    private int TakeName(string[] names, string[] shortNames)
    {
        foreach (string[] candidates in (string[][])[names, shortNames])
        {
            for (int i = 0; i < candidates.Length; i++)
            {
                if (candidates[i].Length > 0 && Take(candidates[i], StringComparison.OrdinalIgnoreCase))
                    return i;
            }
        }
        return -1;
    }

    private bool Take(string expected, StringComparison comparison = StringComparison.Ordinal)
    {
        bool isNext = rest.StartsWith(expected, comparison);
        rest = isNext ? rest[expected.Length..] : rest;
        return isNext;
    }
}
