using System.Globalization;
using System.Text.RegularExpressions;

namespace Moldau.Schemas.Text;

/// <summary>
/// Represents the parts of a time that were typed: a date, a time of day or both, with or without a zone. This is the one parser for the
/// times of records, options and forms. It reads ISO 8601, and other forms where they have a single reading.
/// </summary>
/// <param name="Date">The date; null if only a time of day was typed.</param>
/// <param name="NanosOfDay">The nanoseconds since midnight; null if only a date was typed.</param>
/// <param name="Offset">The offset of the zone from UTC; null if none was typed.</param>
internal readonly partial record struct TypedTime(DateOnly? Date, long? NanosOfDay, TimeSpan? Offset)
{
    public const long NanosPerSecond = 1_000_000_000,
        NanosPerDay = 86_400 * NanosPerSecond;

    private const int CharsMax = 100,
        NanoDigits = 9,
        OffsetHoursMax = 14;

    /// <summary>Gets the days from 1970-01-01 to the date; 0 without a date.</summary>
    public int UnixDays => Date is { } date ? date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber : 0;

    /// <summary>Gets the nanoseconds since 1970. A date alone is its midnight, and a time without a zone is UTC.</summary>
    public Int128 UnixNanos =>
        ((Int128)UnixDays * NanosPerDay) + (NanosOfDay ?? 0) - (Offset.GetValueOrDefault().Ticks * TimeSpan.NanosecondsPerTick);

    /// <summary>Gets <see cref="UnixNanos"/> as a time; null without a date, or outside the years 1 to 9999 in UTC.</summary>
    public DateTimeOffset? Instant =>
        Date is { } date
        && date.ToDateTime(TimeOnly.MinValue).Ticks + ((NanosOfDay ?? 0) / TimeSpan.NanosecondsPerTick) - Offset.GetValueOrDefault().Ticks
            is >= 0
                and var ticks
        && ticks <= DateTime.MaxValue.Ticks
            ? new DateTimeOffset(ticks, TimeSpan.Zero)
            : null;

    /// <summary>Parses a time.</summary>
    /// <param name="text">The text.</param>
    /// <param name="time">The time.</param>
    /// <param name="problem">
    /// Why the text is refused, as the end of a sentence about it, with its readings if it has several; null if it is nothing like a time.
    /// </param>
    public static bool TryParse(string text, out TypedTime time, out string? problem)
    {
        (time, problem) = (default, null);
        if (text.Length > CharsMax)
            return false;
        GroupCollection parts = Syntax().Match(Normalize(text)).Groups;
        bool hasDate = parts["number"].Success,
            hasClock = parts["hour"].Success;
        if (!hasDate && !hasClock)
            return false;
        string[] numbers = [.. parts["number"].Captures.Select(static each => each.Value)];
        time = new(
            hasDate ? TypedDate.Find(numbers, parts["month"].Value, out problem) : null,
            hasClock ? ClockOf(parts) : null,
            OffsetOf(parts)
        );
        if (hasDate && time.Date is null)
            return false;
        problem = FindProblem(time, parts);
        return problem is null;
    }

    // Programs put no-break spaces before AM and PM, and text editors replace hyphens.
    private static string Normalize(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).Replace('\u2212', '-').Replace('\u2013', '-');

    private static string? FindProblem(TypedTime time, GroupCollection parts)
    {
        if (parts["hour"].Success && time.NanosOfDay is null)
            return "has no valid time of day";
        if (parts["fraction"].Value.TrimEnd('0').Length > NanoDigits)
            return "is more precise than nanoseconds";
        // CST, IST and BST each stand for several zones.
        if (parts["zoneName"].Success)
            return "needs its zone as an offset, such as +01:00, or Z for UTC";
        if (time.Offset?.Duration() > TimeSpan.FromHours(OffsetHoursMax))
            return $"has a zone that is more than {OffsetHoursMax} hours from UTC";
        string weekday = parts["weekday"].Value;
        return weekday.Length == 0 || time.Date?.DayOfWeek.ToString().StartsWith(weekday, StringComparison.OrdinalIgnoreCase) == true
            ? null
            : "has a day of the week that does not match its date";
    }

    private static long? ClockOf(GroupCollection parts)
    {
        int hour = NumberOf(parts["hour"]),
            minute = NumberOf(parts["minute"]),
            second = NumberOf(parts["second"]);
        int? hourOfDay = (parts["half"].Value, hour) switch
        {
            ("", < 24) or ("a" or "A", < 12) or ("p" or "P", >= 12 and < 24) => hour,
            ("a" or "A", 12) => 0,
            ("p" or "P", > 0 and < 12) => hour + 12,
            _ => null,
        };
        long nanos = long.Parse(parts["fraction"].Value.PadRight(NanoDigits, '0').AsSpan(0, NanoDigits), CultureInfo.InvariantCulture);
        return minute < 60 && second < 60 ? (((hourOfDay * 3600) + (minute * 60) + second) * NanosPerSecond) + nanos : null;
    }

    private static TimeSpan? OffsetOf(GroupCollection parts)
    {
        if (!parts["sign"].Success)
            return parts["utc"].Success ? TimeSpan.Zero : null;
        var offset = new TimeSpan(NumberOf(parts["zoneHours"]), NumberOf(parts["zoneMinutes"]), 0);
        return parts["sign"].Value == "-" ? -offset : offset;
    }

    private static int NumberOf(Group digits) => digits.Success ? int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture) : 0;

    // After a date alone, the offset needs its colon: 2026-01-31-05 could also have an hour. A name follows only an offset with minutes,
    // because "10:00 -2 days" has no zone.
    [GeneratedRegex(
        """
            \A ( (?<weekday> (mon|tue|wed|thu|fri|sat|sun) [a-z]* ) ,? [ ] )?
            (   (?<number>[0-9]{1,4}) (?<mark>[-/.]) [ ]? (?<number>[0-9]{1,2}) \k<mark> [ ]? (?<number>[0-9]{1,4}) \.?
            |   (?<number>[0-9]{4}) [-/] (?<number>[0-9]{1,2}) \z
            |   (?<number>[0-9]{4}) (?<number>[0-9]{2}) (?<number>[0-9]{2})
            |   (?<number>[0-9]{1,4}) (st|nd|rd|th)? [-/. ]{0,2} (?<month>[a-z]{3,9}) ( [-/., ]{0,2} (?<number>[0-9]{1,4}) )?
            |   (?<month>[a-z]{3,9}) [-/. ]{1,2} (?<number>[0-9]{1,2}) (st|nd|rd|th)? ( [-/, ]{1,2} (?<number>[0-9]{2,4}) )?
            )?
            (   ( \A | T | ,?[ ] | [ ]at[ ] | (?<=[0-9]{4}): | _ )
                (   (?<hour>[0-9]{1,2}) : (?<minute>[0-9]{1,2}) ( : (?<second>[0-9]{1,2}) ( [.,] (?<fraction>[0-9]+) )? )?
                |   (?<=T) (?<hour>[0-9]{2}) ( (?<minute>[0-9]{2}) ( (?<second>[0-9]{2}) ( [.,] (?<fraction>[0-9]+) )? )? )?
                |   (?<hour>[0-9]{1,2}) (?=[ ]?[ap]\.?m)
                )
                ( [ ]? (?<half>[ap]) \.? m \.? )?
            )?
            (   [ ]?
                (   (?<utc>Z|UTC|GMT)
                |   (UTC|GMT)? (?<sign>[-+]) (?<zoneHours>[0-9]{1,2}) (?(hour) ( :? (?<zoneMinutes>[0-5][0-9]) )? | : (?<zoneMinutes>[0-5][0-9]) )
                    (?(zoneMinutes) ( [ ] [a-z]{3,5} )? )
                |   (?<zoneName>[a-z]{2,5})
                )
                ( \[ [-+/\w]+ \] )?
            )?
            (?(month) ( [ ] (?<number>[0-9]{4}) )? ) \z
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Syntax();
}
