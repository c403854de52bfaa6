using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Writes dates, times and durations for columns, and finds those of which a column would lose a part.</summary>
internal static partial class TimeCells
{
    private const long MicrosPerDay = 86_400_000_000;

    // The Gregorian calendar repeats after 400 years, which lets DateOnly serve for any year.
    private const int DaysPerCycle = 146_097;

    // By the digits that a column keeps.
    private static ReadOnlySpan<int> NanosPerStep => [1_000_000_000, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000, 1000];

    /// <param name="zone">
    /// The time zone of the columns, if the number is a point in time. Debezium's timestamps are local times already.
    /// </param>
    public static Cell Of(long number, TimeUnit unit, TimeZoneInfo? zone, ColumnType column)
    {
        bool isOpen = column.Kind is TypeKind.Text or TypeKind.Other;
        Int128 nanos = (Int128)number * unit.Nanoseconds;
        bool isRounded = nanos % NanosPerStep[isOpen ? 6 : Math.Clamp(column.Scale ?? 6, 0, 6)] != 0;
        long micros = long.CreateSaturating(nanos / 1000);
        switch (unit.Kind)
        {
            case TimeKind.Interval when isOpen || column.Kind == TypeKind.Interval:
            case TimeKind.Time when column.Kind == TypeKind.Interval:
                return Cell.RoundedIf(isRounded, string.Create(CultureInfo.InvariantCulture, $"{micros} microseconds"));
            case TimeKind.Time when isOpen || column.Kind == TypeKind.Time:
                return Cell.RoundedIf(isRounded, Clock(micros));
            case TimeKind.Date or TimeKind.Timestamp when isOpen || column.Kind is TypeKind.Date or TypeKind.Timestamp:
                // Sources use the ends of a long for PostgreSQL's infinity, and it has no finite time there.
                if (number is long.MaxValue or long.MinValue || Int128.Abs(micros) >= long.MaxValue - MicrosPerDay)
                    return new(number > 0 ? "infinity" : "-infinity");
                return Moment(micros, isRounded, unit.Kind, zone, column);
            default:
                return Cell.OfOtherType;
        }
    }

    /// <summary>Writes a text for a column of times. PostgreSQL ignores the parts of a text for which the column has no room.</summary>
    public static Cell OfText(string text, ColumnType column)
    {
        if (column.Kind == TypeKind.Interval)
            return OfIntervalText(text, column);
        Match iso = Iso8601().Match(text);
        if (!iso.Success)
        {
            // A text without digits is infinity or no time at all, unless it is one of PostgreSQL's words.
            bool isGuessed = text.AsSpan().ContainsAnyInRange('0', '9') || RelativeWord().IsMatch(text);
            return isGuessed ? Cell.Changed(text, "guess the meaning of a text that is not in ISO 8601") : new(text);
        }
        string written = WithEra(text, iso.Groups["year"]);
        if (column.Kind == TypeKind.Date && HasNonZeroDigit(iso.Groups["time"]))
            return Cell.Changed(written, "drop the time of day");
        if (column.Kind == TypeKind.Time && iso.Groups["year"].Success)
            return Cell.Changed(written, "drop the date");
        if (!column.HasZone && HasNonZeroDigit(iso.Groups["zone"]))
            return Cell.Changed(written, "drop the offset of the time zone");
        return Cell.RoundedIf(iso.Groups["fraction"].ValueSpan.TrimEnd('0').Length > column.Scale, written);
    }

    private static Cell OfIntervalText(string text, ColumnType column) =>
        BigDecimal.TryParse(text, out _)
            ? Cell.Changed(text, "read a number that has no unit as seconds")
            : Cell.RoundedIf(Fraction().Match(text).ValueSpan.TrimEnd('0').Length > column.Scale, text);

    private static Cell Moment(long micros, bool isRounded, TimeKind kind, TimeZoneInfo? zone, ColumnType column)
    {
        long local = zone is null || column.HasZone ? micros : micros + OffsetMicros(micros, zone);
        (long days, long rest) = JavaCalendar.Divide(local, MicrosPerDay);
        (long cycles, long day) = JavaCalendar.Divide(days, DaysPerCycle);
        DateOnly date = new DateOnly(1970, 1, 1).AddDays((int)day);
        long year = date.Year + (400 * cycles);
        string clock = kind == TimeKind.Date ? "" : " " + Clock(rest);
        string offset = zone is not null && column.HasZone ? "+00" : "";
        string era = year > 0 ? "" : " BC";
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"{(year > 0 ? year : 1 - year):D4}-{date.Month:D2}-{date.Day:D2}{clock}{offset}{era}"
        );
        return column.Kind == TypeKind.Date && rest != 0 ? Cell.Changed(text, "drop the time of day") : Cell.RoundedIf(isRounded, text);
    }

    private static long OffsetMicros(long micros, TimeZoneInfo zone)
    {
        long ms = Math.Clamp(
            micros / 1000,
            DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
            DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        );
        return zone.GetUtcOffset(DateTimeOffset.FromUnixTimeMilliseconds(ms)).Ticks / TimeSpan.TicksPerMicrosecond;
    }

    private static string Clock(long micros)
    {
        // MySQL's times can be negative.
        string sign = micros < 0 ? "-" : "";
        long size = Math.Abs(micros);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{sign}{size / 3_600_000_000:D2}:{size / 60_000_000 % 60:D2}:{size / 1_000_000 % 60:D2}.{size % 1_000_000:D6}"
        );
    }

    // ISO 8601 has a year 0 and signs, and PostgreSQL has eras. The first and last years of Java's Date stand for infinity.
    private static string WithEra(string text, Group year)
    {
        if (!year.Success || (year.Length == 4 && year.ValueSpan is not "0000"))
            return text;
        long number = long.Parse(year.ValueSpan, CultureInfo.InvariantCulture);
        string rest = text[year.Length..];
        return number switch
        {
            >= 292_278_994 => "infinity",
            <= -292_275_055 => "-infinity",
            > 0 => string.Create(CultureInfo.InvariantCulture, $"{number:D4}{rest}"),
            _ => string.Create(CultureInfo.InvariantCulture, $"{1 - number:D4}{rest} BC"),
        };
    }

    private static bool HasNonZeroDigit(Group part) => part.ValueSpan.ContainsAnyInRange('1', '9');

    [GeneratedRegex(
        @"\A((?<year>[+-]?[0-9]{4,9})-[0-9]{2}-[0-9]{2}[T ]?)?(?<time>[0-9]{2}:[0-9]{2}(:[0-9]{2}(\.(?<fraction>[0-9]+))?)?)?"
            + @" ?(?<zone>Z|UTC|[+-][0-9]{2}(:?[0-9]{2}){0,2})?\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Iso8601();

    [GeneratedRegex(@"(?<=\.)[0-9]+")]
    private static partial Regex Fraction();

    [GeneratedRegex(@"\b(now|today|tomorrow|yesterday|epoch|allballs)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex RelativeWord();
}
