using System.Globalization;
using System.Numerics;
using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Maps <c>numeric</c> and <c>money</c>.</summary>
internal static class DecimalTypes
{
    private static readonly Schema VariableScale = ColumnType.Named(
        Schema.Struct(("scale", Schema.Int32), ("value", Schema.Bytes)) with
        {
            Doc = "Variable scaled decimal",
        },
        "data.VariableScaleDecimal"
    );

    /// <summary>Returns the precision and the scale in a modifier. Since PostgreSQL 15 the scale has eleven bits with a sign.</summary>
    public static (int Precision, int Scale) Unpack(int modifier) => ((modifier - 4) >> 16, (((modifier - 4) & 0x7ff) ^ 1024) - 1024);

    public static ColumnType Numeric(int modifier, DecimalMode mode)
    {
        if (mode == DecimalMode.Double)
            return new(Schema.Float64, static text => TypeMap.Number<double>(text), 0.0);
        if (modifier < 0 && mode == DecimalMode.String)
            return new(Schema.String, static text => Special(text) ?? Parse(text).ToPlainString(), "0");
        if (modifier < 0)
            return ColumnType.Of(VariableScale, static text => Special(text) is null ? WithoutTrailingZeros(text) : null, "0"u8);
        (int precision, int scale) = Unpack(modifier);
        if (mode == DecimalMode.String)
            return ColumnType.Of(Schema.String, text => Special(text) ?? Parse(text).WithScale(scale).ToPlainString(), "0"u8);
        Schema schema = Schema.Decimal(scale).WithParameter("connect.decimal.precision", Invariant($"{precision}"));
        return ColumnType.Of(schema, text => Special(text) is null ? Parse(text).WithScale(scale) : null, "0"u8);
    }

    public static ColumnType Money(int serverScale, int scale, DecimalMode mode) =>
        mode switch
        {
            DecimalMode.Double => new(Schema.Float64, text => ParseMoney(text, serverScale).ToDouble(), 0.0),
            DecimalMode.String => new(
                Schema.String,
                text => ParseMoney(text, serverScale).ToPlainString(),
                new BigDecimal(0, scale).ToPlainString()
            ),
            _ => new(Schema.Decimal(scale), text => ParseMoney(text, serverScale).WithScale(scale), new BigDecimal(0, scale)),
        };

    private static string? Special(ReadOnlySpan<byte> text) =>
        text switch
        {
            [(byte)'N', (byte)'a', (byte)'N'] => "NAN",
            [(byte)'I', (byte)'n', ..] => "POSITIVE_INFINITY",
            [(byte)'-', (byte)'I', ..] => "NEGATIVE_INFINITY",
            _ => null,
        };

    private static BigDecimal Parse(ReadOnlySpan<byte> text)
    {
        Span<char> characters = text.Length <= 64 ? stackalloc char[64] : new char[text.Length];
        return BigDecimal.TryParse(characters[..Encoding.Latin1.GetChars(text, characters)], out BigDecimal value)
            ? value
            : throw new FormatException();
    }

    private static Struct WithoutTrailingZeros(ReadOnlySpan<byte> text)
    {
        BigDecimal value = Parse(text.Contains((byte)'.') ? text.TrimEnd((byte)'0') : text);
        return new(VariableScale, [value.Scale, value.ToBytes()]);
    }

    // The locale chooses the symbol and the separators, but always writes all digits, and a minus or parentheses.
    private static BigDecimal ParseMoney(ReadOnlySpan<byte> text, int scale)
    {
        BigInteger units = BigInteger.Parse(
            string.Concat(Encoding.UTF8.GetString(text).Where(char.IsAsciiDigit)),
            CultureInfo.InvariantCulture
        );
        return new(text.ContainsAny("-("u8) ? -units : units, scale);
    }
}
