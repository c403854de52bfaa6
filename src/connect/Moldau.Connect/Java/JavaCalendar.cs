namespace Moldau.Connect.Java;

/// <summary>
/// Converts between days since 1970 and dates as Java's <c>GregorianCalendar</c> does: Julian before 15 October 1582, and without a limit on
/// the year. The year before 1 is 0 here.
/// </summary>
internal static class JavaCalendar
{
    private const long FirstGregorianDay = -141_427;

    // Years are counted from 1 March, so that the leap day comes last. These are the days from 1 March of the year 0 to 1970.
    private const long GregorianOrigin = 719_468,
        JulianOrigin = 719_470;

    public static (long Year, int Month, int Day) DateOf(long days)
    {
        long year,
            dayOfYear;
        if (days >= FirstGregorianDay)
        {
            (long era, long dayOfEra) = Divide(days + GregorianOrigin, 146_097);
            long yearOfEra = (dayOfEra - (dayOfEra / 1460) + (dayOfEra / 36_524) - (dayOfEra / 146_096)) / 365;
            year = (era * 400) + yearOfEra;
            dayOfYear = dayOfEra - ((365 * yearOfEra) + (yearOfEra / 4) - (yearOfEra / 100));
        }
        else
        {
            (long cycle, long dayOfCycle) = Divide(days + JulianOrigin, 1461);
            long yearOfCycle = Math.Min(dayOfCycle / 365, 3);
            year = (cycle * 4) + yearOfCycle;
            dayOfYear = dayOfCycle - (365 * yearOfCycle);
        }
        int fromMarch = (int)(((5 * dayOfYear) + 2) / 153);
        int day = (int)dayOfYear - (((153 * fromMarch) + 2) / 5) + 1;
        return fromMarch < 10 ? (year, fromMarch + 3, day) : (year + 1, fromMarch - 9, day);
    }

    /// <summary>Returns the days since 1970. A month or day beyond its range carries over, as in a lenient calendar.</summary>
    public static long DaysOf(long year, long month, long day)
    {
        (long carry, long fromMarch) = Divide(month - 3, 12);
        year += carry;
        long julian = (365 * year) + Divide(year, 4).Quotient + (((153 * fromMarch) + 2) / 5) + day - 1;
        long gregorian = julian - Divide(year, 100).Quotient + Divide(year, 400).Quotient - GregorianOrigin;
        return gregorian >= FirstGregorianDay ? gregorian : julian - JulianOrigin;
    }

    /// <summary>Returns the day of the week, with 0 for Sunday.</summary>
    public static int WeekdayOf(long days) => (int)Divide(days + 4, 7).Remainder;

    /// <summary>Returns the first day of a year's first week. Weeks are those of the United States: from Sunday, with 1 January in the first.</summary>
    public static long FirstWeekOf(long year) => DaysOf(year, 1, 1) - WeekdayOf(DaysOf(year, 1, 1));

    /// <summary>Divides towards negative infinity.</summary>
    public static (long Quotient, long Remainder) Divide(long dividend, long divisor)
    {
        (long quotient, long remainder) = Math.DivRem(dividend, divisor);
        return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder);
    }
}
