using System.Globalization;
using System.Numerics;
using Moldau.Connect.Data;

namespace Moldau.Connect.Java;

/// <summary>Converts between numbers as Java's <c>Number</c> does: integers wrap around, and floats saturate at the bounds of an int or long.</summary>
internal static class JavaCast
{
    /// <summary>Returns a float with the bits that it has in Java, where NaN has no sign. .NET's NaN is negative.</summary>
    public static T WithJavaBits<T>(T number)
        where T : IFloatingPointIeee754<T> => T.IsNaN(number) ? T.CopySign(number, T.One) : number;

    /// <summary>Returns a number as a value of a numeric type, or null if <paramref name="number"/> is none.</summary>
    public static object? ToNumber(object number, DataType type) =>
        number switch
        {
            sbyte or short or int or long => FromInteger(Convert.ToInt64(number, null), type),
            float or double => FromFloat(Convert.ToDouble(number, null), type),
            BigDecimal exact when type == DataType.Float32 => float.Parse(
                exact.ToString(),
                NumberStyles.Float,
                CultureInfo.InvariantCulture
            ),
            BigDecimal exact when type == DataType.Float64 => exact.ToDouble(),
            BigDecimal exact => FromInteger(long.CreateTruncating<BigInteger>(exact.Truncate()), type),
            _ => null,
        };

    private static object FromInteger(long number, DataType type) =>
        type switch
        {
            DataType.Int8 => (object)(sbyte)number,
            DataType.Int16 => (short)number,
            DataType.Int32 => (int)number,
            DataType.Int64 => number,
            DataType.Float32 => (float)number,
            _ => (double)number,
        };

    private static object FromFloat(double number, DataType type) =>
        type switch
        {
            DataType.Float32 => (object)(float)number,
            DataType.Float64 => number,
            DataType.Int64 => long.CreateSaturating(number),
            _ => FromInteger(int.CreateSaturating(number), type),
        };
}
