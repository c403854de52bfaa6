using System.Globalization;
using System.Numerics;

namespace Moldau.Connect.Data;

/// <summary>Represents a decimal number of any size, like Java's class of this name. 1.0 and 1.00 differ, because their scales do.</summary>
/// <param name="Unscaled">The digits, without the point.</param>
/// <param name="Scale">The number of digits after the point. A negative scale multiplies by a power of ten.</param>
public readonly record struct BigDecimal(BigInteger Unscaled, int Scale)
{
    // An exponent of a few characters must not cost gigabytes of digits. PostgreSQL allows 131,072 before the point.
    private const int ShiftMax = 200_000;

    /// <summary>Gets the number of digits of <see cref="Unscaled"/>.</summary>
    public int Precision => Digits.Length;

    private string Digits => BigInteger.Abs(Unscaled).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns the number whose unscaled value has these bytes: two's complement, big-endian.</summary>
    public static BigDecimal FromBytes(ReadOnlySpan<byte> unscaled, int scale) =>
        unscaled.IsEmpty ? throw new DataException("a decimal needs at least one byte") : new(new(unscaled, isBigEndian: true), scale);

    /// <summary>Reads a number such as <c>-12.50</c> or <c>1.2E+3</c>, and keeps its scale.</summary>
    /// <exception cref="DataException">The text is no such number.</exception>
    public static BigDecimal Parse(ReadOnlySpan<char> text) =>
        TryParse(text, out BigDecimal value) ? value : throw new DataException("the text is not a decimal number");

    /// <summary>Reads a number such as <c>-12.50</c> or <c>1.2E+3</c>, and keeps its scale.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out BigDecimal value)
    {
        value = default;
        int exponent = 0;
        if (text.IndexOfAny('e', 'E') is >= 0 and var mark)
        {
            if (!int.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))
                return false;
            text = text[..mark];
        }
        bool isNegative = text.StartsWith('-');
        text = isNegative || text.StartsWith('+') ? text[1..] : text;
        int point = text.IndexOf('.');
        ReadOnlySpan<char> whole = point < 0 ? text : text[..point];
        ReadOnlySpan<char> fraction = point < 0 ? [] : text[(point + 1)..];
        long scale = (long)fraction.Length - exponent;
        if (whole.Length + fraction.Length is 0 or > ShiftMax || scale != (int)scale)
            return false;
        if (whole.ContainsAnyExceptInRange('0', '9') || fraction.ContainsAnyExceptInRange('0', '9'))
            return false;
        BigInteger unscaled = Join(whole, fraction);
        value = new(isNegative ? -unscaled : unscaled, (int)scale);
        return true;
    }

    /// <summary>Returns the unscaled value as bytes: two's complement, big-endian.</summary>
    public byte[] ToBytes() => Unscaled.ToByteArray(isBigEndian: true);

    /// <summary>Returns the number with another scale. Digits that do not fit are rounded half away from zero.</summary>
    /// <exception cref="DataException">The scales differ by more than 200,000.</exception>
    public BigDecimal WithScale(int scale)
    {
        if (scale >= Scale)
            return scale == Scale ? this : new(Unscaled * PowerOfTen((long)scale - Scale), scale);
        BigInteger unit = PowerOfTen((long)Scale - scale);
        (BigInteger quotient, BigInteger rest) = BigInteger.DivRem(Unscaled, unit);
        return new(BigInteger.Abs(rest) * 2 >= unit ? quotient + Unscaled.Sign : quotient, scale);
    }

    /// <summary>Returns the part before the point.</summary>
    /// <exception cref="DataException">The scale lies beyond 200,000.</exception>
    public BigInteger Truncate() => Scale > 0 ? Unscaled / PowerOfTen(Scale) : Unscaled * PowerOfTen(-(long)Scale);

    /// <summary>Returns the nearest <see cref="double"/>.</summary>
    public double ToDouble() => double.Parse(ToString(), NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>Returns the number without an exponent.</summary>
    /// <exception cref="DataException">The scale lies beyond 200,000.</exception>
    public string ToPlainString()
    {
        if (Scale <= 0)
            return Truncate().ToString(CultureInfo.InvariantCulture);
        string digits = Digits.PadLeft(CheckShift(Scale) + 1, '0');
        return $"{(Unscaled.Sign < 0 ? "-" : "")}{digits.AsSpan(..^Scale)}.{digits.AsSpan(^Scale..)}";
    }

    /// <summary>Returns the number as Java writes it: with an exponent if the scale is negative, or the number is below 0.000001.</summary>
    public override string ToString()
    {
        string digits = Digits;
        long exponent = digits.Length - 1L - Scale;
        if (Scale >= 0 && exponent >= -6)
            return ToPlainString();
        string sign = Unscaled.Sign < 0 ? "-" : "";
        string point = digits.Length > 1 ? "." : "";
        return string.Create(CultureInfo.InvariantCulture, $"{sign}{digits[0]}{point}{digits.AsSpan(1)}E{exponent:+0;-0}");
    }

    private static BigInteger Join(ReadOnlySpan<char> whole, ReadOnlySpan<char> fraction)
    {
        if (whole.Length + fraction.Length > 18)
            return BigInteger.Parse(string.Concat(whole, fraction), NumberStyles.None, CultureInfo.InvariantCulture);
        long number = 0;
        foreach (char digit in whole)
            number = (number * 10) + (digit - '0');
        foreach (char digit in fraction)
            number = (number * 10) + (digit - '0');
        return number;
    }

    private static BigInteger PowerOfTen(long exponent) => BigInteger.Pow(10, CheckShift(exponent));

    private static int CheckShift(long digits) =>
        digits <= ShiftMax ? (int)digits : throw new DataException($"a decimal would need more than {ShiftMax} digits");
}
