using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;

namespace Moldau.Schemas.Text;

/// <summary>
/// Represents a decimal number with all the digits that were typed. This is the one parser for the decimals of records, options and forms.
/// </summary>
/// <param name="Unscaled">The digits, with the sign.</param>
/// <param name="Scale">The number of digits after the decimal point; negative for a number such as <c>1e3</c>.</param>
internal readonly partial record struct TypedDecimal(BigInteger Unscaled, int Scale)
{
    // A byte has fewer than three digits, so this covers every decimal that is shown as a number.
    private const int CharsMax = 3 * SchemaLimits.DecimalBytesMax;

    /// <summary>
    /// Parses a number with an optional sign, decimal point and exponent. Commas are never accepted: an input that has <c>19,99</c> may
    /// also have <c>1.234</c> for more than a thousand.
    /// </summary>
    public static bool TryParse(string text, out TypedDecimal number)
    {
        number = default;
        if (text.Length > CharsMax || Number().Match(text) is not { Success: true, Groups: var parts })
            return false;
        var digits = BigInteger.Parse(parts["whole"].Value + parts["fraction"].Value, CultureInfo.InvariantCulture);
        int exponent = parts["exponent"].Success ? int.Parse(parts["exponent"].ValueSpan, CultureInfo.InvariantCulture) : 0;
        number = new(parts["minus"].Success ? -digits : digits, parts["fraction"].Length - exponent);
        return true;
    }

    /// <summary>
    /// Returns what to write instead of a number with a decimal comma or thousands separators, as the end of a sentence about it; null for
    /// any other text.
    /// </summary>
    public static string? ExplainSeparators(string text)
    {
        if (text.Length > CharsMax || !Separated().IsMatch(text) || TryParse(text, out _))
            return null;
        const string Rule = "with a decimal point and without thousands separators";
        string number = text.Trim();
        return ThreeDigitsAfterComma().IsMatch(number)
            ? $"can mean {number.Replace(',', '.')} or {number.Replace(",", "", StringComparison.Ordinal)}: write it {Rule}"
            : $"must be written {Rule}, as in 1234.56";
    }

    /// <summary>Returns the digits of this number at another scale; null if it would have to be rounded.</summary>
    public BigInteger? Rescale(int scale)
    {
        if (scale >= Scale)
            return Unscaled * BigInteger.Pow(10, scale - Scale);
        BigInteger quotient = BigInteger.DivRem(Unscaled, BigInteger.Pow(10, Scale - scale), out BigInteger remainder);
        return remainder.IsZero ? quotient : null;
    }

    /// <summary>Returns the whole part of this number.</summary>
    public BigInteger Truncate() => Rescale(0) ?? Unscaled / BigInteger.Pow(10, Scale);

    /// <summary>Returns the nearest double.</summary>
    public double ToDouble() =>
        double.Parse(string.Create(CultureInfo.InvariantCulture, $"{Unscaled}e{-Scale}"), CultureInfo.InvariantCulture);

    // Word processors and spreadsheets write U+2212 for the minus sign.
    [GeneratedRegex(
        @"\A\s*(\+|(?<minus>[-\u2212]))?(?=\.?[0-9])(?<whole>[0-9]*)(\.(?<fraction>[0-9]*))?([eE](?<exponent>[+-]?0{0,3}[0-9]{1,3}))?\s*\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Number();

    [GeneratedRegex(
        @"\A\s*[-+\u2212]?([0-9]*,[0-9]+|[0-9]{1,3}([,.'\u2019_\s][0-9]{2,3})*[,.'\u2019_\s][0-9]{3}([.,][0-9]+)?)\s*\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Separated();

    [GeneratedRegex(@"\A[-+\u2212]?[1-9][0-9]{0,2},[0-9]{3}\z")]
    private static partial Regex ThreeDigitsAfterComma();
}
