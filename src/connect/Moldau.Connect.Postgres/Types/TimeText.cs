namespace Moldau.Connect.Postgres;

/// <summary>
/// Reads PostgreSQL's dates and times in the style ISO, and writes those of Java. Years range far beyond those of <see cref="DateTime"/>.
/// </summary>
internal static class TimeText
{
    private const long MicrosecondsPerDay = 86_400_000_000;

    // The Gregorian calendar repeats after 400 years, so any date can be moved into the range of DateOnly.
    private const int DaysPerCycle = 146_097;
    private const int EpochDayNumber = 719_162;

    public static long FloorDivide(long value, long unit) => (value / unit) - (value % unit < 0 ? 1 : 0);

    /// <summary>Returns the days since 1970 of a text that begins with a date, and may end with <c>BC</c>.</summary>
    public static int ParseDate(ReadOnlySpan<byte> text) => ReadDate(ref text);

    /// <summary>Returns the microseconds since midnight UTC of a time, which may have an offset.</summary>
    public static long ParseTime(ReadOnlySpan<byte> text)
    {
        long time = ReadClock(ref text);
        if (text is not [((byte)'+' or (byte)'-') and var sign, .. var zone])
            return time;
        long offset = ReadClock(ref zone);
        return sign == '+' ? time - offset : time + offset;
    }

    /// <summary>Returns the microseconds since 1970 of a timestamp, which may have an offset.</summary>
    public static long ParseTimestamp(ReadOnlySpan<byte> text)
    {
        long days = ReadDate(ref text);
        return checked((days * MicrosecondsPerDay) + (text is [(byte)' ', >= (byte)'0' and <= (byte)'9', ..] ? ParseTime(text[1..]) : 0));
    }

    public static string FormatDate(int days) => Format(days, null, 0);

    public static string FormatTime(long microseconds) => Format(null, (microseconds + MicrosecondsPerDay) % MicrosecondsPerDay, 0);

    /// <summary>
    /// Writes a timestamp in UTC, with a number of digits after the point, or with as many as it needs if that number is 0.
    /// </summary>
    public static string FormatTimestamp(long microseconds, int digits)
    {
        long days = FloorDivide(microseconds, MicrosecondsPerDay);
        return Format(days, microseconds - (days * MicrosecondsPerDay), digits);
    }

    private static int ReadDate(ref ReadOnlySpan<byte> text)
    {
        bool isBeforeChrist = text.EndsWith(" BC"u8);
        long year = ReadNumber(ref text);
        long month = Skip(ref text, '-') ? ReadNumber(ref text) : 0;
        long day = Skip(ref text, '-') ? ReadNumber(ref text) : 0;
        if (month is < 1 or > 12 || day is < 1 or > 31)
            throw new FormatException();
        year = isBeforeChrist ? 1 - year : year;
        long cycles = FloorDivide(year - 1, 400);
        return checked(
            (int)((cycles * DaysPerCycle) + new DateOnly((int)(year - (cycles * 400)), (int)month, 1).DayNumber + day - 1 - EpochDayNumber)
        );
    }

    private static long ReadClock(ref ReadOnlySpan<byte> text)
    {
        long seconds = ReadNumber(ref text) * 3600;
        seconds += Skip(ref text, ':') ? ReadNumber(ref text) * 60 : 0;
        seconds += Skip(ref text, ':') ? ReadNumber(ref text) : 0;
        if (!Skip(ref text, '.'))
            return seconds * 1_000_000;
        int length = text.Length;
        long fraction = ReadNumber(ref text);
        for (int digits = length - text.Length; digits < 6; digits++)
            fraction *= 10;
        return (seconds * 1_000_000) + fraction;
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> text)
    {
        long number = 0;
        int length = 0;
        for (; length < text.Length && (uint)(text[length] - '0') <= 9; length++)
            number = (number * 10) + (text[length] - '0');
        text = length > 0 ? text[length..] : throw new FormatException();
        return number;
    }

    private static bool Skip(ref ReadOnlySpan<byte> text, char sign)
    {
        bool isThere = text.StartsWith((byte)sign);
        text = isThere ? text[1..] : text;
        return isThere;
    }

    private static string Format(long? days, long? microseconds, int digits)
    {
        Span<char> text = stackalloc char[40];
        int length = days is { } day ? WriteDate(text, day) : 0;
        if (microseconds is { } time)
        {
            Write(text, ref length, days is null ? null : 'T', time / 3_600_000_000, 2);
            Write(text, ref length, ':', time / 60_000_000 % 60, 2);
            Write(text, ref length, ':', time / 1_000_000 % 60, 2);
            Write(text, ref length, '.', time % 1_000_000, 6);
            length = digits > 0 ? length - 6 + digits : text[..length].TrimEnd('0').TrimEnd('.').Length;
        }
        text[length] = 'Z';
        return new(text[..(length + 1)]);
    }

    private static int WriteDate(Span<char> text, long days)
    {
        long cycles = FloorDivide(days + EpochDayNumber, DaysPerCycle);
        (int yearOfCycle, int month, int day) = DateOnly.FromDayNumber((int)(days + EpochDayNumber - (cycles * DaysPerCycle)));
        long year = yearOfCycle + (cycles * 400);
        int length = 0;
        int width = Math.Abs(year) > 9999 ? (int)Math.Log10(Math.Abs(year)) + 1 : 4;
        char? sign = year switch
        {
            < 0 => '-',
            > 9999 => '+',
            _ => null,
        };
        Write(text, ref length, sign, Math.Abs(year), width);
        Write(text, ref length, '-', month, 2);
        Write(text, ref length, '-', day, 2);
        return length;
    }

    private static void Write(Span<char> text, ref int length, char? sign, long number, int width)
    {
        if (sign is { } before)
            text[length++] = before;
        for (int i = width - 1; i >= 0; i--, number /= 10)
            text[length + i] = (char)('0' + (number % 10));
        length += width;
    }
}
