using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Jdbc.Values;

/// <summary>Writes numbers for columns, and finds those that a column would round or cannot hold.</summary>
internal static partial class NumberCells
{
    public static Cell Of(long number, ColumnType column)
    {
        if (column.Kind != TypeKind.Integer)
            return Of(new BigDecimal(number, 0), column);
        return number >> (column.Bits - 1) is 0 or -1 ? new(number.ToString(CultureInfo.InvariantCulture)) : Cell.OutOfRange;
    }

    /// <param name="number">A <see cref="float"/> or a <see cref="double"/>.</param>
    public static Cell OfFloat(object number, ColumnType column)
    {
        string text = JavaText.Of(number);
        double value = Convert.ToDouble(number, null);
        return column.Kind switch
        {
            TypeKind.Double or TypeKind.Text or TypeKind.Json or TypeKind.Other => new(text),
            TypeKind.Real when (float)value == value => new(text),
            _ when double.IsFinite(value) => Of(BigDecimal.Parse(text), column),
            _ => NotFinite(text, column),
        };
    }

    public static Cell Of(BigDecimal number, ColumnType column) =>
        column.Kind switch
        {
            TypeKind.Integer or TypeKind.Numeric => Exact(number, column),
            TypeKind.Real or TypeKind.Double => Approximate(number, column),
            TypeKind.Text or TypeKind.Json or TypeKind.Other => new(number.ToPlainString()),
            TypeKind.Boolean when number.Scale == 0 && (number.Unscaled.IsZero || number.Unscaled.IsOne) => new(number.ToPlainString()),
            _ when column.IsTemporal => Cell.Changed(number.ToPlainString(), "read the digits of a number that has no unit as a time"),
            _ => Cell.OfOtherType,
        };

    /// <summary>Writes a text for a column of numbers. Only the usual spelling of a number comes back from there.</summary>
    public static Cell OfText(string text, ColumnType column)
    {
        // The second spellings are those of Debezium's decimal.handling.mode=string.
        string? special = text switch
        {
            "NaN" or "NAN" => "NaN",
            "Infinity" or "POSITIVE_INFINITY" => "Infinity",
            "-Infinity" or "NEGATIVE_INFINITY" => "-Infinity",
            _ => null,
        };
        if (special is not null)
            return NotFinite(special, column);
        if (!BigDecimal.TryParse(text.AsSpan().Trim(), out BigDecimal number))
            return new("", Fit.Impossible, "refuse a text that is no number");
        Cell cell = Of(number, column);
        return cell.Fit == Fit.Exact && !UsualSpelling().IsMatch(text) ? Cell.Changed(cell.Text, "change the spelling of the text") : cell;
    }

    private static Cell NotFinite(string text, ColumnType column) =>
        column.Kind is TypeKind.Real or TypeKind.Double || (column.Name == "numeric" && (text == "NaN" || column.Limit is null))
            ? new(text)
            : Cell.OutOfRange;

    private static Cell Exact(BigDecimal number, ColumnType column)
    {
        if (column.Scale is not { } scale)
            return new(number.ToPlainString());
        BigDecimal stored = number.WithScale(scale);
        bool overflows =
            column.Kind == TypeKind.Integer
                ? stored.Unscaled.GetBitLength() >= column.Bits
                : BigInteger.Abs(stored.Unscaled) >= column.Limit;
        return overflows ? Cell.OutOfRange : Cell.RoundedIf(!AreEqual(stored, number), stored.ToPlainString());
    }

    // The number fits if reading the column gives it back.
    private static Cell Approximate(BigDecimal number, ColumnType column)
    {
        string text = number.ToString();
        object stored =
            column.Kind == TypeKind.Real
                ? float.Parse(text, CultureInfo.InvariantCulture)
                : (object)double.Parse(text, CultureInfo.InvariantCulture);
        string storedText = JavaText.Of(stored);
        return BigDecimal.TryParse(storedText, out BigDecimal back) ? Cell.RoundedIf(!AreEqual(back, number), storedText) : Cell.OutOfRange;
    }

    private static bool AreEqual(BigDecimal one, BigDecimal other)
    {
        int scale = Math.Max(one.Scale, other.Scale);
        return one.WithScale(scale) == other.WithScale(scale);
    }

    [GeneratedRegex(@"\A-?(0|[1-9][0-9]*)(\.[0-9]+)?\z")]
    private static partial Regex UsualSpelling();
}
