using System.Buffers.Binary;
using System.Numerics;
using Moldau.Schemas;

namespace Moldau.DataFiles.Columns;

/// <summary>Converts the unscaled values of decimals, which Avro, Parquet and Iceberg write in big-endian two's complement.</summary>
internal static class Decimals
{
    public const int IntDigitsMax = 9,
        LongDigitsMax = 18;

    private static readonly Int128[] Powers =
    [
        .. Enumerable.Range(0, IcebergType.PrecisionMax + 1).Select(static digits => (Int128)BigInteger.Pow(10, digits)),
    ];

    public static Int128 PowerOf(int digits) => Powers[digits];

    public static bool Fits(Int128 unscaled, int precision) => unscaled < Powers[precision] && unscaled > -Powers[precision];

    /// <summary>Returns the fewest bytes that hold a number of digits.</summary>
    public static int BytesOf(int precision) => ((128 - (int)Int128.LeadingZeroCount(Powers[precision] - 1)) / 8) + 1;

    /// <exception cref="SchemaDataException">The number has more than 128 bits.</exception>
    public static Int128 Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == 16)
            return BinaryPrimitives.ReadInt128BigEndian(bytes);
        Int128 value = bytes is [>= 0x80, ..] ? -1 : 0;
        foreach (byte part in bytes)
            value = (value << 8) >> 8 == value ? (value << 8) | part : throw new SchemaDataException("a decimal has too many digits");
        return value;
    }

    public static ReadOnlySpan<byte> Write(Int128 unscaled, int length, Span<byte> sixteen)
    {
        BinaryPrimitives.WriteInt128BigEndian(sixteen, unscaled);
        return sixteen[^length..];
    }

    /// <summary>Returns the text of a number that no column of decimals holds.</summary>
    /// <exception cref="SchemaDataException">The number is so long that the conversion would take too much time.</exception>
    public static string ToText(ReadOnlySpan<byte> unscaled, int scale)
    {
        if (unscaled.Length > SchemaLimits.DecimalBytesMax || scale is > SchemaLimits.DecimalBytesMax or < -SchemaLimits.DecimalBytesMax)
            throw new SchemaDataException("a decimal has too many digits");
        var value = new BigInteger(unscaled, isUnsigned: false, isBigEndian: true);
        if (scale <= 0)
            return (value * BigInteger.Pow(10, -scale)).ToString();
        string digits = BigInteger.Abs(value).ToString().PadLeft(scale + 1, '0');
        return $"{(value.Sign < 0 ? "-" : "")}{digits[..^scale]}.{digits[^scale..]}";
    }
}
