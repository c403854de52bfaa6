using System.Numerics;
using Moldau.Connect.Data;

namespace Moldau.Connect.Tests.Oracle;

/// <summary>Generates schemas and values of the whole data model.</summary>
internal sealed class GeneratedData(Random random)
{
    public static readonly string[] FieldNames =
    [
        "id",
        "name",
        "at",
        "price",
        "Aa",
        "BB",
        "zip_code",
        "tags",
        "inner",
        "flag",
        "x1",
        "y2",
        "z3",
        "total",
    ];

    private static readonly string[] Texts =
    [
        "",
        "plain",
        "TRUE",
        "17",
        "-128",
        "300",
        "1.5",
        "1e3",
        " 7",
        "2.5f",
        "Grüße, 世界",
        "😀 \u2028\u007f",
        "\"quoted\" \\ /",
        "\n\t\u0001\u001f",
        "<a&b>'+",
    ];

    private static readonly double[] Doubles =
    [
        0,
        1,
        -1.5,
        1e7,
        9999999.5,
        1e-3,
        9.9e-4,
        1e21,
        2e23,
        123456789.125,
        double.MaxValue,
        double.Epsilon,
        0.1 + 0.2,
    ];

    private int names;

    public T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    public bool OneIn(int count) => random.Next(count) == 0;

    public Schema Struct(int depth, bool hasBytes = true)
    {
        string[] fields = [.. FieldNames];
        random.Shuffle(fields);
        return Schema.Struct(fields.Take(Pick(1, 2, 3, 4, 6, 9, 13) >> depth).Select(name => (name, Any(depth + 1, hasBytes)))) with
        {
            Name = OneIn(3) ? null : $"com.acme.Type{++names}",
            Version = OneIn(3) ? 2 : null,
        };
    }

    public Schema Any(int depth, bool hasBytes = true)
    {
        Schema schema = random.Next(depth < 3 ? 17 : 13) switch
        {
            8 => hasBytes ? Schema.Bytes : Schema.String,
            9 => Schema.Decimal(Pick(0, 2, 9)),
            < 13 and var kind => new[]
            {
                Schema.Int8,
                Schema.Int16,
                Schema.Int32,
                Schema.Int64,
                Schema.Float32,
                Schema.Float64,
                Schema.Boolean,
                Schema.String,
                null!,
                null!,
                Schema.Date,
                Schema.Time,
                Schema.Timestamp,
            }[kind],
            13 => Schema.Array(Any(depth + 1, hasBytes)),
            14 => Schema.Map(Pick(Schema.String, Schema.String, Schema.Int64), Any(depth + 1, hasBytes)),
            _ => Struct(depth, hasBytes),
        };
        if (schema.Type < DataType.Array && OneIn(4))
            schema = schema with { DefaultValue = ValueOf(schema) };
        if (OneIn(8))
            schema = schema.WithParameter("unit", "kg") with { Doc = "Says \"what\"." };
        return OneIn(2) ? schema.Optional() : schema;
    }

    public object? ValueOf(Schema schema) =>
        schema.IsOptional && OneIn(4)
            ? null
            : schema.Logical switch
            {
                LogicalType.Decimal => new BigDecimal((BigInteger)Integer() * Pick(1, 1, 1_000_000_007_000), schema.Scale),
                LogicalType.Date => new Instant(Time() / 86_400_000 * 86_400_000),
                LogicalType.Time => new Instant(random.Next(86_400_000)),
                LogicalType.Timestamp => new Instant(Time()),
                _ => PlainValueOf(schema),
            };

    /// <summary>Returns milliseconds since 1970: around New Year, in this century, or from the year 5 until after the year 9999.</summary>
    public long Time() =>
        Pick(
            new DateTimeOffset(random.Next(1990, 2040), 1, 1, 0, 0, 0, default).ToUnixTimeMilliseconds()
                + random.Next(-600_000_000, 600_000_000),
            random.NextInt64(0, 2_000_000_000_000),
            random.NextInt64(-62_000_000_000_000, 300_000_000_000_000)
        );

    private object PlainValueOf(Schema schema) =>
        schema.Type switch
        {
            DataType.Int8 => (object)(sbyte)Integer(),
            DataType.Int16 => (short)Integer(),
            DataType.Int32 => (int)Integer(),
            DataType.Int64 => Integer(),
            DataType.Float32 => (float)Number() is var number && float.IsFinite(number) && number != 0 ? number : float.Epsilon,
            DataType.Float64 => Number(),
            DataType.Boolean => OneIn(2),
            DataType.String => Pick(Texts),
            DataType.Bytes => Enumerable.Range(0, random.Next(6)).Select(_ => (byte)random.Next(256)).ToArray(),
            DataType.Array => Enumerable.Range(0, random.Next(4)).Select(_ => ValueOf(schema.ValueSchema!)).ToArray(),
            DataType.Map => Enumerable
                .Range(0, random.Next(5))
                .Select(_ => ValueOf(schema.KeySchema!)!)
                .Distinct()
                .ToDictionary(static key => key, _ => ValueOf(schema.ValueSchema!)),
            _ => new Struct(schema, [.. schema.Fields.Select(field => ValueOf(field.Schema))]),
        };

    private long Integer() =>
        Pick(0, 1, -1, random.Next(-1000, 1000), random.NextInt64(long.MinValue, long.MaxValue), long.MaxValue, long.MinValue);

    private double Number() => OneIn(2) ? Pick(Doubles) : (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-12, 25));
}
