using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>The records and configurations that the tests of all sinks share.</summary>
internal static class Samples
{
    public static readonly TopicPartition Orders = new("orders", 0);

    public static readonly Schema Order = Schema.Struct(("id", Schema.Int32), ("item", Schema.String.Optional()));

    public static readonly Schema OrderWithPrice = Schema.Struct(
        ("id", Schema.Int32),
        ("item", Schema.String.Optional()),
        ("price", Schema.Int64.Optional())
    );

    private static readonly Schema Point = Schema.Struct(("x", Schema.Int32), ("tags", Schema.Array(Schema.String.Optional())));

    /// <summary>Has every type of the data model. All fields but the id are optional, and one has a default.</summary>
    public static readonly Schema Everything = Schema.Struct([
        ("id", Schema.Int32),
        .. new (string Name, Schema Schema)[]
        {
            ("i8", Schema.Int8),
            ("i16", Schema.Int16),
            ("i64", Schema.Int64),
            ("f32", Schema.Float32),
            ("f64", Schema.Float64),
            ("flag", Schema.Boolean),
            ("text", Schema.String),
            ("raw", Schema.Bytes),
            ("amount", Schema.Decimal(2)),
            ("day", Schema.Date),
            ("clock", Schema.Time),
            ("moment", Schema.Timestamp),
            ("words", Schema.Array(Schema.String.Optional())),
            ("counts", Schema.Map(Schema.String, Schema.Int64)),
            ("points", Schema.Array(Point)),
            ("status", Schema.String with { DefaultValue = "it's \\ new" }),
        }.Select(static field => (field.Name, field.Schema.Optional())),
    ]);

    /// <summary>Gets a record with all values, and one with only its id.</summary>
    public static SinkRecord[] FullAndEmpty =>
        [
            Record(
                0,
                new Struct(
                    Everything,
                    [
                        1,
                        (sbyte)-8,
                        (short)300,
                        long.MinValue,
                        1.5f,
                        1e-7,
                        true,
                        "Grüße 😀 \"x\" \\",
                        new byte[] { 0, 255 },
                        BigDecimal.Parse("-12345678901234567890.25"),
                        Instant.FromDays(19_756),
                        new Instant(3_723_004),
                        new Instant(1_706_933_106_789),
                        new object?[] { "a,b", null, "NULL" },
                        new Dictionary<object, object?> { ["k"] = 7L },
                        new object?[]
                        {
                            new Struct(Point, [1, new object?[] { "p", null }]),
                            new Struct(Point, [2, Array.Empty<object?>()]),
                        },
                        "paid",
                    ]
                )
            ),
            Record(1, new Struct(Everything).Put("id", 2)),
        ];

    public static SinkRecord Record(long offset, Struct? value, int? key = null) =>
        new(Orders, offset)
        {
            KeySchema = Schema.Int32,
            Key = key ?? value?.Values[0],
            ValueSchema = value?.Schema,
            Value = value,
            TimestampMs = 1_706_933_106_789 + offset,
        };

    public static SinkRecord OrderAt(long offset, int id, string? item) => Record(offset, new Struct(Order, [id, item]));

    /// <summary>Returns a configuration from lines of the form key=value. A later line replaces an earlier one.</summary>
    public static Dictionary<string, string> Config(params string[] lines) =>
        lines
            .Select(static line => line.Split('=', 2))
            .GroupBy(static pair => pair[0])
            .ToDictionary(static key => key.Key, static key => key.Last()[1]);

    public static bool IsSameJson(string expected, string actual) => JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(actual));

    public static async Task<SinkTaskDriver> Started(this SinkTaskDriver driver)
    {
        Assert.DoesNotContain(await driver.ValidateAsync(), static problem => !problem.IsWarning);
        await driver.StartAsync();
        return driver;
    }
}
