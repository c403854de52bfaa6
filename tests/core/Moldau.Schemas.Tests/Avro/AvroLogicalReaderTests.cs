using System.Buffers;
using Moldau.Schemas.Avro;

namespace Moldau.Schemas.Tests.Avro;

public sealed class AvroLogicalReaderTests
{
    private const string Money = """{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}""",
        Date = """{"type":"int","logicalType":"date"}""",
        Clock = """{"type":"int","logicalType":"time-millis"}""",
        Millis = """{"type":"long","logicalType":"timestamp-millis"}""",
        Local = """{"type":"long","logicalType":"local-timestamp-micros"}""",
        Duration = """{"type":"fixed","name":"F","size":12,"logicalType":"duration"}""";

    [Theory]
    [InlineData(Money, "\"n/a\"", "is no decimal number")]
    [InlineData(Money, "\"\"", "is no decimal number")]
    [InlineData(Money, "\"£5\"", "is no decimal number")]
    [InlineData(Money, "\"19,99\"", "with a decimal point")]
    [InlineData(Money, "\"1,234\"", "can mean 1.234 or 1234")]
    [InlineData(Money, "19.999", "more than 2 digits after")]
    [InlineData(Money, "100000000", "too large for decimal(10, 2)")]
    [InlineData(Money, "\"\\u0001abcde\"", "too large as bytes")]
    [InlineData($"""["null",{Money}]""", """{"bytes":"n/a"}""", "is no decimal number")]
    [InlineData($"""["null",{Date}]""", "\"04.03.2026\"", "2026-03-04 (4 March) or 2026-04-03 (3 April)")]
    [InlineData($"""["null","boolean",{Date}]""", "\"04.03.2026\"", "2026-03-04 (4 March) or 2026-04-03 (3 April)")]
    [InlineData(Date, "\"2026-03-04T23:30:00-05:00\"", "another day in UTC")]
    [InlineData(Clock, "\"2026-03-04 10:00\"", "is no time of day")]
    [InlineData(Clock, "\"10:00+01:00\"", "has a zone")]
    [InlineData(Millis, "\"10:00\"", "is no date and time")]
    [InlineData(Local, "\"2026-03-04T10:00+01:00\"", "has a zone")]
    [InlineData("""{"type":"long","logicalType":"timestamp-nanos"}""", "\"2263-01-01\"", "1677 to 2262")]
    [InlineData(Duration, "\"1 hour 5 min\"", "is no duration")]
    [InlineData(Duration, "\"PT1200H\"", "is no duration")]
    [InlineData("""{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}""", "\"0123456789abcdef\"", "is no UUID")]
    [InlineData("\"float\"", "1e39", "expected float")]
    public void A_value_that_cannot_be_stored_exactly_is_refused(string schema, string json, string reason) =>
        Assert.Contains(reason, Assert.Throws<SchemaDataException>(() => Store(schema, json)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(Money, "\"19.99\"", "19.99")]
    [InlineData(Money, "\" +1.5e1 \"", "15.00")]
    [InlineData(Money, "-99999999.9900", "-99999999.99")]
    [InlineData($"""["null",{Money}]""", """{"bytes":"19.99"}""", "19.99")]
    [InlineData($"""[{Money},"string"]""", "\"19.99\"", "\"19.99\"")]
    [InlineData($"""["double",{Money}]""", "\"19.99\"", "19.99")]
    [InlineData("""["float","double"]""", "0.123456789012", "0.123456789012")]
    [InlineData("""["double","long"]""", "9007199254740993", "9007199254740993")]
    [InlineData(Date, "\"2026-03-04T00:00:00+01:00\"", "\"2026-03-04\"")]
    [InlineData(Duration, "\"PT1H30M15.5S\"", "\"P0M0DT5415.500S\"")]
    [InlineData(
        """{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}""",
        "\"ÿ123456789abcdef\"",
        "\"ff313233-3435-3637-3839-616263646566\""
    )]
    public void A_value_is_stored_as_it_was_meant(string schema, string json, string stored) =>
        Assert.Equal((stored, ""), Store(schema, json));

    [Theory]
    [InlineData(Money, "\"\\u0007Ï\"", "19.99", "read as bytes")]
    [InlineData(Millis, "\"2026-03-04T10:00:00.123999+01:00\"", "\"2026-03-04T09:00:00.123Z\"", "more precise than milliseconds")]
    [InlineData(Millis, "\"1969-12-31T23:59:59.9995Z\"", "\"1969-12-31T23:59:59.999Z\"", "is truncated")]
    [InlineData(Clock, "\"10:00:00.123456\"", "\"10:00:00.123\"", "is truncated")]
    [InlineData(Date, "\"2026-03-04T10:00:00+01:00\"", "\"2026-03-04\"", "more precise than days")]
    [InlineData(Millis, "1767225600", "\"1970-01-21T10:53:45.600Z\"", "a time in 1970")]
    [InlineData(Millis, "1767225600000000", "1767225600000000", "outside the range")]
    [InlineData(Date, "20260304", "20260304", "stored as days")]
    [InlineData("""{"type":"string","logicalType":"uuid"}""", "\"n/a\"", "\"n/a\"", "no UUID")]
    [InlineData("""{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}""", """{"a":1,"a":2}""", """{"a":2}""", "given twice")]
    [InlineData(
        $$"""{"type":"record","name":"R","fields":[{"name":"a","type":{{Clock}}}]}""",
        """{"a":-1}""",
        """{"a":-1}""",
        "R.a: the number"
    )]
    public void A_doubtful_value_is_stored_with_a_warning(string schema, string json, string stored, string warning)
    {
        (string found, string warnings) = Store(schema, json);
        Assert.Equal(stored, found);
        Assert.Contains(warning, warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"12\"", "125.94")]
    [InlineData("\"\\u0007Ï\"", "19.99")]
    [InlineData("12", "12.00")]
    public void In_the_encoding_of_Avro_every_string_for_a_decimal_is_bytes(string json, string stored) =>
        Assert.Equal((stored, ""), Store(Money, json, AvroJsonStyle.Avro));

    private static (string Json, string Warnings) Store(string text, string json, AvroJsonStyle style = AvroJsonStyle.Readable)
    {
        AvroSchema schema = AvroSchema.Parse(text);
        ArrayBufferWriter<byte> data = new();
        AvroEncoder.Encode(schema, AvroJson.Read(schema, json, style, out IReadOnlyList<string> warnings), data);
        return (new AvroDecoder(schema).DecodeToJson(data.WrittenSpan), string.Join('\n', warnings));
    }
}
