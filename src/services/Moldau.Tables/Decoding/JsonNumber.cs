using System.Buffers.Text;
using System.Globalization;
using Moldau.DataFiles.Columns;

namespace Moldau.Tables.Decoding;

/// <summary>Represents a number of JSON as digits without trailing zeros, times a power of ten.</summary>
/// <param name="IsInteger">Whether it was written without a fraction and an exponent.</param>
/// <param name="IsCut">Whether it has more digits than a decimal, which are left out.</param>
internal readonly record struct JsonNumber(Int128 Digits, int Exponent, bool IsInteger, bool IsCut = false)
{
    /// <summary>The integer up to which a double holds all integers.</summary>
    public const long ExactInDoubleMax = 1L << 53;

    /// <summary>Gets the types of an inferred column, each of which can replace those before it.</summary>
    public static IcebergType[] Types { get; } =
    [
        new(TypeKind.Long, []),
        new(TypeKind.Double, []),
        new(TypeKind.Decimal, [], IcebergType.PrecisionMax, 0),
        new(TypeKind.Decimal, [], IcebergType.PrecisionMax, 18),
    ];

    /// <summary>Parses a valid number.</summary>
    public static JsonNumber Parse(ReadOnlySpan<byte> text)
    {
        int end = text.IndexOfAny("eE"u8) is >= 0 and var mark ? mark : text.Length;
        int exponent = end == text.Length ? 0 : ExponentOf(text[(end + 1)..]);
        (Int128 digits, int count, int zeros, bool isFraction, bool isCut) = (0, 0, 0, false, false);
        foreach (byte letter in text[..end].TrimStart((byte)'-'))
        {
            exponent -= isFraction ? 1 : 0;
            if (letter == '.')
                isFraction = true;
            else if (letter == '0' || count + zeros >= IcebergType.PrecisionMax)
                (zeros, isCut) = (count == 0 ? 0 : zeros + 1, isCut || letter != '0');
            else
                (digits, count, zeros) = ((digits * Decimals.PowerOf(zeros + 1)) + (letter - '0'), count + zeros + 1, 0);
        }
        return new JsonNumber(
            text[0] == '-' ? -digits : digits,
            digits == 0 ? 0 : exponent + zeros,
            !isFraction && end == text.Length,
            isCut
        );

        static int ExponentOf(ReadOnlySpan<byte> text) =>
            Utf8Parser.TryParse(text, out int value, out _) ? Math.Clamp(value, -100_000_000, 100_000_000)
            : text[0] == '-' ? -100_000_000
            : 100_000_000;
    }

    /// <summary>Returns the shortest number that is read as a finite double.</summary>
    public static JsonNumber Of(double value)
    {
        Span<byte> text = stackalloc byte[32];
        value.TryFormat(text, out int length, "R", CultureInfo.InvariantCulture);
        return Parse(text[..length]) with { IsInteger = false };
    }

    /// <summary>Returns the position of a type in <see cref="Types"/>; -1 for another one.</summary>
    public static int RankOf(IcebergType type) =>
        Array.FindIndex(Types, each => (each.Kind, each.Precision, each.Scale) == (type.Kind, type.Precision, type.Scale));

    /// <summary>Returns whether a column of one of the <see cref="Types"/> is right for the number. A double takes each fraction.</summary>
    public bool Suits(IcebergType type) =>
        type.Kind switch
        {
            TypeKind.Double => IsInteger ? IsExactly(ToDouble()) : double.IsFinite(ToDouble()),
            TypeKind.Long => TryScale(0, out Int128 whole, out bool isExact) && isExact && whole == (long)whole,
            _ => TryScale(type.Scale, out _, out bool isExact) && isExact,
        };

    /// <summary>Returns whether a double is this number: an integer exactly, and another one as its shortest text.</summary>
    public bool IsExactly(double value) =>
        IsInteger
            ? TryScale(0, out Int128 whole, out _) && Int128.Abs(whole) <= ExactInDoubleMax
            : double.IsFinite(value) && Of(value) == this;

    public double ToDouble() => double.Parse(ToString(), CultureInfo.InvariantCulture);

    /// <summary>Multiplies the number by a power of ten, and rounds down. Returns false if that has more digits than a decimal.</summary>
    public bool TryScale(int scale, out Int128 value, out bool isExact)
    {
        int shift = Digits == 0 ? 0 : Exponent + scale;
        (value, isExact) = (0, shift >= 0 && !IsCut);
        if (shift > IcebergType.PrecisionMax || (shift > 0 && !Decimals.Fits(Digits, IcebergType.PrecisionMax - shift)))
            return false;
        value =
            shift >= 0
                ? Digits * Decimals.PowerOf(shift)
                : (Digits / Decimals.PowerOf(Math.Min(-shift, IcebergType.PrecisionMax))) - (Digits < 0 ? 1 : 0);
        return true;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Digits}e{Exponent}");
}
