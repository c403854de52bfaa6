namespace Moldau.Tables.Decoding;

/// <summary>Specifies the unit of a number that is a time.</summary>
internal enum TimeUnit
{
    Seconds,
    Millis,
    Micros,
    Nanos,
}

/// <summary>Reads dates and times of ISO 8601, and as databases print them.</summary>
internal static class TimeText
{
    private const int DateLength = 10;

    public static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    public static bool TryReadDate(ReadOnlySpan<byte> text, out int days)
    {
        days = 0;
        if (text is not [_, _, _, _, (byte)'-', _, _, (byte)'-', _, _])
            return false;
        (int century, int years, int month, int day) = (Pair(text), Pair(text[2..]), Pair(text[5..]), Pair(text[8..]));
        int year = (century * 100) + years;
        if (century < 0 || years < 0 || year == 0 || month is < 1 or > 12 || day < 1 || day > DateTime.DaysInMonth(year, month))
            return false;
        days = new DateOnly(year, month, day).DayNumber - EpochDay;
        return true;
    }

    /// <summary>Reads a date, <c>T</c> or a blank, at least hours and minutes, and an offset. A time without an offset is in UTC.</summary>
    /// <param name="isExact">Whether the time has no digits beyond the microseconds but zeros.</param>
    public static bool TryReadTime(ReadOnlySpan<byte> text, out long micros, out bool isExact)
    {
        (micros, isExact) = (0, true);
        if (
            text.Length <= DateLength
            || text[DateLength..] is not [(byte)'T' or (byte)'t' or (byte)' ', _, _, (byte)':', _, _, .. var rest]
        )
            return false;
        (int hour, int minute, int second, long fraction) = (Pair(text[11..]), Pair(text[14..]), 0, 0);
        if (rest is [(byte)':', _, _, ..])
        {
            second = Pair(rest[1..]);
            rest = rest[3..];
            if (rest is [(byte)'.' or (byte)',', >= (byte)'0' and <= (byte)'9', ..])
                fraction = ReadFraction(ref rest, out isExact);
        }
        if (!TryReadDate(text[..DateLength], out int days) || (uint)hour > 23 || (uint)minute > 59 || (uint)second > 59)
            return false;
        if (OffsetMinutesOf(rest.TrimStart((byte)' ')) is not { } offset)
            return false;
        micros = ((((((days * 24L) + hour) * 60) + minute - offset) * 60) + second) * 1_000_000 + fraction;
        return true;
    }

    private static long ReadFraction(ref ReadOnlySpan<byte> text, out bool isExact)
    {
        ReadOnlySpan<byte> digits = text[1..];
        digits = digits.IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? digits[..end] : digits;
        text = text[(1 + digits.Length)..];
        long micros = 0;
        for (int i = 0; i < 6; i++)
            micros = (micros * 10) + (i < digits.Length ? digits[i] - '0' : 0);
        isExact = digits.Length <= 6 || !digits[6..].ContainsAnyExcept((byte)'0');
        return micros;
    }

    private static int? OffsetMinutesOf(ReadOnlySpan<byte> text)
    {
        if (text is [] or [(byte)'Z' or (byte)'z'] || text.SequenceEqual("UTC"u8))
            return 0;
        (int hours, int minutes) = text switch
        {
            [_, _, _] => (Pair(text[1..]), 0),
            [_, _, _, _, _] or [_, _, _, (byte)':', _, _] => (Pair(text[1..]), Pair(text[^2..])),
            _ => (-1, -1),
        };
        return text[0] is (byte)'+' or (byte)'-' && (uint)hours <= 23 && (uint)minutes <= 59
            ? (text[0] == '-' ? -1 : 1) * ((hours * 60) + minutes)
            : null;
    }

    // Returns -1 unless the text begins with two digits.
    private static int Pair(ReadOnlySpan<byte> text) =>
        char.IsAsciiDigit((char)text[0]) && char.IsAsciiDigit((char)text[1]) ? ((text[0] - '0') * 10) + text[1] - '0' : -1;
}
