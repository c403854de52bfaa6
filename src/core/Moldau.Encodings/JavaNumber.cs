using System.Globalization;
using System.Numerics;

namespace Moldau.Encodings;

/// <summary>
/// Writes floats and doubles as Java does since version 19: <c>1.0</c>, <c>0.5</c>, <c>1.0E-5</c>, <c>1.7976931348623157E308</c>. These are
/// the shortest digits that give the same number, but at least two. Numbers from 0.001 up to 10,000,000 have no exponent.
/// </summary>
internal static class JavaNumber
{
    public static string Text<T>(T value)
        where T : IFloatingPointIeee754<T>
    {
        string text = value.ToString("R", CultureInfo.InvariantCulture);
        if (!T.IsFinite(value))
            return text;
        if (T.IsZero(value) || (T.Abs(value) >= T.CreateTruncating(1e-3) && T.Abs(value) < T.CreateTruncating(1e7)))
            return text.Contains('.') ? text : text + ".0";
        // The smallest numbers have so few bits that a second digit is nearer than the zero: 4.9E-324.
        if (T.IsSubnormal(value) && !text.Contains('.'))
            text = value.ToString("E1", CultureInfo.InvariantCulture);
        string sign = T.IsNegative(value) ? "-" : "";
        string[] parts = text[sign.Length..].Split('E');
        int point = parts[0].IndexOf('.') is >= 0 and var at ? at : parts[0].Length;
        string digits = parts[0].Replace(".", "", StringComparison.Ordinal);
        int zeros = digits.Length - digits.TrimStart('0').Length;
        int exponent = point - zeros - 1 + (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0);
        digits = digits.Trim('0');
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{digits[0]}.{(digits.Length > 1 ? digits[1..] : "0")}E{exponent}");
    }
}
