using System.Globalization;

namespace Moldau.Schemas.Text;

/// <summary>Finds the date that typed numbers and the name of a month mean. Nothing is guessed: not their order, nor a year or century.</summary>
internal static class TypedDate
{
    private const int YearDigits = 4;

    // Only for the readings in a message.
    private const int LikelyCentury = 2000;

    /// <summary>Returns the only date that the parts can mean; null if there is none, or several.</summary>
    /// <param name="numbers">The numbers, in the order in which they were typed.</param>
    /// <param name="monthName">The English name of the month or its beginning; empty if the month is one of the numbers.</param>
    /// <param name="problem">Why there is no date, as the end of a sentence about the text; null if the text is nothing like a date.</param>
    public static DateOnly? Find(string[] numbers, string monthName, out string? problem)
    {
        problem = null;
        if (monthName.Length > 0)
        {
            if (MonthOf(monthName) is not { } month)
                return null;
            if (numbers.Length == 1)
                problem = "has no year";
            if (numbers.Length != 2)
                return null;
            numbers = [numbers[0], month.ToString(CultureInfo.InvariantCulture), numbers[1]];
        }
        else if (numbers is [{ Length: YearDigits }, _])
        {
            numbers = [.. numbers, "1"];
        }

        if (numbers is not [var first, var second, var third])
            return null;
        DateOnly?[] orders = [Of(third, second, first), monthName.Length > 0 ? null : Of(third, first, second), Of(first, second, third)];
        DateOnly[] readings = [.. orders.OfType<DateOnly>().Distinct()];
        if (readings is [var only] && (first.Length == YearDigits || third.Length == YearDigits))
            return only;
        problem = Explain(readings);
        return null;
    }

    private static string Explain(DateOnly[] readings)
    {
        string list = string.Join(
            " or ",
            readings.Select(static each => each.ToString("yyyy-MM-dd (d MMMM)", CultureInfo.InvariantCulture))
        );
        return readings.Length switch
        {
            0 => "is no date of the calendar",
            1 => $"needs a year of four digits, as in {list}",
            _ => $"can mean {list}: write the date in that form, with the year first",
        };
    }

    private static DateOnly? Of(string yearText, string monthText, string dayText)
    {
        if (yearText.Length is not (2 or YearDigits) || monthText.Length > 2 || dayText.Length > 2)
            return null;
        int year = int.Parse(yearText, CultureInfo.InvariantCulture) + (yearText.Length == YearDigits ? 0 : LikelyCentury),
            month = int.Parse(monthText, CultureInfo.InvariantCulture),
            day = int.Parse(dayText, CultureInfo.InvariantCulture);
        return year >= 1 && month is >= 1 and <= 12 && day >= 1 && day <= DateTime.DaysInMonth(year, month)
            ? new DateOnly(year, month, day)
            : null;
    }

    private static int? MonthOf(string name) =>
        Array.FindIndex(DateTimeFormatInfo.InvariantInfo.MonthNames, each => each.StartsWith(name, StringComparison.OrdinalIgnoreCase))
            is >= 0
                and var index
            ? index + 1
            : null;
}
